package process

import "os"

// Direct is a program that starts without a shell, as a container engine starts that of an image.
type Direct struct {
	Path     string   // of the program
	Args     []string // with the name of the program
	Env      []string
	Dir      string
	UID, GID uint32
	Groups   []uint32
	// Input is nil for an empty one. If it is a terminal, it becomes the controlling one.
	Input, Output *os.File
	Terminal      bool
}
