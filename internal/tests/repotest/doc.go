// Package repotest tests the repository as a whole: which package may import which, the links in the
// documents, the packaging, and the CRDs. It contains only tests.
package repotest
