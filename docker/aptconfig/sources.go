package aptconfig

import (
	"maps"
	"path"
	"slices"
)

// Sources returns all texts that may name mirrors and proxies: the proxy variables, the download options, and the
// content of each file except keys.
func (w *Config) Sources() []string {
	texts := append(slices.Clone(w.Env), w.own)
	for _, name := range slices.Sorted(maps.Keys(w.files)) {
		if ext := path.Ext(name); ext != ".gpg" && ext != ".asc" {
			texts = append(texts, w.files[name])
		}
	}
	return texts
}
