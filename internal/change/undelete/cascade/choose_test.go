package cascade

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/base/kubernetes"
)

var directories = strings.NewReplacer("ns/", "namespaces/", "crd/", "apiextensions.k8s.io/customresourcedefinitions/", "widgets/", "example.com/widgets/",
	"deploy/", "deployments/", "rs/", "replicasets/", "cm/", "configmaps/", "svc/", "services/specs/", "sa/", "serviceaccounts/",
	"pvc/", "persistentvolumeclaims/", "pv/", "persistentvolumes/")

// replay returns the history of a script, and the backup that it takes. Each word is a revision, the
// first being 1, except for "backup" and "compact".
//
//	KEY[,OPTION...] writes an object, whose UID is its name; -KEY deletes it
//	options: dying, uid=UID, owner=UID, key=ENCRYPTION-KEY, ip=ADDRESS, bound=NAME, leased
func replay(script string) (cluster, backup *History) {
	h := &History{Keys: map[string][]Version{}}
	for word := range strings.FieldsSeq(script) {
		switch word {
		case "backup":
			backup = &History{Keys: map[string][]Version{}, Revision: h.Revision, Compacted: h.Compacted}
			for key, versions := range h.Keys {
				backup.Keys[key] = slices.Clip(versions)
			}
		case "compact":
			h.Compacted = h.Revision
			for key, versions := range h.Keys {
				if h.Keys[key] = versions[len(versions)-1:]; h.Keys[key][0].Deleted {
					delete(h.Keys, key)
				}
			}
		default:
			h.Revision++
			key, v := parseWord(word)
			v.Revision, v.Created = h.Revision, h.Revision
			if earlier, exists := h.At(key, never); exists {
				v.Created = earlier.Created
			}
			h.Keys[key] = append(h.Keys[key], v)
		}
	}
	return h, backup
}

func parseWord(word string) (key string, v Version) {
	options := strings.Split(word, ",")
	key, v.Deleted = strings.CutPrefix(options[0], "-")
	if !v.Deleted {
		v.UID = path.Base(key)
	}

	for _, option := range options[1:] {
		switch name, value, _ := strings.Cut(option, "="); name {
		case "dying":
			v.Terminating = true
		case "leased":
			v.Leased = true
		case "uid":
			v.UID = value
		case "owner":
			v.Owners = append(v.Owners, kubernetes.Owner{Kind: "Secret", Name: value, UID: value, Controller: true})
		case "key":
			v.EncryptionKey, v.Metadata = value, kubernetes.Metadata{}
		case "bound":
			v.Binding = kubernetes.Binding{Namespace: "s", Name: value, UID: value}
		case "ip":
			v.Allocations = []string{"address " + value}
		}
	}
	return "/registry/" + directories.Replace(key), v
}

const (
	// Revisions 1 to 7, and 8 to 18, as Kubernetes deletes a namespace.
	shop        = "ns/s deploy/s/d rs/s/r,owner=d pods/s/p,owner=r secrets/s/pw,key=k1 sa/s/default secrets/o/other,key=k1 "
	shopDeleted = "ns/s,dying -pods/s/p rs/s/r,owner=d events/s/e,leased -rs/s/r -secrets/s/pw -events/s/e -sa/s/default -deploy/s/d ns/s,dying -ns/s "
	wholeShop   = "default@6 d@2 r@3 | pw@5 | s@1"

	volumeDeleted = "ns/s pvc/s/c pv/v,bound=c pvc/s/c,dying -pvc/s/c pv/v,bound=c -pv/v "

	// Revisions 1 to 4, and 5 to 9.
	widgets        = "ns/s crd/widgets.example.com widgets/s/w cm/s/c,owner=w "
	widgetsDeleted = "crd/widgets.example.com,dying widgets/s/w,dying -widgets/s/w -crd/widgets.example.com -cm/s/c "
)

func TestChooseRestoresCascadesInStages(t *testing.T) {
	for _, c := range []struct {
		name, script string
		flags        string // NAMESPACE/RESOURCE/NAME, and then "force" or a revision
		want         string // the stages, with NAME@REVISION for each object
		says         string // a part of the advice
		refuses      string
	}{
		{name: "namespace", script: shop + shopDeleted, flags: "s//", want: wholeShop, says: "Pods that have a controller are left out (1)"},
		{name: "namespace as a resource", script: shop + shopDeleted, flags: "/ns/s", want: wholeShop, says: "bypasses"},
		{name: "deleted on purpose", script: shop + "cm/s/old -cm/s/old " + shopDeleted, flags: "s//", want: wholeShop},
		{name: "terminating on purpose", script: shop + "cm/s/old cm/s/old,dying ns/s,dying -cm/s/old " + shopDeleted, flags: "s//", want: wholeShop},
		{name: "collected on purpose", script: shop + "cm/s/a cm/s/b,owner=a -cm/s/a ns/s,dying -cm/s/b " + shopDeleted, flags: "s//", want: wholeShop},
		{name: "interrupted", script: shop + shopDeleted + "sa/s/default deploy/s/d", flags: "s//", want: "r@3 | pw@5 | s@1"},
		{name: "repeated", script: "ns/s cm/s/old -cm/s/old ns/s,dying -ns/s ns/s", flags: "s//"},
		{name: "a second mistake", script: "ns/s cm/s/a ns/s,dying -cm/s/a -ns/s cm/s/a ns/s cm/s/a -cm/s/a", flags: "s//", want: "a@8"},
		{name: "deleted twice", script: "ns/s cm/s/a ns/s,dying -cm/s/a -ns/s ns/s cm/s/b ns/s,dying -cm/s/b -ns/s", flags: "s//", want: "b@7 | s@6"},
		{name: "still terminating", script: shop + "ns/s,dying -rs/s/r", flags: "s//", refuses: "namespaces s is still terminating"},
		{name: "still terminating, forced", script: shop + "ns/s,dying -rs/s/r", flags: "s// force", refuses: "snapshot save"},
		{name: "part of a missing namespace", script: shop + shopDeleted, flags: "s/deploy/d", refuses: "restore it with --namespace=s"},
		{name: "part of a new namespace", script: shop + shopDeleted + "ns/s,uid=new", flags: "s/deployment/d", want: "d@2 r@3", says: "--resource=secrets --name=pw"},
		{name: "owner created anew", script: shop + shopDeleted + "ns/s,uid=new deploy/s/d,uid=d2", flags: "s//", want: "default@6 | pw@5", says: "garbage collector would delete"},
		{name: "content alone", script: shop + "-sa/s/default -pods/s/p events/s/e,leased -events/s/e", flags: "s//", want: "default@6"},
		{name: "content at a revision", script: shop + "-sa/s/default -secrets/s/pw", flags: "s// 7", want: "default@6 | pw@5"},
		{name: "compacted in the middle", script: shop + "ns/s,dying compact " + shopDeleted, flags: "s//", want: "compacted"},
		{name: "compacted before", script: shop + "compact " + shopDeleted, flags: "s//", want: wholeShop},
		{name: "compacted after", script: shop + shopDeleted + "compact", flags: "s//", want: "nothing found"},
		{name: "unknown resource", script: shop + shopDeleted, flags: "s/typo/", want: "nothing found"},

		{name: "backup before", script: shop + "backup " + shopDeleted + "compact", flags: "s//", want: wholeShop},
		{name: "backup during", script: shop + "ns/s,dying -sa/s/default rs/s/r,owner=d backup " + shopDeleted + "compact", flags: "s//", want: wholeShop},
		{name: "backup after", script: shop + shopDeleted + "backup compact", flags: "s//", want: wholeShop},
		{name: "deleted on purpose since the backup", script: shop + "cm/s/old backup -cm/s/old " + shopDeleted, flags: "s//", want: wholeShop},
		{name: "all of the backup", script: "ns/s cm/s/a cm/s/b backup -cm/s/a -cm/s/b", flags: "s/cm/ 3", want: "a@2 b@3"},
		{name: "newer than the backup", script: "ns/s cm/s/a backup cm/s/b ns/s,dying -cm/s/a -cm/s/b -ns/s", flags: "s//", want: "a@2 b@3 | s@1"},
		{
			name: "backup, and compacted in the middle", flags: "s//", want: "a@2 b@3 c@4 | s@1",
			script: "ns/s cm/s/a cm/s/b backup cm/s/c ns/s,dying -cm/s/a compact -cm/s/b -cm/s/c -ns/s",
		},
		{name: "backup, repeated", script: "ns/s cm/s/old -cm/s/old cm/s/a backup -cm/s/a cm/s/a", flags: "s/cm/"},
		{name: "backup after, with survivors", script: "ns/s cm/s/a cm/s/b -cm/s/b backup compact", flags: "s//", want: "b@3"},
		{name: "backup after, with survivors, repeated", script: "ns/s cm/s/old cm/s/a cm/s/b -cm/s/old -cm/s/b backup compact cm/s/b", flags: "s/cm/"},
		{name: "backup, and nothing can come back", script: "ns/s svc/s/a,ip=1 backup -svc/s/a svc/o/b,ip=1", flags: "s//", refuses: "address 1 now belongs"},

		{name: "CRD", script: widgets + widgetsDeleted, flags: "/crd/widgets.example.com", want: "widgets.example.com@2 w@3 | c@4", says: "operator"},
		{name: "CRD from a backup", script: widgets + "backup " + widgetsDeleted + "compact", flags: "/crd/widgets.example.com", want: "widgets.example.com@2 w@3 | c@4"},
		{name: "without its CRD", script: widgets + widgetsDeleted, flags: "/widgets/", refuses: "--resource=customresourcedefinitions.apiextensions.k8s.io --name=widgets.example.com"},
		{
			name: "CRD whose namespace is gone", script: widgets + widgetsDeleted + "ns/s,dying -ns/s", flags: "/crd/widgets.example.com",
			want: "widgets.example.com@2", says: "namespaces s does not exist",
		},
		{
			name: "custom resources that own each other", flags: "/crd/", want: "widgets.example.com@2 a@3 | b@4 | c@5", says: "restart kube-controller-manager",
			script: "ns/s crd/widgets.example.com widgets/s/a widgets/s/b,owner=a cm/s/c,owner=b " +
				"crd/widgets.example.com,dying -widgets/s/b -widgets/s/a -cm/s/c -crd/widgets.example.com",
		},

		{name: "three levels", script: "ns/s cm/s/z cm/s/y,owner=z cm/s/x,owner=y -cm/s/z -cm/s/y -cm/s/x", flags: "s/cm/", want: "z@2 y@3 | x@4"},
		{name: "foreground", script: "ns/s cm/s/z cm/s/y,owner=z cm/s/z,dying -cm/s/y -cm/s/z", flags: "s/cm/z", want: "z@2 y@3"},
		{name: "orphans", script: "ns/s cm/s/z cm/s/y,owner=z cm/s/z,dying cm/s/y -cm/s/z -cm/s/y", flags: "s/cm/z", want: "z@2"},
		{name: "pruned before", script: "ns/s deploy/s/d rs/s/old,owner=d -rs/s/old -deploy/s/d", flags: "s/deploy/d", want: "d@2"},
		{name: "pruned after its return", script: "ns/s deploy/s/d -deploy/s/d deploy/s/d rs/s/r,owner=d -rs/s/r", flags: "s/rs/", want: "r@5"},
		{name: "cycle", script: "ns/s cm/s/a,owner=b cm/s/b,owner=a -cm/s/a -cm/s/b", flags: "s/cm/a", want: "b@3 | a@2"},
		{name: "still collected", script: "ns/s cm/s/z cm/s/y,owner=z -cm/s/z", flags: "s/cm/z", refuses: "has yet to delete configmaps s/y"},
		{name: "owned by its namespace", script: "ns/s cm/s/a,owner=s cm/s/b ns/s,dying -cm/s/a -cm/s/b -ns/s", flags: "s//", want: "b@3 | s@1 a@2"},
		{name: "encrypted owner", script: "ns/s secrets/s/z,key=k cm/s/a,owner=z -secrets/s/z -cm/s/a", flags: "s/secrets/z", want: "z@2 | a@3"},
		{name: "unknown format", script: "ns/s cm/s/a,uid= -cm/s/a", flags: "s/cm/a", want: "a@2", says: "neither protobuf nor JSON"},
		{name: "an owner in an unknown format", script: "ns/s secrets/s/z,uid= cm/s/a,owner=z -cm/s/a", flags: "s/cm/a", want: "a@3"},
		{name: "a Service", script: "ns/s svc/s/a services/endpoints/s/a -svc/s/a -services/endpoints/s/a", flags: "s/svc/a", want: "a@2 a@3"},
		{name: "only its Endpoints", script: "ns/s svc/s/a services/endpoints/s/a -svc/s/a -services/endpoints/s/a svc/s/a", flags: "s/endpoints/a", want: "a@3"},
		{name: "a token", script: "ns/s sa/s/a secrets/s/t,bound=a secrets/s/x -sa/s/a -secrets/s/t -secrets/s/x", flags: "s/sa/a", want: "a@2 t@3"},
		{name: "a volume", script: volumeDeleted, flags: "s//", want: "c@2 v@3", says: "removes the disk"},
		{name: "the volume of a replaced claim", script: volumeDeleted + "pvc/s/c,uid=new", flags: "s//", refuses: "with its old UID"},
		{name: "the volume of an earlier claim", script: "ns/s pvc/s/c,uid=new pv/v,bound=c -pvc/s/c -pv/v", flags: "s//", want: "c@2"},
		{name: "a Pod by name", script: shop + "-pods/s/p", flags: "s/pods/p", want: "p@4", says: "old status and address"},

		{name: "address", script: "ns/s svc/s/a,ip=1 -svc/s/a", flags: "s/svc/a", want: "a@2", says: "address 1"},
		{name: "address taken", script: "ns/s svc/s/a,ip=1 -svc/s/a svc/o/b,ip=1", flags: "s/svc/a", refuses: "address 1 now belongs to services o/b"},
		{name: "address taken, forced", script: "ns/s svc/s/a,ip=1 -svc/s/a svc/o/b,ip=1", flags: "s/svc/a force", want: "a@2", says: "address 1 now belongs to services o/b"},

		{name: "the only Secret was written long ago", script: "ns/s secrets/s/a,key=k compact -secrets/s/a", flags: "s//", refuses: "no existing object is stored that way"},
		{name: "retired key", script: shop + shopDeleted + "secrets/o/other,key=k2", flags: "s//", refuses: `(in use: "k2")`},
		{name: "retired key, forced", script: shop + shopDeleted + "secrets/o/other,key=k2", flags: "s// force", want: wholeShop, says: "cannot list any secrets"},
		{name: "key of another resource", script: shop + shopDeleted + "secrets/o/other,key=k2 cm/o/c,key=k1", flags: "s//", refuses: "no existing object is stored that way"},
		{name: "encrypted since", script: "ns/s secrets/s/a -secrets/s/a secrets/s/b,key=k", flags: "s/secrets/a", refuses: "not encrypted"},
		{name: "the only Secret", script: "ns/s secrets/s/a,key=k -secrets/s/a", flags: "s/secrets/", want: "a@2", says: "No existing object confirms"},
		{name: "the only Secret, compacted", script: "ns/s secrets/s/a,key=k backup -secrets/s/a compact", flags: "s/secrets/", refuses: "create any object of the resource secrets"},
		{name: "KMS v1", script: "ns/s secrets/s/a,key=kms:v1:x secrets/s/b,key=kms:v1:x -secrets/s/a", flags: "s/secrets/", want: "a@2", says: "KMS v1"},
		{name: "encrypted namespace", script: "ns/s,key=k cm/s/a ns/s,key=k -cm/s/a -ns/s", flags: "s//", refuses: "--rev; the revisions just before each of its changes are [2]"},
		{name: "encrypted namespace at a revision", script: "ns/s,key=k cm/s/a ns/s,key=k -cm/s/a -ns/s", flags: "s// 2", want: "a@2 | s@1"},
	} {
		t.Run(c.name, func(t *testing.T) {
			selector, option, _ := strings.Cut(c.flags, " ")
			parts := strings.Split(selector, "/")
			r := Request{Namespace: parts[0], Resource: parts[1], Name: parts[2], Plane: kubernetes.ControlPlane{"/registry/"}, Force: option == "force"}
			r.Revision, _ = strconv.ParseInt(option, 10, 64)
			r.Cluster, r.Backup = replay(c.script)

			found, err := Find(r)
			if err != nil {
				t.Fatal(err)
			}
			choice, got := chooseLatest(found, r.Revision)
			refusals, advice := strings.Join(choice.Refusals, "\n"), strings.Join(choice.Advice, "\n")
			if (refusals == "") != (c.refuses == "") || !strings.Contains(refusals, c.refuses) || !strings.Contains(advice, c.says) {
				t.Errorf("refusals:\n%s\nadvice:\n%s", refusals, advice)
			}
			if c.refuses == "" && got != c.want {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}

// chooseLatest chooses the latest deletion, or all after a revision, and describes the result.
func chooseLatest(f *Found, revision int64) (Choice, string) {
	switch {
	case len(f.Groups) == 0:
		return Choice{}, "nothing found"
	case f.Groups[0].Compacted:
		return Choice{}, "compacted"
	}

	c := f.Choose(cmp.Or(revision, f.Groups[0].Before)+1, f.Groups[0].Before+1)
	return c, describe(c)
}

func describe(c Choice) string {
	var stages []string
	for _, stage := range c.Stages {
		var words []string
		for _, o := range stage {
			words = append(words, fmt.Sprintf("%s@%d", o.Name.Name, o.Revision))
		}
		stages = append(stages, strings.Join(words, " "))
	}
	return strings.Join(stages, " | ")
}

func TestResolveRejectsAmbiguousResource(t *testing.T) {
	h, _ := replay("a.example/things/x b.example/things/x a.example/secrets/x secrets/s/x")
	for resource, want := range map[string]string{
		"things":           "--resource=things is ambiguous: choose one of things.a.example, things.b.example",
		"things.b.example": "things.b.example",
		"Secret":           "secrets",
	} {
		s, err := Selector{Resource: resource}.resolve(h, kubernetes.ControlPlane{"/registry/"})
		if got := fmt.Sprint(cmp.Or[any](err, s.resource)); got != want {
			t.Errorf("%s: %s, want %s", resource, got, want)
		}
	}
}
