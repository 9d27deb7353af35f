package userconfig

import (
	"os"
	"path/filepath"
	"strings"

	"github.com/roboconf/workbench/samples"
)

// NamedSample returns the sample that an argument such as "stream" or "samples/stream" names. It returns false if there
// is no such sample, or if the argument is an existing path or begins with a dot.
func NamedSample(arg string) (samples.Sample, bool) {
	s, unknown := samples.Find(strings.TrimPrefix(filepath.ToSlash(filepath.Clean(arg)), "samples/"))
	_, err := os.Lstat(arg)
	return s, unknown == nil && os.IsNotExist(err) && !strings.HasPrefix(arg, ".")
}
