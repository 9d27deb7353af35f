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
type manifest struct {
	modes   map[string]string // by file name
	packs   map[string]bool
	savedAt time.Time
}

func manifestPath(dir string) string { return dir + ".written" }

// readManifest returns the manifest of the directory of an instance. It is empty if it cannot be read.
func readManifest(dir string) manifest {
	m := manifest{modes: map[string]string{}, packs: map[string]bool{}}

	info, err := os.Stat(manifestPath(dir))
	if err != nil {
		return m
	}

	text, _ := os.ReadFile(manifestPath(dir))
	m.savedAt = info.ModTime()
	for line := range strings.Lines(string(text)) {
		if mode, name, _ := strings.Cut(strings.TrimSuffix(line, "\n"), " "); mode == message.ModePack {
			m.packs[name] = true
		} else {
			m.modes[name] = mode
		}
	}

	return m
}

// save stores the manifest, unless the recipe has nothing in files/.
func (m manifest) save(dir string) error {
	if len(m.modes) == 0 {
		return nil
	}

	var text []byte
	for digest := range m.packs { // the order does not matter
		text = fmt.Appendf(text, "%s %s\n", message.ModePack, digest)
	}

	for name, mode := range m.modes {
		text = fmt.Appendf(text, "%s %s\n", mode, name)
	}

	if err := os.WriteFile(manifestPath(dir)+".new", text, 0o600); err != nil {
		return err
	}

	return os.Rename(manifestPath(dir)+".new", manifestPath(dir))
}

// hasModeChanged reports whether the manifest has another mode for a file. The disk cannot answer that, because scripts
// change modes too.
func (m manifest) hasModeChanged(f message.File) bool {
	return m.modes[f.Name] != "" && m.modes[f.Name] != f.Mode
}

// isPackIntact reports whether the members of a pack are still as they were written, judging by their sizes and
// modification times. It only reads metadata, so it needs no os.Root, which would open each folder of each name.
func (m manifest) isPackIntact(dir, pack string, members []message.File) bool {
	if !m.packs[pack] {
		return false
	}

	for _, f := range members {
		info, err := os.Lstat(filepath.Join(dir, f.Name))
		if err != nil || info.Size() != f.Size || info.ModTime().After(m.savedAt) {
			return false
		}
	}

	return true
}

// GivePrivate changes the owner of the files in an instance's files/ that only their owner may read or run.
func GivePrivate(dir string, uid, gid int) error {
	modes := readManifest(dir).modes
	if len(modes) == 0 {
		return nil
	}

	root, err := openRootNoFollow(dir)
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
	if info, err := os.Stat(manifestPath(dir)); err == nil {
		written = info.ModTime()
	}

	return filepath.Join(dir, publicFolder), written
}
