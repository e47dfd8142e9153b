package grafanatest

import (
	"encoding/json"
	"fmt"
	"slices"
)

// Dashboard is a Grafana dashboard file, limited to the fields that we use.
type Dashboard struct {
	UID, Title, Description, Refresh, Timezone string
	Tags                                       []string
	SchemaVersion, GraphTooltip                int
	Links                                      []Link
	Time                                       struct{ From, To string }
	Annotations                                struct{ List []Annotation }
	Templating                                 struct{ List []Variable }
	Panels                                     []Panel
}

// Link is a link on a dashboard, a panel or a value.
type Link struct {
	Title, Type, URL      string
	Tags                  []string
	IncludeVars, KeepTime bool
}

// DataSource names a data source.
type DataSource struct{ Type, UID string }

// Annotation is a query that returns events.
type Annotation struct {
	Name, IconColor, Expr, Step, TextFormat string
	Datasource                              DataSource
	Enable, UseValueForTime                 bool
}

// Variable is a variable that users select above the panels.
type Variable struct {
	Name, Label, Type, AllValue, Definition, Regex string
	Datasource                                     DataSource
	Query                                          json.RawMessage
	Refresh                                        int
	Multi, IncludeAll                              bool
}

// Panel is a panel, or the heading of a row.
type Panel struct {
	ID                       int
	Type, Title, Description string
	GridPos                  struct{ H, W, X, Y int }
	Datasource               DataSource
	Targets                  []Target
	FieldConfig              FieldConfig
	Options                  struct{ TextMode string }
	Links                    []Link
	Panels                   []Panel // the panels inside a collapsed row

	text json.RawMessage
}

// UnmarshalJSON decodes a panel and keeps its raw JSON, which Grafana's library needs.
func (p *Panel) UnmarshalJSON(text []byte) error {
	type fields Panel
	p.text = slices.Clone(text)
	return json.Unmarshal(text, (*fields)(p))
}

// Target is a query of a panel.
type Target struct {
	RefID, Expr, LegendFormat, Format string
	Datasource                        DataSource
	Instant, Range                    bool
}

// FieldConfig holds a panel's default display settings and the overrides for specific fields.
type FieldConfig struct {
	Defaults  Field
	Overrides []Override
}

// Field holds the display settings for a field's values.
type Field struct {
	Unit, NoValue string
	Color         struct{ Mode string }
	Thresholds    struct{ Steps []struct{ Value float64 } }
	Custom        map[string]any
}

// Override holds the display settings for the fields that a matcher selects.
type Override struct {
	Matcher    struct{ ID, Options string }
	Properties []struct {
		ID    string
		Value json.RawMessage
	}
}

// Read parses a dashboard.
func Read(text []byte) (*Dashboard, error) {
	d := new(Dashboard)
	if err := json.Unmarshal(text, d); err != nil {
		return nil, fmt.Errorf("read dashboard: %w", err)
	}
	return d, nil
}

// ContentPanels returns all panels except row headings, including the panels inside collapsed rows.
func (d *Dashboard) ContentPanels() []Panel {
	var all []Panel
	for _, p := range d.Panels {
		if p.Type != "row" {
			all = append(all, p)
		}
		all = append(all, p.Panels...)
	}
	return all
}
