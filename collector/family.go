package collector

import (
	dto "github.com/prometheus/client_model/go"
)

// family declares a metric's name, help text, type and labels.
type family struct {
	name, help string
	kind       dto.MetricType
	// labels lists the label names. The first is "cluster", except in metrics about the exporter itself.
	labels []string
}

func gauge(name, help string, labels ...string) *family {
	return &family{name: name, help: help, kind: dto.MetricType_GAUGE, labels: labels}
}

func counter(name, help string, labels ...string) *family {
	return &family{name: name, help: help, kind: dto.MetricType_COUNTER, labels: labels}
}

func histogram(name, help string, labels ...string) *family {
	return &family{name: name, help: help, kind: dto.MetricType_HISTOGRAM, labels: labels}
}
