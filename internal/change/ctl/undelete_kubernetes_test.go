package ctl

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// TestUndeleteSelectsKubernetesObjects covers the cases that need no API server. TestKubernetesUndeleteRestoresNamespaceAndCRD in internal/tests/deploytest
// uses a real one.
func TestUndeleteSelectsKubernetesObjects(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	l := newUndeleteLab(t, etcdtest.Options{Members: 1})
	const object = `{"apiVersion":"v1","kind":%q,"metadata":{"name":%q,"uid":%[2]q%s}}`
	l.put("/kubernetes.io/namespaces/kube-system", fmt.Sprintf(object, "Namespace", "kube-system", ""))
	l.put("/kubernetes.io/namespaces/shop", fmt.Sprintf(object, "Namespace", "shop", ""))
	l.put("/openshift.io/routes/shop/web", fmt.Sprintf(object, "Route", "web", `,"namespace":"shop"`))
	l.put("/kubernetes.io/secrets/shop/password", "k8s:enc:aescbc:v1:old:sesame")
	before := l.stored("/kubernetes.io/namespaces/")

	l.put("/kubernetes.io/namespaces/shop", fmt.Sprintf(object, "Namespace", "shop", `,"deletionTimestamp":"2026-01-01T00:00:00Z"`))
	for _, key := range []string{"/openshift.io/routes/", "/kubernetes.io/secrets/", "/kubernetes.io/namespaces/shop"} {
		l.deletePrefix(key)
	}
	l.put("/kubernetes.io/secrets/kube-system/token", "k8s:enc:aescbc:v1:new:token")
	l.put("/other/namespaces/kube-system", "k8s:enc:aescbc:v1:old:other")

	for _, c := range []struct {
		args string
		code int
		want string
	}{
		{args: "--name=web", code: cli.ExitUsage, want: "--name needs --resource"},
		{args: "--namespace=", code: cli.ExitUsage, want: "--namespace: must not be empty"},
		{args: "--resource=deploy/web", code: cli.ExitUsage, want: "each take one name"},
		{args: "/a --namespace=shop", code: cli.ExitUsage, want: "either with KEY"},
		{args: "--namespace=shop", code: cli.ExitFailed, want: "choose one of /kubernetes.io/, /other/ with --etcd-prefix"},
		{args: "--namespace=shop --etcd-prefix=/other", code: cli.ExitFailed, want: "no deletion"},
		{args: "--namespace=shop --etcd-prefix=/kubernetes.io", code: cli.ExitFailed, want: "no existing object is stored that way"},
		{args: "/kubernetes.io/secrets/ --prefix", code: cli.ExitFailed, want: "no existing object is stored that way"},
		{args: "/kubernetes.io/secrets/ --prefix --force", code: cli.ExitOK, want: "Select with --namespace"},
		{args: "/kubernetes.io/namespaces/shop", code: cli.ExitOK, want: "will delete objects again if they have a deletionTimestamp"},
	} {
		if out := l.expect(c.code, strings.Fields("undelete --dry-run "+c.args), c.want); strings.Contains(out, "sesame") {
			t.Errorf("%s prints a value:\n%s", c.args, out)
		}
	}

	code, o, stderr := l.undelete("--namespace=shop", "--etcd-prefix=/kubernetes.io", "--force", "--yes")
	order := []string{"/openshift.io/routes/shop/web", "/kubernetes.io/secrets/shop/password", "/kubernetes.io/namespaces/shop"}
	if code != cli.ExitOK || !slices.Equal(listed(o, "create"), order) || !slices.Equal(listed(o, "access"), order[1:2]) {
		t.Fatalf("exit %d: %+v\n%s", code, o.Plan.Keys, stderr)
	}
	l.wantStored("/kubernetes.io/namespaces/", before)
}

func TestUndeleteFindsDependentsWithoutOwnerRefs(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	l := newUndeleteLab(t, etcdtest.Options{Members: 1})
	const object = `{"apiVersion":"v1","kind":"Any","metadata":{"uid":%q,"annotations":{"kubernetes.io/service-account.name":"a"}},` +
		`"spec":{"claimRef":{"namespace":"shop","name":"a"}}}`
	l.put("/registry/namespaces/shop", fmt.Sprintf(object, "shop"))

	for selector, keys := range map[string][]string{
		"--namespace=shop": {"services/specs/shop/a", "services/endpoints/shop/a"},
		"--resource=pvc":   {"persistentvolumeclaims/shop/a", "persistentvolumes/disk"},
		"--resource=sa":    {"serviceaccounts/shop/a", "secrets/shop/token"},
		"--resource=crd":   {"apiextensions.k8s.io/customresourcedefinitions/widgets.example.com", "example.com/widgets/shop/a"},
	} {
		for i := range keys {
			keys[i] = "/registry/" + keys[i]
			l.put(keys[i], fmt.Sprintf(object, keys[i]))
		}
		want := l.stored("/registry/")
		for _, key := range keys {
			l.deletePrefix(key)
		}

		code, o, stderr := l.undelete(selector, "--yes")
		if code != cli.ExitOK || !slices.Equal(listed(o, "create"), keys) {
			t.Fatalf("%s: exit %d: %+v\n%s", selector, code, o.Plan.Keys, stderr)
		}
		l.wantStored("/registry/", want)
	}
}

func TestUndeleteNamespaceFailsOnUnclearHistory(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	l := newUndeleteLab(t, etcdtest.Options{Members: 1})
	for i, c := range []struct{ script, says string }{
		{script: "ns a b -a -b", says: "may be the end of a deletion loop"},
		{script: "ns a dying -a -ns ns b -b", says: "1 key from 1 earlier deletion"},
		{script: "ns a b backup -a -b b compact", says: "may have skipped them on purpose"},
		{script: "ns a b backup -a compact dying -b -ns", says: "does not show when"},
		{script: "ns a backup b -a -b compact", says: "still missing 1 deleted key"},
		{script: "ns a b -a ns compact -b", says: "whose beginning is compacted"},
		{script: "ns x backup a b b -a ns compact -b", says: "whose beginning is compacted"},
		{script: "ns a b dying -a compact -b -ns", says: "the state before it is compacted"},
	} {
		namespace := fmt.Sprint("shop", i)
		args := []string{"undelete", "--namespace=" + namespace, "--yes"}
		for word := range strings.FieldsSeq(c.script) {
			name, deletes := strings.CutPrefix(word, "-")
			key := "/registry/configmaps/" + namespace + "/" + name
			if name == "ns" || name == "dying" {
				key = "/registry/namespaces/" + namespace
			}

			switch {
			case word == "backup" || word == "compact":
				args = append(args, l.act("", word)[4:]...)
			case deletes:
				l.deletePrefix(key)
			case word == "dying":
				l.put(key, modelObject(key, `,"deletionTimestamp":"2026-01-01T00:00:00Z"`))
			default:
				l.put(key, modelObject(key, ""))
			}
		}
		l.expect(cli.ExitFailed, args, c.says)
	}
}
