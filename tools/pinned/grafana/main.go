// Command dashboard-schema validates dashboards with the types that Grafana
// generates from its schemas: unknown fields and wrong types are errors. It needs
// no Grafana. It is a separate module because those types are large.
//
//	dashboard-schema FILE...
package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"

	"github.com/grafana/grafana-foundation-sdk/go/bargauge"
	"github.com/grafana/grafana-foundation-sdk/go/cog"
	"github.com/grafana/grafana-foundation-sdk/go/dashboard"
	"github.com/grafana/grafana-foundation-sdk/go/heatmap"
	"github.com/grafana/grafana-foundation-sdk/go/prometheus"
	"github.com/grafana/grafana-foundation-sdk/go/stat"
	"github.com/grafana/grafana-foundation-sdk/go/statetimeline"
	"github.com/grafana/grafana-foundation-sdk/go/table"
	"github.com/grafana/grafana-foundation-sdk/go/timeseries"
)

func main() {
	register()
	failed := len(os.Args) < 2
	for _, file := range os.Args[1:] {
		if err := validate(file); err != nil {
			fmt.Fprintf(os.Stderr, "%s: %v\n", file, err)
			failed = true
		}
	}
	if failed {
		os.Exit(1)
	}
}

// register registers the types of the panels and queries that we use. The other
// forty would take a minute to compile. Without them, their options are not
// validated, so our own tests reject such panels.
func register() {
	runtime := cog.NewRuntime()
	runtime.RegisterPanelcfgVariant(bargauge.VariantConfig())
	runtime.RegisterPanelcfgVariant(heatmap.VariantConfig())
	runtime.RegisterPanelcfgVariant(stat.VariantConfig())
	runtime.RegisterPanelcfgVariant(statetimeline.VariantConfig())
	runtime.RegisterPanelcfgVariant(table.VariantConfig())
	runtime.RegisterPanelcfgVariant(timeseries.VariantConfig())
	runtime.RegisterDataqueryVariant(prometheus.VariantConfig())
}

func validate(file string) error {
	text, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	var whole map[string]any
	if err := json.Unmarshal(text, &whole); err != nil {
		return err
	}
	if err := removePrometheusFields(whole); err != nil {
		return err
	}
	text, err = json.Marshal(whole)
	if err != nil {
		return err
	}
	var d dashboard.Dashboard
	err = d.UnmarshalJSONStrict(text)
	if list, ok := errors.AsType[cog.BuildErrors](err); ok && len(list) == 0 {
		return nil // The SDK returns its list of errors even if that is empty.
	}
	return err
}

// prometheusAnnotation lists the annotation fields of the Prometheus data source.
// The schema has only those that all data sources have in common.
var prometheusAnnotation = []string{"step", "tagKeys", "titleFormat", "textFormat", "useValueForTime"}

// removePrometheusFields removes these fields from all annotations.
func removePrometheusFields(dashboard map[string]any) error {
	annotations, _ := dashboard["annotations"].(map[string]any)
	list, ok := annotations["list"].([]any)
	if !ok {
		return fmt.Errorf("annotations.list is not a list")
	}
	for _, a := range list {
		for _, field := range prometheusAnnotation {
			delete(a.(map[string]any), field)
		}
	}
	return nil
}
