package app

import (
	"context"
	"fmt"
	"maps"
	"regexp"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
)

var percentileName = regexp.MustCompile(`p(50|95|99)|quantile=`)

// percentiles returns all known percentiles of the cluster and of one member, from the metrics and the API.
func (s *scraped) percentiles(member string) map[string]float64 {
	figures := s.exposition()
	ofMember := regexp.MustCompile(`member="` + member + `"`)
	maps.DeleteFunc(figures, func(name string, _ float64) bool { return !ofMember.MatchString(name) })

	var visit func(path string, value any)
	visit = func(path string, value any) {
		switch value := value.(type) {
		case float64:
			figures[path] = value
		case map[string]any:
			for key, inner := range value {
				visit(path+"."+key, inner)
			}
		case []any:
			for _, inner := range value {
				if object, _ := inner.(map[string]any); object["name"] == member {
					visit(path, inner)
				}
			}
		}
	}
	for _, path := range []string{"/api/v1/metrics/current", "/api/v1/metrics/latency"} {
		visit(path, answerTo[any](s.t, s, path))
	}

	maps.DeleteFunc(figures, func(name string, _ float64) bool { return !percentileName.MatchString(name) })
	return figures
}

// One member is slow and has a slow disk. When it or its data vanish, the others must not speak for it.
func TestNoPercentileImprovesWhenDataVanish(t *testing.T) {
	t.Parallel()
	const delay = 300 * time.Millisecond
	for name, vanish := range map[string]func(*fake.Server){
		"the member is killed": (*fake.Server).Kill,
		"the member hangs":     (*fake.Server).Freeze,
		"it is cut off":        (*fake.Server).Isolate,
		"its metrics hang": func(m *fake.Server) {
			m.SetScript(fake.Script{Delay: delay, BeforeMetrics: func(ctx context.Context) { <-ctx.Done() }})
		},
		"the exporter is replaced": nil,
	} {
		t.Run(name, func(t *testing.T) {
			simulated.Run(t, func(t *testing.T) {
				members := fake.New(t, 3)
				slow := members.Server(1)
				s := startWithDefaults(t, members.Endpoints(), withWriteProbe)

				var fastDisk, slowDisk fake.Activity
				work := func(length time.Duration) {
					for range length / (10 * time.Second) {
						fastDisk.AddSyncs(20, time.Millisecond, time.Millisecond)
						slowDisk.AddSyncs(20, delay, delay)
						members.SetMetricsText(fastDisk.Metrics())
						slow.SetMetricsText(slowDisk.Metrics())
						time.Sleep(10 * time.Second)
					}
				}
				slow.SetScript(fake.Script{Delay: delay})
				work(3 * time.Minute)

				before := s.percentiles(slow.Name)
				for _, figure := range []string{"read_latency_p99", "write_latency_p50", "fsync_duration_p99"} {
					if milliseconds := before["/api/v1/metrics/current."+figure]; milliseconds < 250 {
						t.Fatalf("during the fault, %s is %v", figure, milliseconds)
					}
				}

				if vanish == nil {
					s = startWithDefaults(t, members.Endpoints(), withWriteProbe)
				} else {
					vanish(slow)
				}
				improved := map[string]string{}
				for range 15 {
					work(20 * time.Second)
					for name, value := range s.percentiles(slow.Name) {
						if value < before[name]/2 {
							improved[name] = fmt.Sprintf("from %.3g to %.3g", before[name], value)
						}
					}
				}
				for name, how := range improved {
					t.Errorf("%s improved %s", name, how)
				}
			})
		})
	}
}
