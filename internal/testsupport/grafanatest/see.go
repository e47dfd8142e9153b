package grafanatest

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/buildtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// Page holds a selection of dashboard panels together with their query results. Times are in milliseconds.
type Page struct {
	From   int64          `json:"from"`
	To     int64          `json:"to"`
	Step   int64          `json:"step"`
	Panels []panelResults `json:"panels"`
}

type panelResults struct {
	Panel   json.RawMessage `json:"panel"`
	Results [][]result      `json:"results"` // one entry per query
}

type result struct {
	Labels map[string]string `json:"labels"`
	Times  []int64           `json:"times"`
	Values []string          `json:"values"` // strings, because JSON cannot represent NaN
}

// Load runs the queries of the panels.
func (v *View) Load(ctx context.Context, panels ...Panel) (Page, error) {
	page := Page{From: v.From.UnixMilli(), To: v.To.UnixMilli(), Step: v.Step.Milliseconds()}
	for _, p := range panels {
		a := panelResults{Panel: p.text}
		for _, target := range p.Targets {
			if v.cachedResults[target] == nil {
				series, err := v.Query(ctx, target)
				if err != nil {
					return Page{}, fmt.Errorf("%s: %w", p.Title, err)
				}
				v.cachedResults[target] = toGrafanaResults(series)
			}
			a.Results = append(a.Results, v.cachedResults[target])
		}
		page.Panels = append(page.Panels, a)
	}
	return page, nil
}

// toGrafanaResults converts the series for Grafana's library. It sorts them, because Prometheus does not guarantee an order.
func toGrafanaResults(series []Series) []result {
	slices.SortFunc(series, func(a, b Series) int { return strings.Compare(a.String(), b.String()) })

	all := make([]result, len(series))
	for i, s := range series {
		all[i].Labels = s.Labels
		for _, p := range s.Points {
			all[i].Times = append(all[i].Times, p.At.UnixMilli())
			all[i].Values = append(all[i].Values, fmt.Sprint(p.Value))
		}
	}
	return all
}

// RenderedPanel is the content that a panel displays.
type RenderedPanel struct {
	Title, Type string
	Empty       bool // true if no query returned data
	// Rows holds the rows of a table or the states in each row of a timeline. For other panels, it holds one
	// cell for each tile, bar or line. A line is represented by its value at the end of the time range.
	Rows [][]Cell
}

// Cell is one displayed value with its colour and link.
type Cell struct {
	Name, Text string // Name is the column or series name.
	Color      string // "" for plain text
	Link       string
}

// Cells returns the cells of all rows.
func (s RenderedPanel) Cells() []Cell { return slices.Concat(s.Rows...) }

// Render uses Grafana's library to compute what each panel on each page displays.
func Render(t testing.TB, pages ...Page) [][]RenderedPanel {
	t.Helper()
	var sights [][]RenderedPanel
	if err := json.Unmarshal(RunNodeTool(t, "display", pages), &sights); err != nil {
		t.Fatal(err)
	}
	return sights
}

// RunNodeTool runs the Node.js program in tools/<tool> with input encoded as JSON, and returns its output. It skips
// the test if node or npm is not installed.
func RunNodeTool(t testing.TB, tool string, input any) []byte {
	t.Helper()
	suite.Starts(t, "node")
	for _, program := range []string{"node", "npm"} {
		if _, err := exec.LookPath(program); err != nil {
			t.Skipf("*** NO %s: what Grafana shows is not tested ***", strings.ToUpper(program))
		}
	}

	paths, err := buildtest.RunScript(t.Context(), "npm.sh", tool)
	if err != nil {
		t.Fatal(err)
	}
	text, err := json.Marshal(input)
	if err != nil {
		t.Fatal(err)
	}

	modules, directory, _ := strings.Cut(paths, "\n")
	cmd := suite.Command(t, "node", directory)
	cmd.Env = append(os.Environ(), "NODE_PATH="+modules, "TZ=UTC", "LC_ALL=en_US.UTF-8")
	cmd.Stdin, cmd.Stderr = bytes.NewReader(text), t.Output()
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("tools/%s: %v", tool, err)
	}
	return out
}
