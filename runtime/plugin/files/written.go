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

// written is what the last complete version of a recipe has put into the folder files/. It is kept beside the index,
// as lines "MODE NAME", and "pack DIGEST" for the packs. Without it, files are only compared with the disk.
type written struct {
	modes map[string]string // by name
	packs map[string]bool
	time  time.Time
}

func writtenFile(dir string) string { return dir + ".written" }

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

// save stores the record; none for a recipe without such files.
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

// otherMode reports whether a file had another mode. The disk does not tell, because scripts change modes too.
func (w written) otherMode(f message.File) bool {
	return w.modes[f.Name] != "" && w.modes[f.Name] != f.Mode
}

// intact reports, without reading them, whether the files of a pack are as they were written. It only looks,
// so it needs no os.Root, which would open each folder of each name.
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

// GivePrivate gives an account the files in files/ of an instance that only their owner may read or run.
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

// SourceOf returns the folder files/ of the instance that has a path, and when its recipe was written. It returns ""
// for a path of no such folder. data is the folder of the agent.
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
