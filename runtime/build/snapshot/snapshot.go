// Package snapshot keeps a copy of the files of a project for builders, with the IDs of the images built from it.
//
// A builder accepts a folder with ignore patterns, but not a list of files. The copy contains exactly the listed files,
// whatever their names are. Unchanged files keep their modification times, so BuildKit sends only the changed files.
package snapshot

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/gob"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/internal/sys/atomicfile"
	"github.com/roboconf/workbench/internal/sys/filelock"
)

// These are the bookkeeping files of a snapshot. A new format needs a new file name. A file that cannot be read counts
// as empty.
const (
	lockFile   = "lock"
	sourceFile = "source"
	indexFile  = "index.1"
	imagesFile = "images.1"
)

const (
	keptImages        = 25
	maxUnusedAge      = 30 * 24 * time.Hour // how long a snapshot is kept after its last use
	lockRetryInterval = 100 * time.Millisecond
)

// Snapshot is the copy of a folder. Only one caller at a time can have it open.
type Snapshot struct {
	source, dir string
	lock        *filelock.File
	index       []entry // sorted by name
}

// Open locks and returns the snapshot of the folder source, which is kept below root. If another build has it open,
// Open calls waiting once, and blocks until the lock is free.
func Open(ctx context.Context, root, source string, waiting func()) (*Snapshot, error) {
	sum := sha256.Sum256([]byte(source))
	s := &Snapshot{source: source, dir: filepath.Join(root, fmt.Sprintf("%x", sum[:12]))}
	for tries := 0; ; tries++ {
		err := os.MkdirAll(s.dir, 0o700)
		if err == nil {
			s.lock, err = filelock.Open(s.filePath(lockFile))
		}

		if err == nil {
			break
		} else if !errors.Is(err, filelock.ErrLocked) && !errors.Is(err, filelock.ErrRemoved) {
			return nil, err
		}

		if tries == 0 {
			waiting()
		}

		if err := retry.Sleep(ctx, lockRetryInterval); err != nil {
			return nil, err
		}
	}

	if err := os.WriteFile(s.filePath(sourceFile), []byte(source), 0o600); err != nil {
		return nil, errors.Join(err, s.Close())
	}

	s.index = loadList[entry](s.filePath(indexFile))
	return s, nil
}

// Close lets other builds open the snapshot.
func (s *Snapshot) Close() error { return s.lock.Close() }

func (s *Snapshot) filePath(name string) string { return filepath.Join(s.dir, name) }

// Dir returns the folder with the copied files. Its base name differs between snapshots, because BuildKit caches the
// files of a context under that name (sharedKey in build/opt.go of buildx).
func (s *Snapshot) Dir() string { return s.filePath("files-" + filepath.Base(s.dir)) }

// loadList decodes a list from a gob file. It returns nil if the file is missing or damaged.
func loadList[T any](file string) (list []T) {
	data, _ := os.ReadFile(file) // An error leads to an empty list.
	if gob.NewDecoder(bytes.NewReader(data)).Decode(&list) != nil {
		return nil
	}
	return list
}

func saveList[T any](file string, list []T) error {
	var data bytes.Buffer
	if err := gob.NewEncoder(&data).Encode(list); err != nil {
		return err
	}
	return atomicfile.Write(file, data.Bytes(), 0o600)
}

// built records which image a build with a fingerprint has produced.
type built struct{ Fingerprint, Image string }

// Image returns the image ID that Remember has stored for a fingerprint, or "" if there is none.
func (s *Snapshot) Image(fingerprint string) string {
	for _, b := range loadList[built](s.filePath(imagesFile)) {
		if b.Fingerprint == fingerprint {
			return b.Image
		}
	}
	return ""
}

// Remember stores the ID of an image under the fingerprint of everything that its build read. It keeps the last
// keptImages entries.
func (s *Snapshot) Remember(fingerprint, image string) error {
	list := loadList[built](s.filePath(imagesFile))
	list = slices.DeleteFunc(list, func(b built) bool { return b.Fingerprint == fingerprint })
	return saveList(s.filePath(imagesFile),
		append(list[max(0, len(list)+1-keptImages):], built{fingerprint, image}))
}

// RemoveUnused removes the snapshots below root whose source is gone, or that were not opened for a month.
func RemoveUnused(root string) error {
	entries, err := os.ReadDir(root)
	for _, e := range entries {
		dir := filepath.Join(root, e.Name())
		used, markerErr := os.Stat(filepath.Join(dir, sourceFile))
		// If this file cannot be read, the source counts as gone.
		source, _ := os.ReadFile(filepath.Join(dir, sourceFile))
		if _, sourceErr := os.Stat(string(source)); markerErr != nil ||
			(sourceErr == nil && time.Since(used.ModTime()) < maxUnusedAge) {
			continue
		}

		if lock, lockErr := filelock.Open(filepath.Join(dir, lockFile)); lockErr == nil {
			// Renaming frees the name immediately, so that a build that starts now gets a new folder.
			old := fmt.Sprintf("%s-%d", dir, time.Now().UnixNano())
			err = errors.Join(err, os.Rename(dir, old), lock.Close(), os.RemoveAll(old))
		}
	}

	return err
}
