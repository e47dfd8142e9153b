package config

import (
	"strings"
	"testing"
)

func TestAliasAppliesToOneMember(t *testing.T) {
	const local, advertised, other = "https://127.0.0.1:2379", "https://a.test:2379", "https://b.test:2379"
	for name, c := range map[string]struct {
		given            string // tls.server_name
		singleMember     bool
		ofLocal, ofOther string
		flags            string
	}{
		"among others":     {ofLocal: "a.test", flags: "--endpoints=" + advertised},
		"the only member":  {singleMember: true, ofLocal: "a.test", flags: "--endpoints=" + local + " --tls-server-name=a.test"},
		"a name was given": {given: "etcd", ofLocal: "etcd", ofOther: "etcd", flags: "--endpoints=" + local + " --tls-server-name=etcd"},
	} {
		aliased := WithAlias(Cluster{Endpoints: []string{local}, TLS: TLS{ServerName: c.given}}, local, advertised)
		if own, others := ServerName(aliased, local), ServerName(aliased, other); own != c.ofLocal || others != c.ofOther {
			t.Errorf("%s: the server names are %q and %q, want %q and %q", name, own, others, c.ofLocal, c.ofOther)
		}
		if got := WithoutAliases(aliased, c.singleMember).Ctl(); !strings.HasSuffix(got, "ctl "+c.flags) {
			t.Errorf("%s: got %s, want the flags %s", name, got, c.flags)
		}
	}
}
