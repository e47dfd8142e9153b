package routing

import (
	"fmt"
	"io/fs"

	"github.com/etcd-monitor/etcd-monitor/internal/base/promql"
)

// Templates returns the bundled Alertmanager templates, keyed by file name.
func Templates(files fs.FS) (map[string][]byte, error) {
	entries, err := fs.ReadDir(files, "templates")
	if err != nil {
		return nil, err
	}
	all := map[string][]byte{}
	for _, e := range entries {
		all[e.Name()], err = fs.ReadFile(files, "templates/"+e.Name())
		if err != nil {
			return nil, err
		}
	}
	return all, nil
}

// RenderTemplates is like Templates, but adapts the templates to the site's labels.
func RenderTemplates(files fs.FS, site promql.Site) (map[string][]byte, error) {
	all, err := Templates(files)
	if err != nil {
		return nil, err
	}
	for name, text := range all {
		form, err := promql.TemplateForm(string(text))
		if err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
		all[name] = []byte(site.Fill(form))
	}
	return all, nil
}
