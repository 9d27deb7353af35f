package process

import (
	"os"

	"github.com/roboconf/workbench/internal/sys/confine"
)

// Direct is a program that is started without a shell, in the way a container engine starts the program of an image.
type Direct struct {
	Path     string   // the path of the program
	Args     []string // the arguments, beginning with the name of the program
	Env      []string
	Dir      string
	UID, GID uint32
	Groups   []uint32
	// Restrictions apply to the program and to all processes that it starts.
	Restrictions confine.Restrictions
	// Input may be nil for an empty input. If it is a terminal, it becomes the controlling terminal.
	Input, Output *os.File
	Terminal      bool
}
