// Package ruletest contains only tests. They cover the rule files, Alertmanager routes and templates in the
// rules directory. They run in that directory, so relative paths start there.
package ruletest
