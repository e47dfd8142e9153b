package main

// This file defines the subset of Grafana's dashboard model (schema version 42) that the dashboards use.
// Fields that Grafana requires are never omitted from the JSON.

const schemaVersion = 42

type dashboard struct {
	UID           string           `json:"uid"`
	Title         string           `json:"title"`
	Description   string           `json:"description"`
	Tags          []string         `json:"tags"`
	SchemaVersion int              `json:"schemaVersion"`
	Version       int              `json:"version"`
	Editable      bool             `json:"editable"`
	GraphTooltip  int              `json:"graphTooltip"` // 1 shares the crosshair between panels
	Refresh       string           `json:"refresh"`
	Time          timeRange        `json:"time"`
	Timezone      string           `json:"timezone"`
	Links         []link           `json:"links"`
	Annotations   list[annotation] `json:"annotations"`
	Templating    list[variable]   `json:"templating"`
	Panels        []*panel         `json:"panels"`

	lastID int
}

type timeRange struct {
	From string `json:"from"`
	To   string `json:"to"`
}

type datasourceRef struct {
	Type string `json:"type"`
	UID  string `json:"uid"`
}

// selectedDatasource is the data source selected in the dashboard's first variable.
var selectedDatasource = datasourceRef{"prometheus", "${datasource}"}

type link struct {
	Title       string   `json:"title"`
	Type        string   `json:"type"` // link or dashboards
	Icon        string   `json:"icon"`
	Tooltip     string   `json:"tooltip"`
	URL         string   `json:"url,omitempty"`
	Tags        []string `json:"tags"`
	AsDropdown  bool     `json:"asDropdown"`
	TargetBlank bool     `json:"targetBlank"`
	IncludeVars bool     `json:"includeVars"`
	KeepTime    bool     `json:"keepTime"`
}

type list[T any] struct {
	List []T `json:"list"`
}

// annotation is a query whose results Grafana marks as events on graphs. Expr and the fields after it are
// specific to the Prometheus data source.
type annotation struct {
	Name            string        `json:"name"`
	Datasource      datasourceRef `json:"datasource"`
	Enable          bool          `json:"enable"`
	IconColor       string        `json:"iconColor"`
	Expr            string        `json:"expr"`
	Step            string        `json:"step"`
	TagKeys         string        `json:"tagKeys"`
	TitleFormat     string        `json:"titleFormat"`
	TextFormat      string        `json:"textFormat"`
	UseValueForTime bool          `json:"useValueForTime"` // the value is the event's time in ms
}

type variable struct {
	Name       string         `json:"name"`
	Label      string         `json:"label"`
	Type       string         `json:"type"` // datasource or query
	Datasource *datasourceRef `json:"datasource,omitempty"`
	Query      any            `json:"query"`
	Definition string         `json:"definition,omitempty"`
	Regex      string         `json:"regex"`
	Refresh    int            `json:"refresh"` // 1: on load, 2: when the time range changes
	Sort       int            `json:"sort,omitempty"`
	Multi      bool           `json:"multi"`
	IncludeAll bool           `json:"includeAll"`
	AllValue   string         `json:"allValue,omitempty"`
	Current    map[string]any `json:"current,omitempty"`
	Hide       int            `json:"hide"`
}

type panel struct {
	ID              int              `json:"id"`
	Type            string           `json:"type"`
	Title           string           `json:"title"`
	Description     string           `json:"description,omitempty"`
	GridPos         gridPos          `json:"gridPos"`
	Datasource      *datasourceRef   `json:"datasource,omitempty"`
	Targets         []target         `json:"targets,omitempty"`
	MaxDataPoints   int              `json:"maxDataPoints,omitempty"`
	FieldConfig     *fieldConfig     `json:"fieldConfig,omitempty"`
	Options         map[string]any   `json:"options,omitempty"`
	Transformations []transformation `json:"transformations,omitempty"`
	Links           []link           `json:"links,omitempty"`
	Collapsed       *bool            `json:"collapsed,omitempty"` // Collapsed and Panels apply only to rows
	Panels          []*panel         `json:"panels,omitzero"`

	isDetail bool
}

type gridPos struct {
	H int `json:"h"`
	W int `json:"w"`
	X int `json:"x"`
	Y int `json:"y"`
}

type target struct {
	RefID        string        `json:"refId"`
	Datasource   datasourceRef `json:"datasource"`
	Expr         string        `json:"expr"`
	LegendFormat string        `json:"legendFormat,omitempty"`
	Format       string        `json:"format"` // time_series, table or heatmap
	Instant      bool          `json:"instant,omitempty"`
	Range        bool          `json:"range"`
}

type fieldConfig struct {
	Defaults  field      `json:"defaults"`
	Overrides []override `json:"overrides"`
}

type field struct {
	DisplayName string         `json:"displayName,omitempty"`
	Unit        string         `json:"unit,omitempty"`
	Decimals    *int           `json:"decimals,omitempty"`
	Min         *float64       `json:"min,omitempty"`
	Max         *float64       `json:"max,omitempty"`
	NoValue     string         `json:"noValue,omitempty"`
	Color       *color         `json:"color,omitempty"`
	Mappings    []mapping      `json:"mappings,omitempty"`
	Thresholds  *thresholds    `json:"thresholds,omitempty"`
	Links       []link         `json:"links,omitempty"`
	Custom      map[string]any `json:"custom,omitempty"`
}

type color struct {
	Mode       string `json:"mode"`
	FixedColor string `json:"fixedColor,omitempty"`
}

type mapping struct {
	Type    string `json:"type"`
	Options any    `json:"options"`
}

type mappingResult struct {
	Text  string `json:"text,omitempty"`
	Color string `json:"color"`
	Index int    `json:"index"`
}

type thresholds struct {
	Mode  string `json:"mode"`
	Steps []step `json:"steps"`
}

type step struct {
	Value any    `json:"value"` // a number, or nil for the first step
	Color string `json:"color"`
}

type override struct {
	Matcher    matcher    `json:"matcher"`
	Properties []property `json:"properties"`
}

type matcher struct {
	ID      string `json:"id"`
	Options any    `json:"options"`
}

type property struct {
	ID    string `json:"id"`
	Value any    `json:"value"`
}

type transformation struct {
	ID      string `json:"id"`
	Options any    `json:"options"`
}
