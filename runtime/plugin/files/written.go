package files

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/roboconf/workbench/runtime/message"
)

// manifest records what the last complete version of a recipe has put into the folder files/. It is stored beside the
// index, as lines "MODE NAME" for files and "pack DIGEST" for packs. Without a manifest, files are only compared with
// the disk.
type written struct {
	modes map[string]string // by file name
	packs map[string]bool
	time  time.Time
}

func writtenFile(dir string) string { return dir + ".written" }

// readManifest returns the manifest of the directory of an instance. It is empty if it cannot be read.
func readWritten(dir string) written {
	w := written{modes: map[string]string{}, packs: map[string]bool{}}

	info, err := os.Stat(writtenFile(dir))
	if err != nil {
		return w
	}

	text, _ := os.ReadFile(writtenFile(dir))
	w.time = info.ModTime()
	for line := range strings.Lines(string(text)) {
		if mode, name, _ := strings.Cut(strings.TrimSuffix(line, "\n"), " "); mode == message.ModePack {
			w.packs[name] = true
		} else {
			w.modes[name] = mode
		}
	}

	return w
}

// save stores the manifest, unless the recipe has nothing in files/.
func (w written) save(dir string) error {
	if len(w.modes) == 0 {
		return nil
	}

	var text []byte
	for digest := range w.packs { // the order does not matter
		text = fmt.Appendf(text, "%s %s\n", message.ModePack, digest)
	}

	for name, mode := range w.modes {
		text = fmt.Appendf(text, "%s %s\n", mode, name)
	}

	if err := os.WriteFile(writtenFile(dir)+".new", text, 0o600); err != nil {
		return err
	}

	return os.Rename(writtenFile(dir)+".new", writtenFile(dir))
}

// hasModeChanged reports whether the manifest has another mode for a file. The disk cannot answer that, because scripts
// change modes too.
func (w written) otherMode(f message.File) bool {
	return w.modes[f.Name] != "" && w.modes[f.Name] != f.Mode
}

// isPackIntact reports whether the members of a pack are still as they were written, judging by their sizes and
// modification times. It only reads metadata, so it needs no os.Root, which would open each folder of each name.
func (w written) intact(dir, pack string, members []message.File) bool {
	if !w.packs[pack] {
		return false
	}

	for _, f := range members {
		info, err := os.Lstat(filepath.Join(dir, f.Name))
		if err != nil || info.Size() != f.Size || info.ModTime().After(w.time) {
			return false
		}
	}

	return true
}

// GivePrivate changes the owner of the files in an instance's files/ that only their owner may read or run.
func GivePrivate(dir string, uid, gid int) error {
	modes := readWritten(dir).modes
	if len(modes) == 0 {
		return nil
	}

	root, err := openOwn(dir)
	if err != nil {
		return err
	}
	defer root.Close()

	for name, mode := range modes { // the order does not matter
		if p, ok := message.Permissions(mode); ok && p>>6&0o5 != p&0o5 {
			if err := root.Lchown(name, uid, gid); err != nil && !errors.Is(err, fs.ErrNotExist) {
				return err
			}
		}
	}

	return nil
}

// SourceOf returns the folder files/ that contains the path name, and the time at which the recipe of that instance was
// written. It returns "" if the path is not in such a folder. data is the folder of the agent.
func SourceOf(data, name string) (folder string, written time.Time) {
	rest, below := strings.CutPrefix(name, data+"/instances/")
	parts := strings.SplitN(rest+"/", "/", 3) // see Dir
	if !below || len(parts) < 3 || !strings.HasPrefix(parts[2], publicFolder) {
		return "", written
	}

	dir := filepath.Join(data, "instances", parts[0], parts[1])
	if info, err := os.Stat(writtenFile(dir)); err == nil {
		written = info.ModTime()
	}

	return filepath.Join(dir, publicFolder), written
}
