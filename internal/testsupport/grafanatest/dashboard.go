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

// Link is a link of a dashboard, a panel or a value.
type Link struct {
	Title, Type, URL      string
	Tags                  []string
	IncludeVars, KeepTime bool
}

// Source names a data source.
type Source struct{ Type, UID string }

// Annotation is a query that returns events.
type Annotation struct {
	Name, IconColor, Expr, Step, TextFormat string
	Datasource                              Source
	Enable, UseValueForTime                 bool
}

// Variable is a variable that users select above the panels.
type Variable struct {
	Name, Label, Type, AllValue, Definition, Regex string
	Datasource                                     Source
	Query                                          json.RawMessage
	Refresh                                        int
	Multi, IncludeAll                              bool
}

// Panel is a panel, or the heading of a row.
type Panel struct {
	ID                       int
	Type, Title, Description string
	GridPos                  struct{ H, W, X, Y int }
	Datasource               Source
	Targets                  []Target
	FieldConfig              FieldConfig
	Options                  struct{ TextMode string }
	Links                    []Link
	Panels                   []Panel // of a collapsed row

	text json.RawMessage
}

// UnmarshalJSON also keeps the whole text, for Grafana's library.
func (p *Panel) UnmarshalJSON(text []byte) error {
	type fields Panel
	p.text = slices.Clone(text)
	return json.Unmarshal(text, (*fields)(p))
}

// Target is a query of a panel.
type Target struct {
	RefID, Expr, LegendFormat, Format string
	Datasource                        Source
	Instant, Range                    bool
}

// FieldConfig is how values are displayed: defaults, and overrides for some
// fields.
type FieldConfig struct {
	Defaults  Field
	Overrides []Override
}

// Field is how a field's values are displayed.
type Field struct {
	Unit, NoValue string
	Color         struct{ Mode string }
	Thresholds    struct{ Steps []struct{ Value float64 } }
	Custom        map[string]any
}

// Override is how the fields that a matcher selects are displayed.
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

// Drawn returns the panels without row headings, including those of collapsed rows.
func (d *Dashboard) Drawn() []Panel {
	var all []Panel
	for _, p := range d.Panels {
		if p.Type != "row" {
			all = append(all, p)
		}
		all = append(all, p.Panels...)
	}
	return all
}
