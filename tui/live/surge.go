package live

import (
	"regexp"

	"github.com/roboconf/workbench/runtime/manager"
)

// surgeSuffix matches the suffix that runtime/plan gives to the name of a temporary replica.
var surgeSuffix = regexp.MustCompile(`-surge\d*(/|$)`)

// StatusOrOriginal is like Status, but for a temporary replica that is gone, such as an aborted canary, it returns the
// status of the original instance.
func (v *View) StatusOrOriginal(path string) (manager.Status, bool) {
	if s, exists := v.Status(path); exists {
		return s, true
	}
	return v.Status(surgeSuffix.ReplaceAllString(path, "$1"))
}
