package alert

import (
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/base/promql"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
)

func TestStoredAlertKeepsItsCluster(t *testing.T) {
	stored := func(cluster string) store.Record {
		record, err := recordOf(Alert{Cluster: cluster, Firing: true, Labels: map[string]string{"cluster": "paris"}})
		if err != nil {
			t.Fatal(err)
		}
		return record
	}

	for want, record := range map[string]store.Record{
		"prod":   stored("prod"),
		"":       stored(""),
		"of 1.0": {Body: []byte(`{"Firing":true,"Labels":{"cluster":"of 1.0"}}`)},
	} {
		if got := store.DecodeRecords[Alert]([]store.Record{record}); len(got) != 1 || got[0].Cluster != want || !got[0].Firing {
			t.Errorf("%s gives %+v, want the cluster %q", record.Body, got, want)
		}
	}
}

func TestResolvedAlertKeepsClusterAfterLabelChange(t *testing.T) {
	configured := map[string]string{"team": "db"}
	r := newReceiver(t, func(o *Options) {
		o.Naming = &config.Naming{
			Site: promql.Site{Keep: []string{"team"}}, LabelsOf: func(string) map[string]string { return configured },
		}
	})
	start, end := firing("A", epoch), resolved("A", epoch, epoch)
	labels := map[string]string{"alertname": "A", "cluster": "prod", "team": "db"}
	start["labels"], end["labels"] = labels, labels

	r.sends(start)
	configured["team"] = "storage"
	r.sends(end)

	r.expect("A -A")
	if got := r.Changes()[0].Cluster; got != "prod" {
		t.Errorf("it ends in the cluster %q", got)
	}
}
