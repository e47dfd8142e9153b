package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
)

const module = "github.com/etcd-monitor/etcd-monitor"

// elections has the tests that depend on real elections, each with its reason.
type elections map[test]string

// readElections reads lines with a package's directory, a test and a reason. Without a file, no
// test may be repeated.
func readElections(file string) (elections, error) {
	if file == "" {
		return elections{}, nil
	}
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}

	listed := elections{}
	for i, line := range strings.Split(string(text), "\n") {
		words := strings.Fields(line)
		switch {
		case len(words) == 0 || strings.HasPrefix(words[0], "#"):
		case len(words) < 3:
			return nil, fmt.Errorf("%s:%d: want a directory, a test and the reason", file, i+1)
		case strings.Contains(words[1], "/"):
			// Repeating a subtest would forgive a failure of its parent unseen.
			return nil, fmt.Errorf("%s:%d: %s is a subtest, and only whole tests can be repeated", file, i+1, words[1])
		default:
			listed[test{module + "/" + words[0], words[1]}] = strings.Join(words[2:], " ")
		}
	}
	return listed, nil
}

// judge returns an error unless the run has passed. If only listed tests have failed, it repeats
// each of them once, alone.
func judge(ctx context.Context, g goTest, first *report, listed elections) error {
	again, err := listed.repeatable(first)
	if err != nil {
		return err
	}

	for _, t := range again {
		fmt.Fprintf(g.out, "\nOnce more, alone: %s\n", t)
		second, err := g.run(ctx, selection{packages: []string{t.pkg}, tests: []string{t.name}})
		if err != nil {
			return err
		}
		if _, err := (elections{}).repeatable(second); err != nil || second.of(t).outcome != passed {
			return errors.Join(fmt.Errorf("%s did not pass when it was repeated", t), err)
		}
		fmt.Fprintf(g.out, "*** REPEATED: %s failed, and then passed alone. It is listed because %s ***\n", t, listed[t])
	}
	return nil
}

// repeatable returns the tests that have failed if all of them may be repeated. Otherwise, the
// error names each failure that stands.
func (listed elections) repeatable(r *report) ([]test, error) {
	var again []test
	var stands []error
	if r.races > 0 {
		stands = append(stands, fmt.Errorf("data races: %d, see above", r.races))
	}
	for _, t := range r.with(unfinished) {
		if t == t.top() {
			stands = append(stands, fmt.Errorf("%s did not finish", t))
		}
	}

	failures := r.with(failed)
	for _, t := range failures {
		failedTest := func(other test) bool { return other.pkg == t.pkg && other.name != "" }
		switch res := r.of(t); {
		case t != t.top(): // Its parent has failed with it.
		case res.panicked:
			stands = append(stands, fmt.Errorf("%s panicked", t))
		case t.name == "" && slices.ContainsFunc(failures, failedTest): // Its tests decide.
		case t.name == "":
			stands = append(stands, fmt.Errorf("%s failed outside its tests", t))
		case res.random:
			stands = append(stands, fmt.Errorf("%s failed; it is random, and its output says how to repeat it", t))
		case listed[t] == "":
			stands = append(stands, fmt.Errorf("%s failed", t))
		default:
			again = append(again, t)
		}
	}

	if len(stands) > 0 {
		for _, t := range again {
			stands = append(stands, fmt.Errorf("%s failed, and was not repeated", t))
		}
		return nil, errors.Join(stands...)
	}
	return again, nil
}
