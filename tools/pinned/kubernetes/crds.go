//go:build tools

// Never compiled: it keeps the types of the Prometheus operator in go.mod, from
// which tools/build.sh generates the CustomResourceDefinitions.

package main

import (
	_ "github.com/prometheus-operator/prometheus-operator/pkg/apis/monitoring/v1"
	_ "github.com/prometheus-operator/prometheus-operator/pkg/apis/monitoring/v1alpha1"
)
