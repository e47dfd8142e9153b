package main

import "fmt"

// column describes one column of a table. A key column shows a label that identifies the row, and every other
// column is filled by its own query.
type column struct {
	title    string
	query    string
	label    string // if set, the column shows this label instead of the query's value
	width    int
	unit     string
	decimals *int // nil lets Grafana choose
	wrapText bool
	mappings []mapping
	steps    *thresholds // thresholds that colour the cell
	link     *link
}

// table returns a table panel with one row for each combination of the key labels. The key columns come
// first, followed by the query columns.
func table(title, description string, keys []column, columns ...column) *panel {
	p := newPanel("table", title, description, 24, 8, nil).colors("text")
	p.FieldConfig.Defaults.Custom = map[string]any{"align": "auto", "inspect": false, "filterable": true, "cellOptions": map[string]any{"type": "auto"}}
	p.Options = map[string]any{"showHeader": true, "frameIndex": 0, "cellHeight": "sm"}

	hidden := map[string]bool{"Time": true}
	names, order := map[string]string{}, map[string]int{}
	place := func(name string, c column) {
		names[name], order[name] = c.title, len(order)
		p.override("byName", c.title, c.properties()...)
	}
	for _, k := range keys {
		place(k.label, k)
	}
	for i, c := range columns {
		ref := string(rune('A' + i))
		t := instantQuery("", c.query)
		t.RefID, t.Format = ref, "table"
		p.Targets = append(p.Targets, t)
		value := "Value #" + ref
		if len(columns) == 1 {
			value = "Value" // Grafana appends the query's refId only if there are several queries.
		}
		switch {
		case c.title == "":
			hidden[value] = true
		case c.label == "":
			c.mappings = withMissingMapping(c.mappings, "–")
			place(value, c)
		default:
			hidden[value] = true
			place(c.label, c)
		}
	}
	p.Transformations = []transformation{
		{"merge", map[string]any{}},
		{"organize", map[string]any{"excludeByName": hidden, "renameByName": names, "indexByName": order, "includeByName": map[string]bool{}}},
	}
	return p
}

// properties returns the display settings of the column's cells.
func (c column) properties() []property {
	out := []property{}
	add := func(id string, value any) { out = append(out, property{id, value}) }
	if c.width > 0 {
		add("custom.width", max(c.width, 20+8*len(c.title))) // Grafana cuts off a title that does not fit.
	}
	if c.unit != "" {
		add("unit", c.unit)
	}
	if c.wrapText {
		add("custom.inspect", true)
		add("custom.wrapText", true)
		add("custom.cellOptions", map[string]any{"type": "auto", "wrapText": true}) // Grafana 11 expects wrapText in cellOptions.
	}
	if c.decimals != nil {
		add("decimals", *c.decimals)
	}
	if c.mappings != nil {
		add("mappings", c.mappings)
	}
	if c.steps != nil {
		add("thresholds", c.steps)
	}
	if c.mappings != nil || c.steps != nil {
		add("custom.cellOptions", map[string]any{"type": "color-text"})
	}
	if c.link != nil {
		add("links", []link{*c.link})
	}
	return out
}

// sortBy sorts the table by the column with the given title, in ascending order.
func (p *panel) sortBy(title string) *panel {
	return p.option("sortBy", []map[string]any{{"displayName": title, "desc": false}})
}

// mapValues builds Grafana value mappings from triples of value, text and colour, as in mapValues(0, "lost",
// "red", 1, "yes", "green").
func mapValues(all ...any) []mapping {
	options := map[string]mappingResult{}
	for i := 0; i+2 < len(all); i += 3 {
		options[fmt.Sprint(all[i])] = mappingResult{Text: all[i+1].(string), Color: all[i+2].(string), Index: i / 3}
	}
	return []mapping{{"value", options}}
}

var (
	quorumMappings = mapValues(1, "yes", "green", 0, "LOST", "red", -1, "unknown", grey)
	leaderMappings = mapValues(noLeader, noLeader, "red", "unknown", "unknown", grey)
	upMappings     = mapValues(1, "yes", "green", 0, "NO", "red", -1, "unknown", grey)
	stateMappings  = mapValues(-1, "unknown", grey, 0, "down", "red", 1, "up, unconfirmed", "orange", 2, "up", "text", 3, "follower", "green",
		5, "leader, unconfirmed", "orange", 7, "leader", "blue", 8, "learner, down", "red", 9, "learner", "purple")
	severityMappings = mapValues("critical", "critical", "red", "warning", "warning", "orange", "info", "info", "blue", "none", "none firing", "green",
		unreportedSeverity, "none reported", "text", "unknown", "unknown", grey)
)
