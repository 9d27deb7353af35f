// Package staging has what all implementations of target.Stage share, so that their backups have one format.
package staging

import (
	"cmp"
	_ "embed"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/roboconf/workbench/runtime/target"
)

// CopyScript is a bash script that copies a folder. Its first lines describe its arguments.
//
//go:embed copy.sh
var CopyScript string

// Mode says whether files may change while CopyScript copies them.
type Mode string

// These are the modes of CopyScript.
const (
	Running  Mode = "running"
	Paused   Mode = "paused"
	Verified Mode = "verified"
)

// ListsDir is the folder of a stage in which CopyScript keeps a subfolder for each part.
const ListsDir = "/stage/lists"

// DiskReserve is the number of bytes that an image, a backup or a restore must leave free for the application.
const DiskReserve = 200 << 20

// partDirLength is part of the format of a backup.
const partDirLength = 63

// PartDir returns the name of the folder of a part, which is the same in every backup.
func PartDir(p target.BackupPart) string {
	return target.Key{App: p.Path, Scope: cmp.Or(p.Name, p.Folder)}.Name(partDirLength)
}

// CopyWhileRunning calls pass, which copies the changes in the mode Running, until little is left for the pause.
func CopyWhileRunning(pass func() error) error {
	const (
		maxPasses = 3
		shortPass = 5 * time.Second
	)

	for range maxPasses {
		start := time.Now()
		if err := pass(); err != nil {
			return err
		}

		if time.Since(start) < shortPass {
			break
		}
	}

	return nil
}

// Command returns the command that runs a script as target.Stage.Run specifies, except for its variables.
func Command(s target.StageScript) []string {
	return append([]string{"bash", "-euo", "pipefail", "-c", s.Text, "bash"}, s.Args...)
}

// IsWithin reports whether a path is a folder, or is below that folder.
func IsWithin(file, folder string) bool { return strings.HasPrefix(file+"/", path.Clean(folder)+"/") }

// Tail is a writer that keeps only the end of the standard error of a script.
type Tail []byte

const maxTailBytes = 4 << 10

func (t *Tail) Write(p []byte) (int, error) {
	all := append(*t, p...)
	*t = all[max(0, len(all)-maxTailBytes):]
	return len(p), nil
}

// Failure returns the error of a script that has ended with an exit code other than 0.
func (t *Tail) Failure(code int) *target.StageError {
	lines := t.distinctLines()
	if lines == nil {
		lines = []string{"exit code " + strconv.Itoa(code)}
	}

	return &target.StageError{Code: code, Lines: lines}
}

// distinctLines returns the non-empty lines, without duplicates.
func (t *Tail) distinctLines() (list []string) {
	for line := range strings.Lines(strings.ToValidUTF8(string(*t), "")) {
		line = strings.Join(strings.Fields(line), " ")
		if line != "" && !slices.Contains(list, line) {
			list = append(list, line)
		}
	}

	if len(*t) == maxTailBytes && len(list) > 1 { // The first line is truncated.
		return list[1:]
	}

	return list
}
