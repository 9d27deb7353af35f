package files

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"sort"
	"sync"
	"time"

	"github.com/roboconf/workbench/runtime/message"
)

// After Put has returned one of these errors, the caller must request the file again.
var (
	// ErrDigest means that a file does not have the expected digest. Its content was deleted.
	ErrDigest = errors.New("the content does not have the expected digest")
	// ErrGap means that an earlier piece is missing. The pieces before the gap are kept.
	ErrGap = errors.New("a piece of the file is missing")
)

// ErrMissing means that the store does not contain a file.
var ErrMissing = errors.New("the content is missing")

// Blobs is a store of file contents on disk, identified by SHA-256 digest (MS-65). Its methods can be called from
// several goroutines.
//
// A content gets its final name only when it is complete and verified. Incomplete ones have a temporary name, so that
// an interrupted transfer can continue, also after a restart. When the store exceeds its limit, the contents that
// were not used for the longest time are deleted.
type Blobs struct {
	dir string
	// baseLimit is the size limit in bytes before large requests have raised it.
	baseLimit int64

	mu    sync.Mutex
	limit int64
	size  int64 // the total size of the files in the store
	now   func() time.Time
}

// Limit is the default size limit of a store in bytes. The limit of a store grows by the size of the largest request
// that counts as message.Large.
const Limit = 4 * message.MaxFileSize

// OpenBlobs opens the store in a folder, and creates the folder if necessary. limit is the size limit in bytes, and
// defaults to Limit when it is zero.
func OpenBlobs(dir string, limit int64) (*Blobs, error) {
	if limit <= 0 {
		limit = Limit
	}

	b := &Blobs{dir: dir, baseLimit: limit, limit: limit, now: time.Now}

	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, fmt.Errorf("create the blob store: %w", err)
	}

	all, err := b.listFiles()
	if err != nil {
		return nil, err
	}

	for _, f := range all {
		b.size += f.size
	}

	return b, nil
}

func (b *Blobs) completePath(digest string) string { return filepath.Join(b.dir, digest) }
func (b *Blobs) partialPath(digest string) string  { return filepath.Join(b.dir, digest+".part") }

// Has reports whether the store contains a complete content.
func (b *Blobs) Has(digest string) bool {
	if !isDigest(digest) {
		return false
	}
	_, err := os.Lstat(b.completePath(digest))
	return err == nil
}

// Missing returns the digests of the files whose content is neither inlined nor in the store. Each digest occurs once,
// in the order of the list. Missing also marks the existing contents as used, so that they are not deleted before the
// files are written.
func (b *Blobs) Missing(list []message.File) (digests []string) {
	seen := make(map[string]bool, len(list))
	total := int64(0)
	for _, f := range list {
		again := seen[f.SHA256]
		seen[f.SHA256] = again || f.Data == nil
		total += f.Size

		switch {
		case f.Data != nil || f.Size == 0 || again:
		case b.Has(f.SHA256):
			_ = os.Chtimes(b.completePath(f.SHA256), time.Time{}, b.now()) // errors only affect the order of deletion
		default:
			digests = append(digests, f.SHA256)
		}
	}

	if message.Large(list) {
		b.mu.Lock()
		defer b.mu.Unlock()
		b.limit = max(b.limit, b.baseLimit+total)
	}

	return digests
}

// Put adds a piece of a content, and reports whether the content is now complete. Bytes that the store already has are
// skipped, so a transfer can start again from the beginning. The error is ErrGap, ErrDigest, ErrRefused for an invalid
// piece, or an error of the disk.
func (b *Blobs) Put(c *message.BlobChunk) (complete bool, err error) {
	b.mu.Lock()
	defer b.mu.Unlock()

	size := int64(len(c.Data))
	switch {
	case !isDigest(c.SHA256):
		return false, refusalf("%.80q is not a SHA-256 digest", c.SHA256)
	case c.Total < 0 || c.Total > b.limit:
		return false, refusalf("a content of %d bytes exceeds the limit of the store, %d bytes", c.Total, b.limit)
	case c.Offset < 0 || size > message.MaxChunk || c.Offset > c.Total-size:
		return false, refusalf("a piece of %d bytes at %d of %d", size, c.Offset, c.Total)
	case size == 0 && c.Total > 0:
		return false, refusalf("an empty piece")
	}

	if b.Has(c.SHA256) {
		return true, nil
	}

	if err := b.appendChunk(c); err != nil {
		return false, fmt.Errorf("store a piece of %s: %w", c.SHA256, err)
	}

	complete, err = b.finalize(c)
	if complete {
		return true, b.evictOldest(c.SHA256)
	}

	return false, errors.Join(err, b.evictOldest(filepath.Base(b.partialPath(c.SHA256))))
}

// appendChunk appends the new bytes of a piece to the incomplete content on disk.
func (b *Blobs) appendChunk(c *message.BlobChunk) (err error) {
	f, err := os.OpenFile(b.partialPath(c.SHA256), os.O_WRONLY|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, f.Close()) }()

	have, err := f.Seek(0, io.SeekEnd)
	if err != nil {
		return err
	}

	if have > c.Total { // the earlier bytes do not belong to this content
		if err := f.Truncate(0); err != nil {
			return err
		}
		b.size -= have
		have = 0
	}

	if c.Offset > have {
		return fmt.Errorf("%w: it begins at %d, but only the first %d bytes are stored", ErrGap, c.Offset, have)
	}
	if c.Offset+int64(len(c.Data)) <= have {
		return nil
	}

	n, err := f.WriteAt(c.Data[have-c.Offset:], have)
	b.size += int64(n)
	return err
}

// finalize verifies a complete content and gives it its final name.
func (b *Blobs) finalize(c *message.BlobChunk) (complete bool, err error) {
	f, err := os.OpenFile(b.partialPath(c.SHA256), os.O_RDWR, 0)
	if err != nil {
		return false, fmt.Errorf("read %s: %w", c.SHA256, err)
	}
	defer f.Close()

	sum := sha256.New()

	info, err := f.Stat()
	if err != nil || info.Size() < c.Total {
		return false, err
	}

	if _, err := io.Copy(sum, f); err != nil {
		return false, fmt.Errorf("read %s: %w", c.SHA256, err)
	}

	if hex.EncodeToString(sum.Sum(nil)) != c.SHA256 {
		b.size -= info.Size()
		return false, errors.Join(fmt.Errorf("%s: %w", c.SHA256, ErrDigest), os.Remove(b.partialPath(c.SHA256)))
	}

	// Without this, a crash could leave a file that has the final name but not its content.
	if err := f.Sync(); err != nil {
		return false, fmt.Errorf("store %s: %w", c.SHA256, err)
	}

	if err := os.Rename(b.partialPath(c.SHA256), b.completePath(c.SHA256)); err != nil {
		return false, fmt.Errorf("store %s: %w", c.SHA256, err)
	}

	_ = os.Chtimes(b.completePath(c.SHA256), time.Time{}, b.now()) // errors only affect the order of deletion
	return true, nil
}

// Add stores data and returns its digest.
func (b *Blobs) Add(data []byte) (digest string, err error) {
	sum := sha256.Sum256(data)
	digest = hex.EncodeToString(sum[:])
	for at := 0; ; at += message.MaxChunk {
		end := min(at+message.MaxChunk, len(data))
		whole, err := b.Put(&message.BlobChunk{
			SHA256: digest,
			Offset: int64(at),
			Total:  int64(len(data)),
			Data:   data[at:end],
		})
		if err != nil || whole {
			return digest, err
		}
	}
}

// Open opens a content and marks it as used. The error is ErrMissing when it is not there. Readers must verify the
// digest, as Write does, because disks can fail.
func (b *Blobs) Open(digest string) (io.ReadCloser, error) {
	if !isDigest(digest) {
		return nil, fmt.Errorf("%.80q: %w", digest, ErrMissing)
	}

	f, err := os.Open(b.completePath(digest))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("%s: %w", digest, ErrMissing)
	}
	if err != nil {
		return nil, fmt.Errorf("open %s: %w", digest, err)
	}

	_ = os.Chtimes(b.completePath(digest), time.Time{}, b.now()) // errors only affect the order of deletion
	return f, nil
}

// Forget deletes a content, for instance a damaged one. A missing one is not an error.
func (b *Blobs) Forget(digest string) error {
	if !isDigest(digest) {
		return nil
	}

	b.mu.Lock()
	defer b.mu.Unlock()

	return b.removeFile(blobFile{name: digest})
}

// blobFile describes a file of the store.
type blobFile struct {
	name     string
	size     int64
	lastUsed time.Time
}

func (b *Blobs) listFiles() (all []blobFile, err error) {
	entries, err := os.ReadDir(b.dir)
	if err != nil {
		return nil, fmt.Errorf("list the blob store: %w", err)
	}

	for _, e := range entries {
		if info, err := e.Info(); err == nil && info.Mode().IsRegular() {
			all = append(all, blobFile{e.Name(), info.Size(), info.ModTime()})
		}
	}

	return all, nil
}

// evictOldest deletes the least recently used contents until the store is within its limit. It never deletes the
// content named keep.
func (b *Blobs) evictOldest(keep string) error {
	if b.size <= b.limit {
		return nil
	}

	all, err := b.listFiles()
	if err != nil {
		return err
	}

	sort.Slice(all, func(i, j int) bool {
		return cmp.Or(all[i].lastUsed.Compare(all[j].lastUsed), cmp.Compare(all[i].name, all[j].name)) < 0
	})
	b.size = 0
	for _, f := range all {
		b.size += f.size
	}

	for _, f := range all {
		if b.size <= b.limit {
			return nil
		}

		if f.name != keep {
			err = errors.Join(err, b.removeFile(f))
		}
	}

	return err
}

// removeFile deletes a stored file from the disk, and subtracts its size from b.size. A missing file is not an error.
func (b *Blobs) removeFile(f blobFile) error {
	path := filepath.Join(b.dir, f.name)
	info, err := os.Lstat(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}

	if err == nil {
		err = os.Remove(path)
	}

	if err != nil {
		return fmt.Errorf("delete %s: %w", f.name, err)
	}

	b.size -= info.Size()
	return nil
}
