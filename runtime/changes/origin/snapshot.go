package origin

import (
	"bytes"
	"compress/gzip"
	"context"
	"crypto/sha1"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/gitfiles"
	"github.com/roboconf/workbench/internal/sys/atomicfile"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/changes"
)

const (
	snapshotFormat   = 1
	maxSnapshotBytes = 8 << 20 // the total size of the contents in one snapshot
	maxSnapshots     = 30      // per deployment; well above the number of its releases
)

// snapshot contains the files of a project that differ from its commit, or all files if it has no commit.
type snapshot struct {
	Format int              `json:"format"`
	Files  map[string]entry `json:"files"`
}

// entry is a file in a snapshot. The zero value stands for a deleted file.
type entry struct {
	ID         string `json:"id,omitempty"`
	Size       int64  `json:"size,omitempty"`
	Executable bool   `json:"executable,omitempty"`
	Content    []byte `json:"content,omitempty"` // missing for a private or large file
}

// isSettingsFile reports whether a file defines a target or an environment. The manager compares the relevant ones
// itself.
func isSettingsFile(name string) bool {
	return strings.Contains("/"+name, "/"+changes.SettingsFolder+"/")
}

// takeSnapshot reads the named files below dir, except settings files. It leaves out the content of private files, and
// of files that would exceed maxSnapshotBytes.
func takeSnapshot(dir string, names []string) snapshot {
	s := snapshot{snapshotFormat, map[string]entry{}}
	room := maxSnapshotBytes
	for _, name := range slices.DeleteFunc(names, isSettingsFile) {
		e := readEntry(filepath.Join(dir, name))
		if changes.IsPrivate(name) || len(e.Content) > room || changes.HasPrivateKey(string(e.Content)) {
			e.Content = nil
		}
		room -= len(e.Content)
		s.Files[strings.TrimSuffix(name, "/")] = e
	}

	return s
}

// readEntry reads a file into an entry. A file that is too large or cannot be read is identified by its size and time.
func readEntry(file string) entry {
	info, err := os.Lstat(file)
	if err != nil {
		return entry{}
	}

	e := entry{ID: fmt.Sprint(info.Size(), info.ModTime().UnixNano()), Size: info.Size()}
	var content []byte
	switch {
	case info.Mode()&fs.ModeSymlink != 0:
		var target string
		target, err = os.Readlink(file)
		content = []byte(target)
	case info.Mode().IsRegular() && e.Size <= changes.MaxFile:
		e.Executable = info.Mode()&0o100 != 0
		content, err = os.ReadFile(file)
	default:
		return e
	}

	// Use the ID that git would give the file, so that committing the same content is not a change
	// (git-hash-object(1)).
	if err == nil {
		e.ID = fmt.Sprintf("%x", sha1.Sum(fmt.Appendf(nil, "blob %d\x00%s", len(content), content)))
		e.Content = content
		e.Size = int64(len(content))
	}

	return e
}

func (s snapshot) id() string {
	sum := sha256.New()
	for _, name := range slices.Sorted(maps.Keys(s.Files)) {
		fmt.Fprintf(sum, "%q %q %t\n", name, s.Files[name].ID, s.Files[name].Executable)
	}
	return fmt.Sprintf("%x", sum.Sum(nil))
}

// store writes the snapshot to a folder, and removes the oldest snapshots beyond maxSnapshots.
func (s snapshot) store(dir string) error {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}

	err := atomicfile.WriteFunc(filepath.Join(dir, s.id()), 0o600, func(w io.Writer) error {
		z, _ := gzip.NewWriterLevel(w, gzip.BestSpeed) // The level is valid.
		return errors.Join(json.NewEncoder(z).Encode(s), z.Close())
	})

	// If this fails, the next call removes the old snapshots.
	entries, _ := os.ReadDir(dir)
	written := map[string]time.Time{}
	for _, e := range entries {
		if info, err := e.Info(); err == nil {
			written[e.Name()] = info.ModTime()
		}
	}

	names := slices.SortedFunc(maps.Keys(written), func(a, b string) int { return written[b].Compare(written[a]) })
	for _, name := range names[min(len(names), maxSnapshots):] {
		err = errors.Join(err, os.Remove(filepath.Join(dir, name)))
	}

	return err
}

// loadSnapshot reads a stored snapshot. It returns false if the snapshot is missing, damaged or has a newer format.
func loadSnapshot(dir, id string) (s snapshot, ok bool) {
	// A read error shows up below as a missing gzip header.
	data, _ := os.ReadFile(filepath.Join(dir, id))
	z, err := gzip.NewReader(bytes.NewReader(data))
	if err == nil {
		err = json.NewDecoder(z).Decode(&s)
	}

	return s, err == nil && s.Format == snapshotFormat
}

// filesAtOrigin returns the files that the project had at an origin. It returns false if this host does not have all of
// them.
func (p *Project) filesAtOrigin(ctx context.Context, o api.Origin) (changes.Tree, bool) {
	// Validate the origin, because it comes from a server.
	o = api.ParseOrigin(o.Encode())
	s := snapshot{}
	ok := o.Commit != "" && !o.Modified
	if last := p.plannedState.Load(); last != nil && o.Snapshot != "" && last.origin.Snapshot == o.Snapshot {
		s = last.snapshot
		ok = true
	} else if o.Snapshot != "" {
		s, ok = loadSnapshot(p.Store, o.Snapshot)
	}

	files := changes.Tree{}
	if ok && o.Commit != "" {
		objects, err := gitfiles.Objects(ctx, p.Dir, o.Commit)
		ok = err == nil && len(objects) > 0
		for name, object := range objects {
			read := func() ([]byte, error) { return object.Read(ctx, p.Dir) }
			files[name] = changes.File{ID: object.ID, Size: object.Size, Executable: object.Executable, Read: read}
		}
	}

	for name, e := range s.Files {
		f := changes.File{ID: e.ID, Size: e.Size, Executable: e.Executable}
		if int64(len(e.Content)) == e.Size {
			f.Read = func() ([]byte, error) { return e.Content, nil }
		}
		files[name] = f
	}

	maps.DeleteFunc(files, func(name string, f changes.File) bool { return f.ID == "" || isSettingsFile(name) })
	return files, ok
}
