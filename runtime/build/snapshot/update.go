package snapshot

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/roboconf/workbench/internal/gitfiles"
)

// entry describes a file that was copied.
type entry struct {
	Name   string
	Source stat
	// Racy is set if the file was read so soon after a change that a further one may have left Source the same (see
	// racy-git in the documentation of git).
	Racy bool
	// Sum is the hash of the content, or of the target of a link.
	Sum string
	// Copied is the modification time of the copy, in nanoseconds.
	Copied int64
}

// stat contains the metadata that shows whether a file has changed.
type stat struct {
	Mode                    fs.FileMode
	Size, Modified, Changed int64
	Inode                   uint64
}

// racyTime is longer than the coarsest timestamp resolution of any file system, which is the 2 s of FAT.
const racyTime = 2100 * time.Millisecond

func statOf(info fs.FileInfo) stat {
	inode, changed := inodeAndChangeTime(info)
	return stat{info.Mode(), info.Size(), info.ModTime().UnixNano(), changed, inode}
}

// Matches reports whether the files are certainly unchanged since the last Update. They must be sorted by name. It
// reads none of them.
func (s *Snapshot) Matches(files []gitfiles.File) bool {
	return slices.EqualFunc(s.index, files, func(e entry, f gitfiles.File) bool {
		return e.Name == f.Name && !e.Racy && e.Source == statOf(f.Info)
	})
}

// Digest returns a hash of the names, modes and contents of the files from the last Update.
func (s *Snapshot) Digest() string {
	h := sha256.New()
	var line []byte
	for _, e := range s.index {
		line = binary.BigEndian.AppendUint32(append(append(line[:0], e.Name...), 0), uint32(e.Source.Mode))
		line = append(line, e.Sum...)
		h.Write(line)
	}

	return fmt.Sprintf("%x", h.Sum(nil))
}

// Update makes Dir contain exactly the given files of the source. They must be sorted by name.
func (s *Snapshot) Update(ctx context.Context, files []gitfiles.File) error {
	if err := s.prepareFolders(files); err != nil {
		return err
	}

	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)

	index := make([]entry, len(files))
	var next atomic.Int64
	var work sync.WaitGroup
	for range runtime.GOMAXPROCS(0) {
		work.Go(func() {
			buffer := make([]byte, 128<<10)
			for n := int(next.Add(1)) - 1; n < len(files) && ctx.Err() == nil; n = int(next.Add(1)) - 1 {
				var err error
				index[n], err = s.updateFile(files[n], buffer)
				if err != nil {
					fail(err)
				}
			}
		})
	}

	work.Wait()

	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	if slices.Equal(s.index, index) {
		return nil
	}

	s.index = index
	return saveList(s.filePath(indexFile), index)
}

// prepareFolders creates the folders that the files need, and removes everything except those folders and files. As a
// result, no symbolic link can redirect a copy out of Dir.
func (s *Snapshot) prepareFolders(files []gitfiles.File) error {
	isFolder := map[string]bool{".": true}
	for _, f := range files {
		isFolder[f.Name] = false
		for dir := path.Dir(f.Name); !isFolder[dir]; dir = path.Dir(dir) {
			isFolder[dir] = true
		}
	}

	var folders []string
	for name, is := range isFolder {
		if is && name != "." {
			folders = append(folders, name)
		}
	}

	slices.Sort(folders)
	for _, name := range slices.Insert(folders, 0, ".") {
		dir := filepath.Join(s.Dir(), name)
		entries, err := os.ReadDir(dir)
		if errors.Is(err, fs.ErrNotExist) {
			// Chmod makes the mode independent of the umask.
			err = errors.Join(os.Mkdir(dir, 0o755), os.Chmod(dir, 0o755))
		}

		for _, e := range entries {
			if folder, wanted := isFolder[path.Join(name, e.Name())]; !wanted || folder != e.IsDir() {
				err = errors.Join(err, os.RemoveAll(filepath.Join(dir, e.Name())))
			}
		}

		if err != nil {
			return err
		}
	}

	return nil
}

// updateFile copies a file unless its copy is up to date, and returns its index entry.
func (s *Snapshot) updateFile(f gitfiles.File, buffer []byte) (e entry, err error) {
	from := filepath.Join(s.source, f.Name)
	to := filepath.Join(s.Dir(), f.Name)
	e = entry{Name: f.Name, Source: statOf(f.Info)}
	e.Racy = time.Since(time.Unix(0, e.Source.Changed)) < racyTime

	at, known := slices.BinarySearchFunc(s.index, f.Name, func(e entry, name string) int {
		return strings.Compare(e.Name, name)
	})
	copied, statErr := os.Lstat(to)
	if known && statErr == nil && copied.ModTime().UnixNano() == s.index[at].Copied && copied.Size() == e.Source.Size &&
		s.index[at].Source.Mode == e.Source.Mode {
		old := s.index[at]
		if old.Source == e.Source && !old.Racy {
			return old, nil
		}

		e.Sum, err = readAndHash(from, e.Source.Mode, io.Discard, buffer)
		if err != nil || e.Sum == old.Sum {
			e.Copied = old.Copied
			return e, err
		}
	}

	if statErr == nil {
		if err := os.Remove(to); err != nil {
			return e, err
		}
	}

	e.Sum, err = copyAndHash(from, to, e.Source.Mode, buffer)
	if err != nil {
		return e, err
	}

	// The copy keeps the current time, because BuildKit assumes that a file with the same size and time is unchanged.
	if copied, err = os.Lstat(to); err == nil {
		e.Copied = copied.ModTime().UnixNano()
	}

	return e, err
}

// readAndHash writes the content of a file, or the target of a link, to a writer, and returns its hash.
func readAndHash(name string, mode fs.FileMode, to io.Writer, buffer []byte) (string, error) {
	h := sha256.New()
	to = io.MultiWriter(h, to)

	if mode&fs.ModeSymlink != 0 {
		target, err := os.Readlink(name)
		if err == nil {
			_, err = io.WriteString(to, target)
		}
		return string(h.Sum(nil)), err
	}

	f, err := os.Open(name)
	if err != nil {
		return "", err
	}
	defer f.Close()

	// Hide the file's WriteTo method, which would allocate its own buffer.
	_, err = io.CopyBuffer(to, struct{ io.Reader }{f}, buffer)
	return string(h.Sum(nil)), err
}

// copyAndHash copies a file or a link, and returns its hash.
func copyAndHash(from, to string, mode fs.FileMode, buffer []byte) (string, error) {
	if mode&fs.ModeSymlink != 0 {
		var target strings.Builder
		sum, err := readAndHash(from, mode, &target, buffer)
		if err != nil {
			return "", err
		}
		return sum, os.Symlink(target.String(), to)
	}

	f, err := os.OpenFile(to, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return "", err
	}

	sum, err := readAndHash(from, mode, f, buffer)
	return sum, errors.Join(err, f.Chmod(mode.Perm()), f.Close())
}
