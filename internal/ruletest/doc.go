// Package ruletest has only tests: those of the rule files, routes and templates in the directory rules.
// They run in that directory, so relative paths start there.
package ruletest
