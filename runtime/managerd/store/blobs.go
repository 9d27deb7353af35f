package store

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/sys/atomicfile"
)

// ErrNoBlob means that the store has no file with the given digest.
var ErrNoBlob = i18n.Errorf("there is no such file")

const blobFolder = "blobs"

// blobPath returns the path of a file in the store, or an error if the digest is invalid.
func (s *Store) blobPath(digest string) (string, error) {
	if len(digest) != sha256.Size*2 || strings.Trim(digest, "0123456789abcdef") != "" {
		return "", i18n.Errorf("find the file %q: not a SHA-256 digest", digest)
	}
	return filepath.Join(s.dir, blobFolder, digest[:2], digest), nil
}

// HasBlob reports whether the store has the file with a digest.
func (s *Store) HasBlob(digest string) bool {
	path, err := s.blobPath(digest)
	if err == nil {
		_, err = os.Stat(path)
	}
	return err == nil
}

// PutBlob stores the content of a recipe file under its digest (MS-65). An existing file is not written again.
func (s *Store) PutBlob(content io.Reader) (digest string, size int64, err error) {
	dir := filepath.Join(s.dir, blobFolder)
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return "", 0, i18n.Errorf("store a file: %w", err)
	}

	temp, err := atomicfile.Create(dir, 0o600)
	if err != nil {
		return "", 0, i18n.Errorf("store a file: %w", err)
	}
	defer temp.Discard()

	h := sha256.New()
	if size, err = io.Copy(io.MultiWriter(temp, h), content); err != nil {
		return "", 0, i18n.Errorf("store a file: %w", err)
	}

	digest = hex.EncodeToString(h.Sum(nil))
	path, err := s.blobPath(digest)
	if err != nil {
		return "", 0, err
	}
	if s.HasBlob(digest) {
		return digest, size, nil
	}

	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return "", 0, i18n.Errorf("store a file: %w", err)
	}

	if err := temp.Commit(path); err != nil {
		return "", 0, i18n.Errorf("store a file: %w", err)
	}

	return digest, size, nil
}

// Blob reads up to n bytes of a file, starting at offset. total is the size of the file. The error wraps ErrNoBlob if
// the file does not exist.
func (s *Store) Blob(digest string, offset int64, n int) (piece []byte, total int64, err error) {
	path, err := s.blobPath(digest)
	if err != nil {
		return nil, 0, err
	}

	f, err := os.Open(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, 0, i18n.Errorf("read the file %s: %w", digest, ErrNoBlob)
	}
	if err != nil {
		return nil, 0, i18n.Errorf("read the file %s: %w", digest, err)
	}
	defer f.Close()

	info, err := f.Stat()
	if err != nil {
		return nil, 0, i18n.Errorf("read the file %s: %w", digest, err)
	}

	piece = make([]byte, max(0, min(int64(n), info.Size()-offset)))
	if _, err := f.ReadAt(piece, offset); err != nil && !errors.Is(err, io.EOF) {
		return nil, 0, i18n.Errorf("read the file %s: %w", digest, err)
	}

	return piece, info.Size(), nil
}

// Sweep deletes the files whose digests are not in wanted; see manager.Wanted. New files must have been passed to the
// manager before Sweep is called, because they would otherwise be deleted.
func (s *Store) Sweep(wanted map[string]bool) (removed int, err error) {
	root := filepath.Join(s.dir, blobFolder)
	err = filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}

		// Files directly in the root folder are still being written.
		if err != nil || d.IsDir() || wanted[d.Name()] || filepath.Dir(path) == root {
			return err
		}

		if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}

		removed++
		return nil
	})
	if err != nil {
		return removed, i18n.Errorf("delete unused files of recipes: %w", err)
	}

	return removed, nil
}
