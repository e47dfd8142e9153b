package undelete

import (
	"path"
	"slices"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// settledKeys exist at the start of every story. The tests of package ctl have a model of values and leases.
const settledKeys = "a1,a2,a3,b1,b2,c,d,e,f,g,y,z,l@2"

// episode is something that happens to the keys. The command only sees its revisions.
type episode struct {
	history string // see play
	// request is the number of keys in each request, if they may be a mistake; 0 for the routine of clients.
	request int
	all     bool // It deletes the whole prefix or namespace.
}

var episodes = []episode{
	{history: "n"},
	{history: "-l"},
	{history: "t1 -t1 t2 -t2 t3 -t3"},
	{history: "u1 -u1 k1 u2 -u2 k2 u3 -u3 k3"},
	{history: "p1,p2,p3 -p1,p2,p3 q1,q2,q3 -q1,q2,q3"},
	{history: "-c", request: 1},
	{history: "-d", request: 1},
	{history: "-e -f -g", request: 1},
	{history: "-b1,b2", request: 2},
	{history: "-a1,a2,a3", request: 3},
	{all: true, request: 100},
}

// setting is what surrounds the episodes.
type setting struct {
	name              string
	start, afterFirst string // words of play
	objects           bool
}

var settings = []setting{
	{name: "history"},
	{name: "compacted", start: "compact"},
	{name: "backup", start: "backup"},
	{name: "backup and gap", start: "backup", afterFirst: "/etcd-monitor/tick compact"},
	{name: "objects", start: "compact", objects: true},
	{name: "objects, backup and gap", start: "backup", afterFirst: "/etcd-monitor/tick compact", objects: true},
}

func TestChosenKeysMatchReferenceModel(t *testing.T) { judgeStories(t, 2) }

func TestSoakChosenKeysMatchReferenceModel(t *testing.T) {
	suite.Soak(t, "writes thousands of databases")
	judgeStories(t, 3)
}

// judgeStories tries every sequence of up to that many episodes, with each mistake that it can stand for. No
// result may be wrong. A refusal is needless if there is only one such mistake, and version 1.0.0 undid it.
func judgeStories(t *testing.T, length int) {
	for _, where := range settings {
		t.Run(where.name, func(t *testing.T) {
			counts := map[string]int{}
			for _, sequence := range sequences(nil, length) {
				tell(where, sequence).judge(t, counts)
			}
			t.Log(counts)
		})
	}
}

func sequences(start []episode, length int) (all [][]episode) {
	for _, e := range episodes {
		if length > 0 && !slices.Contains(start, e) {
			next := append(slices.Clone(start), e)
			all = append(append(all, next), sequences(next, length-1)...)
		}
	}
	return all
}

// story is a sequence of episodes in a setting. It is zero if they cannot happen there.
type story struct {
	setting

	episodes []episode
	history  string
	requests [][][]string // for each episode, the keys that each of its requests has deleted
}

func tell(where setting, sequence []episode) story {
	s := story{setting: where, episodes: sequence, history: settledKeys + " " + where.start}
	existing := strings.Split(strings.TrimSuffix(settledKeys, "@2"), ",")
	if s.objects {
		s.history = "shop " + s.history
	}

	for i, e := range sequence {
		if e.all {
			e.history = "-" + strings.Join(existing, ",")
		}

		var requests [][]string
		for word := range strings.FieldsSeq(e.history) {
			names, deletes := strings.CutPrefix(word, "-")
			keys := strings.Split(names, ",")
			switch {
			case !deletes:
				existing = append(existing, keys...)
			case !slices.Contains(existing, keys[0]), s.objects && len(keys) > 1 && (!e.all || i+1 < len(sequence)):
				return story{}
			default:
				existing = slices.DeleteFunc(existing, func(key string) bool { return slices.Contains(keys, key) })
				requests = append(requests, keys)
			}
		}

		if e.all && s.objects {
			e.history, requests[0] = "shop! "+strings.ReplaceAll(e.history, ",", " -")+" -shop", append(requests[0], "shop")
		}
		s.history, s.requests = s.history+" "+e.history, append(s.requests, requests)
		if i == 0 {
			s.history += " " + s.afterFirst
		}
	}
	return s
}

// mistakes returns the keys of each mistake that can have this history. One is a request, a loop over keys, or an
// undisturbed loop over prefixes. No later request, routine apart, deletes more than it did, or all that is left.
func (s story) mistakes() (all []string) {
	for i, first := range s.episodes {
		var keys []string
		for j := i; j < len(s.episodes) && first.request > 0; j++ {
			e := s.episodes[j]
			if e.request == 0 && first.request > 1 && e.history[0] != '-' {
				break
			}
			if e.request == 0 || (e.request == 1) != (first.request == 1) {
				continue
			}

			keys = append(keys, slices.Concat(s.requests[j]...)...)
			if !slices.ContainsFunc(s.episodes[j+1:], func(later episode) bool { return later.request > len(keys) }) {
				all = append(all, keySet(keys))
			}
		}
	}
	return all
}

// firstRelease returns what version 1.0.0 brought back: the latest deletion. With a backup, only the keys in that
// counted, and those whose deletion was compacted came back too.
func (s story) firstRelease() string {
	var undated, latest []string
	for i, requests := range s.requests {
		for _, keys := range requests {
			keys = slices.DeleteFunc(slices.Clone(keys), func(key string) bool {
				saved := key == "shop" || strings.Contains(settledKeys, key)
				return (s.start == "backup" && !saved) || (s.objects && key == "l")
			})
			switch {
			case i == 0 && s.afterFirst != "":
				undated = append(undated, keys...)
			case len(keys) > 0:
				latest = keys
			}
		}
	}
	return keySet(append(undated, latest...))
}

// keySet leaves out the key whose lease is gone.
func keySet(keys []string) string {
	return strings.Join(slices.DeleteFunc(slices.Sorted(slices.Values(keys)), func(key string) bool { return key == "l" }), " ")
}

func (s story) judge(t *testing.T, counts map[string]int) {
	mistakes := s.mistakes()
	if len(mistakes) == 0 {
		return
	}

	t.Run("", func(t *testing.T) {
		c := choiceCase{history: s.history}
		if s.objects {
			c.chooser = inShop
		}

		got, refusal := unattended(c.prepare(t))
		for _, want := range mistakes {
			switch {
			case refusal == "" && got == want:
				counts["right"]++
			case refusal == "":
				counts["wrong"]++
				t.Errorf("%s: %q comes back, but the mistake may be %q", s.history, got, want)
			case len(mistakes) == 1 && s.firstRelease() == want:
				counts["refused needlessly"]++
				t.Errorf("%s: refused needlessly: %s", s.history, refusal)
			default:
				counts["refused"]++
			}
		}
	})
}

// unattended returns what --yes creates, or why it refuses.
func unattended(p Prepared) (keys, refusal string) {
	if why := p.Doubt + strings.Join(p.Refusals, "; "); why != "" {
		return "", why
	}

	var names []string
	for _, stage := range p.Stages {
		for _, k := range stage.Keys {
			names = append(names, path.Base(k.Key))
		}
	}
	return keySet(names), ""
}
