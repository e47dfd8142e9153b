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

// Page has some panels of a dashboard with the results of their queries. Times are in milliseconds.
type Page struct {
	From   int64      `json:"from"`
	To     int64      `json:"to"`
	Step   int64      `json:"step"`
	Panels []answered `json:"panels"`
}

type answered struct {
	Panel   json.RawMessage `json:"panel"`
	Results [][]result      `json:"results"` // for each query
}

type result struct {
	Labels map[string]string `json:"labels"`
	Times  []int64           `json:"times"`
	Values []string          `json:"values"` // JSON has no number for NaN
}

// Load runs the queries of the panels.
func (v *View) Load(ctx context.Context, panels ...Panel) (Page, error) {
	page := Page{From: v.From.UnixMilli(), To: v.To.UnixMilli(), Step: v.Step.Milliseconds()}
	for _, p := range panels {
		a := answered{Panel: p.text}
		for _, target := range p.Targets {
			if v.loaded[target] == nil {
				series, err := v.Ask(ctx, target)
				if err != nil {
					return Page{}, fmt.Errorf("%s: %w", p.Title, err)
				}
				v.loaded[target] = results(series)
			}
			a.Results = append(a.Results, v.loaded[target])
		}
		page.Panels = append(page.Panels, a)
	}
	return page, nil
}

// results sorts the series, because Prometheus promises no order.
func results(series []Series) []result {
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

// Sight is what a panel shows.
type Sight struct {
	Title, Type string
	Empty       bool // No query has a result.
	// Rows has the rows of a table, the states of each row of a timeline, or else one cell for each
	// tile, bar or line. A line is described by its value at the end of the time range.
	Rows [][]Cell
}

// Cell is one text with its colour.
type Cell struct {
	Name, Text string // Name is that of the column or the series.
	Color      string // "" for plain text
	Link       string
}

// Cells returns the cells of all rows.
func (s Sight) Cells() []Cell { return slices.Concat(s.Rows...) }

// See asks Grafana's library what the panels of each page show.
func See(t testing.TB, pages ...Page) [][]Sight {
	t.Helper()
	var sights [][]Sight
	if err := json.Unmarshal(Node(t, "display", pages), &sights); err != nil {
		t.Fatal(err)
	}
	return sights
}

// Node runs the program in a directory of tools/ with JSON as its input. It skips the test without node.
func Node(t testing.TB, tool string, input any) []byte {
	t.Helper()
	suite.Starts(t, "node")
	for _, program := range []string{"node", "npm"} {
		if _, err := exec.LookPath(program); err != nil {
			t.Skipf("*** NO %s: what Grafana shows is not tested ***", strings.ToUpper(program))
		}
	}

	paths, err := buildtest.Script(t.Context(), "npm.sh", tool)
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
