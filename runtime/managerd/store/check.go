package store

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/fnv"
	"io"
	"os"
	"path/filepath"
	"slices"

	"go.etcd.io/bbolt"
	berrors "go.etcd.io/bbolt/errors"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/sys/filelock"
)

// ErrDamaged means that the file of the store cannot be used, because it is incomplete or was changed by another
// program.
var ErrDamaged = i18n.Errorf("it is damaged")

// bbolt maps the file into memory, and reads it in its own goroutine while opening it. A damaged page then crashes the
// whole program with a panic or SIGBUS, which the caller cannot catch. This code therefore first checks every page that
// bbolt would read, and everything that bbolt assumes. The format is defined in bbolt's package internal/common
// (page.go, meta.go, bucket.go), and its README guarantees that the format is stable. Numbers have the byte order of
// the machine.
const (
	pageHeaderSize = 16 // id, flags, count, overflow
	// A branch element has a position, a key size and a page. A leaf element has flags, a position, and the sizes of
	// the key and the value.
	elementSize      = 16
	bucketHeaderSize = 16 // first page, sequence
	metaSize         = 64
	metaMagic        = 0xED0CDAED
	metaVersion      = 2
	branchPage       = 0x01
	leafPage         = 0x02
	freelistPage     = 0x10
	noFreelist       = 0xffffffffffffffff
)

var byteOrder = binary.NativeEndian

// checkFile checks the integrity of a whole database while no process writes to it. A missing or empty file counts as a
// new database, unless exported files show that it had content.
func checkFile(file string) error {
	if info, err := os.Stat(file); err != nil || info.Size() == 0 {
		if apps, _ := os.ReadDir(filepath.Join(filepath.Dir(file), "applications")); len(apps) > 0 {
			return damagedError("the data of %s is missing", apps[0].Name())
		}
		return nil // bbolt creates it, or returns the error
	}

	f, err := os.Open(file)
	if err != nil {
		return err
	}
	defer f.Close()

	// bbolt locks a database that is opened read-only, and does not read all pages then. It does not unlock such a
	// database before it closes the file (DB.close in db.go).
	var locked filelock.File
	keep := func(name string, flag int, mode os.FileMode) (_ *os.File, err error) {
		locked.File, err = os.OpenFile(name, flag, mode)
		return locked.File, err
	}

	db, err := bbolt.Open(file, 0o600, &bbolt.Options{ReadOnly: true, Timeout: lockTimeout, OpenFile: keep})
	if errors.Is(err, berrors.ErrTimeout) {
		return err
	}

	if err == nil {
		defer db.Close()
		defer locked.Close()
	}

	return cmp.Or(checkPages(f), err)
}

// pageChecker checks the pages of a database, and remembers which pages it has read.
type pageChecker struct {
	file      io.ReaderAt
	pageSize  uint64
	pageCount uint64 // number of pages; later ones were never written
	seen      map[uint64]bool
	buckets   []string
}

// damagedError returns an error that wraps ErrDamaged.
func damagedError(format string, args ...any) error {
	return i18n.Errorf("%w: %w", ErrDamaged, fmt.Errorf(format, args...))
}

// checkPages checks the meta record, all reachable pages and the required buckets of a database.
func checkPages(file io.ReaderAt) error {
	meta := newestMeta(file)
	if meta == nil {
		return damagedError("it does not begin like a store")
	}

	c := &pageChecker{
		file:      file,
		pageSize:  uint64(byteOrder.Uint32(meta[8:])),
		pageCount: byteOrder.Uint64(meta[40:]),
		seen:      map[uint64]bool{},
	}

	// bbolt only maps as much memory as the file is long, but later uses free pages up to the end that the meta record
	// names.
	if _, err := file.ReadAt(make([]byte, 1), int64(c.pageCount*c.pageSize)-1); err != nil {
		return damagedError("it is shorter than its %d pages: %w", c.pageCount, err)
	}

	// only before the first change of a new store, see Open
	if free := byteOrder.Uint64(meta[32:]); free != noFreelist {
		if p, err := c.readPage(free, freelistPage); err != nil || byteOrder.Uint16(p[10:]) != 0 {
			return damagedError("its list of free pages is not that of a new store")
		}
	}

	if err := c.checkTree(byteOrder.Uint64(meta[16:]), keyRange{}, nil); err != nil {
		return err
	}

	for _, name := range [][]byte{metaBucket, eventBucket, historyBucket} {
		if len(c.buckets) > 0 && !slices.Contains(c.buckets, string(name)) {
			return damagedError("the part %q is missing", name)
		}
	}

	return nil
}

// newestMeta returns the meta record that bbolt will use: the newer of the two, unless its write was interrupted. It
// returns nil if neither is valid.
func newestMeta(file io.ReaderAt) (newest []byte) {
	// The second record is on the second page, whose position depends on the page size.
	for at := int64(0); at <= 1<<24; at = max(1<<10, 2*at) {
		b := make([]byte, pageHeaderSize+metaSize)
		if _, err := file.ReadAt(b, at); err != nil {
			break
		}

		m := b[pageHeaderSize:]
		sum := fnv.New64a()
		_, _ = sum.Write(m[:metaSize-8]) // a hash never fails

		good := byteOrder.Uint32(m) == metaMagic && byteOrder.Uint32(m[4:]) == metaVersion &&
			byteOrder.Uint64(m[metaSize-8:]) == sum.Sum64()
		if good && (at == 0 || at == int64(byteOrder.Uint32(m[8:]))) &&
			(newest == nil || byteOrder.Uint64(m[48:]) > byteOrder.Uint64(newest[48:])) {
			newest = m
		}
	}

	return newest
}

// readPage reads and validates a page, including its overflow pages. kinds are the allowed page flags. It fails if a
// page has already been read.
func (c *pageChecker) readPage(id uint64, kinds uint16) ([]byte, error) {
	head := make([]byte, pageHeaderSize)

	if id < 2 || id >= c.pageCount {
		return nil, damagedError("it refers to page %d, but has only the pages 2 to %d", id, c.pageCount-1)
	}

	if _, err := c.file.ReadAt(head, int64(id*c.pageSize)); err != nil {
		return nil, damagedError("page %d is missing: %w", id, err)
	}

	flags := byteOrder.Uint16(head[8:])
	more := uint64(byteOrder.Uint32(head[12:]))
	if byteOrder.Uint64(head) != id || flags&kinds == 0 || flags&(flags-1) != 0 || id+more >= c.pageCount {
		return nil, damagedError("page %d has another type or number", id)
	}

	for n := id; n <= id+more; n++ {
		if c.seen[n] {
			return nil, damagedError("page %d is used twice", n)
		}
		c.seen[n] = true
	}

	p := make([]byte, (more+1)*c.pageSize)
	if _, err := c.file.ReadAt(p, int64(id*c.pageSize)); err != nil {
		return nil, damagedError("page %d is incomplete: %w", id, err)
	}

	return p, nil
}

// keyRange is the range of the keys in a page. from is inclusive and before is exclusive; nil means no limit.
type keyRange struct{ from, before []byte }

// checkTree checks a page of a bucket and all pages below it. Only the root bucket, whose name is nil, contains
// buckets.
func (c *pageChecker) checkTree(id uint64, keys keyRange, bucket []byte) error {
	p, err := c.readPage(id, branchPage|leafPage)
	if err != nil {
		return err
	}
	if byteOrder.Uint16(p[8:]) == leafPage {
		return c.checkLeaf(id, p, keys, bucket)
	}

	list, err := parseElements(id, p, keys)
	if err != nil {
		return err
	}
	if len(list) == 0 {
		return damagedError("page %d has no entries", id)
	}

	for i, e := range list {
		below := keyRange{e.key, keys.before}
		if i+1 < len(list) {
			below.before = list[i+1].key
		}

		if err := c.checkTree(byteOrder.Uint64(e.head[8:]), below, bucket); err != nil {
			return err
		}
	}

	return nil
}

// checkLeaf checks the entries of a leaf page, and the buckets that they refer to.
func (c *pageChecker) checkLeaf(id uint64, p []byte, keys keyRange, bucket []byte) error {
	list, err := parseElements(id, p, keys)
	if err != nil {
		return err
	}

	for _, e := range list {
		isBucket := byteOrder.Uint32(e.head) != 0 // the entry is a bucket
		switch {
		case isBucket != (bucket == nil), isBucket && len(e.value) < bucketHeaderSize,
			!isBucket && !isValidKey(bucket, e.key):
			return damagedError("page %d has unexpected content", id)
		case !isBucket:
			continue
		}

		c.buckets = append(c.buckets, string(e.key))

		if first := byteOrder.Uint64(e.value); first != 0 {
			err = c.checkTree(first, keyRange{}, e.key)
		} else if inline := e.value[bucketHeaderSize:]; len(inline) < pageHeaderSize ||
			byteOrder.Uint16(inline[8:]) != leafPage {
			err = damagedError("the part %q is incomplete", e.key)
		} else {
			err = c.checkLeaf(id, inline, keyRange{}, e.key)
		}

		if err != nil {
			return err
		}
	}

	return nil
}

// isValidKey reports whether a key is valid in a bucket. Events and history records have 8-byte numbers as their keys.
func isValidKey(bucket, key []byte) bool { return bytes.Equal(bucket, metaBucket) || len(key) == 8 }

// element is an entry of a page.
type element struct{ head, key, value []byte }

// parseElements returns the entries of a page. It checks that their keys are in order and within the given range.
func parseElements(id uint64, p []byte, keys keyRange) ([]element, error) {
	list := make([]element, byteOrder.Uint16(p[10:]))
	for i := range list {
		at := pageHeaderSize + i*elementSize
		if at+elementSize > len(p) {
			return nil, damagedError("page %d is shorter than its list of entries", id)
		}

		head := p[at : at+elementSize]
		from := uint64(byteOrder.Uint32(head))
		size := uint64(byteOrder.Uint32(head[4:]))
		more := uint64(0)
		if byteOrder.Uint16(p[8:]) == leafPage {
			from = size
			size = uint64(byteOrder.Uint32(head[8:]))
			more = uint64(byteOrder.Uint32(head[12:]))
		}

		from += uint64(at)
		if size == 0 || from+size+more > uint64(len(p)) {
			return nil, damagedError("an entry of page %d exceeds the page", id)
		}

		key := p[from : from+size]
		if (i > 0 && bytes.Compare(list[i-1].key, key) >= 0) || bytes.Compare(key, keys.from) < 0 ||
			(keys.before != nil && bytes.Compare(key, keys.before) >= 0) {
			return nil, damagedError("the entries of page %d are not in order", id)
		}

		list[i] = element{head, key, p[from+size : from+size+more]}
	}

	return list, nil
}
