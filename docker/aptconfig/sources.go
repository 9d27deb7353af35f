package aptconfig

import (
	"maps"
	"path"
	"slices"
)

// Sources returns all texts that may name mirrors and proxies: the proxy variables, the download options, and the
// content of each file except keys.
func (c *Config) Sources() []string {
	texts := append(slices.Clone(c.Env), c.hostOptions)
	for _, name := range slices.Sorted(maps.Keys(c.files)) {
		if ext := path.Ext(name); ext != ".gpg" && ext != ".asc" {
			texts = append(texts, c.files[name])
		}
	}
	return texts
}
