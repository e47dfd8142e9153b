package routing

import (
	"cmp"
	"fmt"
	"io/fs"
	"path"

	"github.com/etcd-monitor/etcd-monitor/internal/base/promql"
)

// Templates returns the bundled Alertmanager templates with a site's labels, keyed by file name.
func Templates(files fs.FS, site promql.Site) (map[string][]byte, error) {
	names, err := fs.Glob(files, "templates/*.tmpl")

	all := map[string][]byte{}
	for _, name := range names {
		text, readErr := fs.ReadFile(files, name)
		form, parseErr := promql.TemplateForm(string(text))
		if err := cmp.Or(readErr, parseErr); err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
		all[path.Base(name)] = []byte(site.Fill(form))
	}
	return all, err
}
