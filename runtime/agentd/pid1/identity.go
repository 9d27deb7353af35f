package pid1

import (
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/sys/confine"
	"github.com/roboconf/workbench/internal/sys/procmark"
)

// ErrNotFirst means that process 1 is another program, or is already the program of the image.
var ErrNotFirst = i18n.Errorf("another program is process 1 of its container")

// Identity describes what process 1 must become.
type Identity struct {
	UID, GID     uint32
	Groups       []uint32
	Restrictions confine.Restrictions
	// Env holds bytes, because JSON would change a string that is not UTF-8.
	Env [][]byte
	// Program replaces process 1. If it is nil, process 1 only takes on the user and the variables.
	Program *Program
}

// Program is a program that runs as process 1. The container stops when it exits.
type Program struct {
	Path, Dir string
	Args      []string
	// Terminal means that the input becomes the controlling terminal.
	Terminal bool
	Mark     procmark.Mark
}
