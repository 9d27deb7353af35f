package model

import (
	"path"
	"slices"
	"strings"
	"time"
)

// SurgeOf is the data key of a temporary replica that runs on the machine of its original. The value is the path of the
// original.
const SurgeOf = "surge-of"

var (
	derivedFolders = strings.Fields("__pycache__ node_modules tmp temp cache log logs dist build target staticfiles framework bootstrap")
	derivedEndings = strings.Fields(".pyc .mo .log .pid .sock .lock")
)

// IsDerived reports whether a path below the folder of a program is something that programs regenerate automatically: a
// cache, a compiled file, a log or a hidden file.
func IsDerived(name string) bool {
	return slices.Contains(derivedEndings, path.Ext(name)) ||
		slices.ContainsFunc(strings.Split(name, "/"), func(part string) bool {
			return strings.HasPrefix(part, ".") || slices.Contains(derivedFolders, part)
		})
}

// OldName returns the name under which a file that a program has written is kept when another file takes its name.
// changed is the time that goes into the name.
func OldName(name string, changed time.Time) string {
	return name + changed.UTC().Format(".20060102-150405.old")
}
