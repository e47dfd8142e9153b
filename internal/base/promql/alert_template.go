package promql

import (
	"errors"
	"strings"
	"text/template"
)

// TemplateFunctions lists the template functions that Prometheus adds to Go's built-in ones.
var TemplateFunctions = strings.Fields(`args title toUpper toLower match reReplaceAll graphLink tableLink safeHtml externalURL
	pathPrefix stripPort stripDomain humanize humanize1024 humanizeDuration humanizePercentage humanizeTimestamp
	parseDuration toTime toDuration query first label value strvalue sortByLabel now urlQueryEscape`)

// CheckTemplate returns an error if Prometheus cannot parse text as a label or annotation of an alert. It does
// not run the template.
func CheckTemplate(text string) error {
	stubs := template.FuncMap{}
	for _, name := range TemplateFunctions {
		stubs[name] = func() string { return "" }
	}

	if _, err := template.New("").Funcs(stubs).Parse(ruleVariables + text); err != nil {
		return errors.New(strings.Replace(err.Error(), "template: :", "line ", 1))
	}
	return nil
}
