package recipe

import (
	"io/fs"
	"strings"
)

// The limits of the files of one component (MS-65).
const (
	MaxFiles      = 5_000
	MaxBytes      = 64 << 20
	MaxNameLength = 512
)

// The limits of a whole application: its files and folders, and their size.
const (
	MaxApplicationEntries = 10_000
	MaxApplicationBytes   = 1 << 30
)

// ValidName reports whether a file name may be sent to agents (MS-65).
func ValidName(name string) bool {
	odd := func(r rune) bool { return r < ' ' || r == 0x7f || r == '\\' || r == '\uFFFD' }
	return fs.ValidPath(name) && name != "." && len(name) <= MaxNameLength && !strings.ContainsFunc(name, odd) &&
		!(len(name) > 1 && name[1] == ':')
}
