package page

import (
	"cmp"
	"embed"
	"encoding/hex"
	"hash/fnv"
	"mime"
	"net/http"
	"path"
	"sync"

	"github.com/etcd-monitor/etcd-monitor/internal/httpserver"
)

// assets are the files that pages load. Third-party files keep their names, with
// their licences next to them.
//
//go:embed static
var assets embed.FS

// assetURL returns the URL of a static file, relative to the root. The URL includes a hash of the content,
// for cache busting.
func assetURL(name string) string { return "static/" + name + "?v=" + assetHashes()[name] }

// assetHashes returns the content hash of each static file. The hashes are computed on first use, because
// reading the embedded files increases resident memory.
var assetHashes = sync.OnceValue(func() map[string]string {
	all := map[string]string{}
	entries, _ := assets.ReadDir("static") // reading embedded files cannot fail
	for _, e := range entries {
		content, _ := assets.ReadFile("static/" + e.Name())
		sum := fnv.New64a()
		_, _ = sum.Write(content)
		all[e.Name()] = hex.EncodeToString(sum.Sum(nil))
	}
	return all
})

// serveAsset serves a static file. The response is marked immutable if the URL contains the file's current hash.
func serveAsset(w http.ResponseWriter, r *http.Request) error {
	name := r.PathValue("file")
	content, err := assets.ReadFile("static/" + name)
	if err != nil {
		return &httpserver.Error{Status: http.StatusNotFound}
	}
	w.Header().Set("Content-Type", cmp.Or(mime.TypeByExtension(path.Ext(name)), "text/plain; charset=utf-8"))
	w.Header().Set("Cache-Control", "no-cache")
	if r.URL.Query().Get("v") == assetHashes()[name] {
		w.Header().Set("Cache-Control", "public, max-age=31536000, immutable")
	}
	return httpserver.Send(w, r, content)
}
