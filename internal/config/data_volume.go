package config

import (
	"cmp"
	"errors"
	"fmt"

	"github.com/etcd-monitor/etcd-monitor/internal/base/promql"
)

// checkDataVolume accepts only label matchers, because the rules apply them to several metrics.
func checkDataVolume(v any) error {
	text := v.(string)
	if text == "" {
		return nil
	}

	const expected = `is not a selector like {job="node", mountpoint="/var/lib/etcd"}`
	matchers, err := promql.ParseSelector(text)
	switch {
	case err != nil:
		return fmt.Errorf("%s, without a metric name: %w", expected, cmp.Or(errors.Unwrap(err), err))
	case promql.HasComment(text):
		return errors.New(expected + ": remove the comment")
	case matchers == "":
		return errors.New(expected + ": it would select every file system of every host")
	}
	return nil
}
