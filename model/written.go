package model

import (
	"path"
	"slices"
	"strings"
	"time"
)

// SurgeOf is the key of the data of a temporary copy on the machine of its original. The value is the path of that.
const SurgeOf = "surge-of"

var (
	derivedFolders = strings.Fields("__pycache__ node_modules tmp temp cache log logs dist build target staticfiles framework bootstrap")
	derivedEndings = strings.Fields(".pyc .mo .log .pid .sock .lock")
)

// IsDerived reports whether a path below the folder of a program is among what programs write again by themselves:
// caches, compiled files, logs and hidden files.
func IsDerived(name string) bool {
	return slices.Contains(derivedEndings, path.Ext(name)) ||
		slices.ContainsFunc(strings.Split(name, "/"), func(part string) bool {
			return strings.HasPrefix(part, ".") || slices.Contains(derivedFolders, part)
		})
}

// OldName returns the name under which a written file is kept when another one has its name.
func OldName(name string, changed time.Time) string {
	return name + changed.UTC().Format(".20060102-150405.old")
}
