// Package atomicfile replaces the content of a file atomically.
//
// After a crash or a power failure, the file has either its old or its new content. A temporary file in the same folder
// gets the new content, is synced, then renamed. A crash can leave temporary files; their names begin with Prefix.
package atomicfile

import (
	"errors"
	"io"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"runtime"
	"strconv"
	"syscall"
)

// Prefix is the prefix of the names of temporary files. It hides them, so that programs that read a whole folder skip
// them.
const Prefix = ".new-"

// Write writes data to a file atomically. Unlike os.WriteFile, it does not keep the permissions of an existing file,
// and it replaces a symbolic link instead of following it.
func Write(path string, data []byte, mode fs.FileMode) error {
	f, err := Create(filepath.Dir(path), mode)
	if err != nil {
		return err
	}
	defer f.Discard()

	if _, err := f.Write(data); err != nil {
		return err
	}

	return f.Commit(path)
}

// WriteFunc atomically replaces a file with the output of write. The file gets exactly the given mode, whatever the
// umask is.
func WriteFunc(path string, mode fs.FileMode, write func(io.Writer) error) error {
	f, err := Create(filepath.Dir(path), 0o600)
	if err != nil {
		return err
	}
	defer f.Discard()

	if err := errors.Join(write(f), f.Chmod(mode)); err != nil {
		return err
	}

	return f.Commit(path)
}

// File is a temporary file. The caller must always call Discard at the end.
type File struct {
	*os.File
	// NoSync skips syncing. The file then survives a crash of the process, but not a power failure.
	NoSync bool
}

// Create creates a temporary file in the folder of the file that it will replace.
func Create(dir string, mode fs.FileMode) (*File, error) {
	name := filepath.Join(dir, Prefix+strconv.FormatUint(rand.Uint64(), 36))
	f, err := os.OpenFile(name, os.O_RDWR|os.O_CREATE|os.O_EXCL, mode)
	if err != nil {
		return nil, err
	}

	return &File{File: f}, nil
}

// Commit closes the file and renames it to path.
func (f *File) Commit(path string) error {
	var err error
	if !f.NoSync {
		err = f.Sync()
	}

	if err = errors.Join(err, f.Close()); err == nil {
		err = os.Rename(f.Name(), path)
	}

	if err != nil || f.NoSync {
		return err
	}

	return SyncFolder(filepath.Dir(path))
}

// Discard deletes the file unless Commit has renamed it.
func (f *File) Discard() {
	_ = f.Close() // Commit may have closed it
	_ = os.Remove(f.Name())
}

// SyncFolder makes new names of files in a folder durable. It does nothing if the system cannot do that, or if the user
// may not read the folder.
func SyncFolder(dir string) error {
	if runtime.GOOS == "windows" {
		return nil
	}

	d, err := os.Open(dir)
	if errors.Is(err, fs.ErrPermission) {
		return nil
	}
	if err != nil {
		return err
	}

	if err = d.Sync(); errors.Is(err, syscall.EINVAL) || errors.Is(err, errors.ErrUnsupported) {
		err = nil
	}

	return errors.Join(err, d.Close())
}
