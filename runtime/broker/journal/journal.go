// Package journal stores records on disk in order.
//
// Records are bytes. They are appended to segment files. Several records are written and synced together as a batch,
// and batches are numbered in ascending order. After a crash, an incomplete record at the end is ignored. The caller
// deletes old segments when they contain no live data, the oldest first.
package journal

import (
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/roboconf/workbench/internal/codec/wal"
	"github.com/roboconf/workbench/internal/sys/filelock"
)

// Options configures a journal.
type Options struct {
	// SegmentSize is the size above which Full returns true. Zero means 8 MiB.
	SegmentSize int64
	// Lazy is how long a record without a waiting caller may stay in memory. Zero means 10 ms.
	Lazy time.Duration
	// Synced is called when a batch is on disk. Trouble is called with an error when writing fails, which is retried
	// every second, and with nil when it works again. The journal's goroutine calls both, one after another.
	Synced  func(batch uint64)
	Trouble func(error)
	Log     *slog.Logger
}

// Segment is a file of the journal.
type Segment struct {
	Number uint64
	Bytes  int64
}

// Location says in which segment and in which batch a record is written.
type Location struct {
	Segment uint64
	Batch   uint64 // passed to Synced when the record is on disk
}

// Log is an open journal. Its methods may be called from any goroutine. Records have the order of the calls of
// Append.
type Log struct {
	dir  string
	opts Options
	lock *filelock.File

	mu           sync.Mutex
	pending      []chunk
	spare        []byte
	pendingBytes int
	urgent       bool // a caller waits for the pending records
	batch        uint64
	segments     []Segment
	flushed      chan struct{} // closed and replaced after each write
	closing      bool

	synced         atomic.Uint64
	wake, wakeSoon chan struct{}
	stop, done     chan struct{}
	file           file  // owned by the writing goroutine
	size           int64 // the size of the complete records in the file
	lastErr        error // the error of the last write, and finally of Close
	closed         sync.Once
}

// file contains the file operations that the journal needs. Tests replace it to cause errors.
type file interface {
	WriteAt(b []byte, at int64) (int, error)
	Truncate(size int64) error
	Sync() error
	Close() error
}

// chunk is data for one segment.
type chunk struct {
	segment       uint64
	startsSegment bool // the chunk begins a new segment
	data          []byte
}

// Open opens the journal in a folder, which it creates if necessary, and calls replay for each record. replay may
// keep the bytes. An error of replay ends Open.
func Open(dir string, opts Options, replay func(segment uint64, record []byte) error) (*Log, error) {
	l := &Log{
		dir:      dir,
		opts:     opts,
		batch:    1,
		flushed:  make(chan struct{}),
		wake:     make(chan struct{}, 1),
		wakeSoon: make(chan struct{}, 1),
		stop:     make(chan struct{}),
		done:     make(chan struct{}),
	}

	if l.opts.SegmentSize == 0 {
		l.opts.SegmentSize = 8 << 20
	}
	if l.opts.Lazy == 0 {
		l.opts.Lazy = 10 * time.Millisecond
	}
	if l.opts.Log == nil {
		l.opts.Log = slog.New(slog.DiscardHandler)
	}

	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, fmt.Errorf("make the folder of the journal: %w", err)
	}

	var err error
	name := filepath.Join(dir, "lock")
	l.lock, err = filelock.Open(name)
	if errors.Is(err, filelock.ErrLocked) {
		err = fmt.Errorf("%s is used by another broker; stop that one, or use another folder: %w", name, err)
	}

	if err != nil {
		return nil, fmt.Errorf("lock the journal: %w", err)
	}

	if err := l.replaySegments(replay); err != nil {
		return nil, errors.Join(err, l.lock.Close())
	}

	go l.writeLoop()
	return l, nil
}

// replaySegments replays the existing segments and opens the last one for writing.
func (l *Log) replaySegments(replay func(uint64, []byte) error) error {
	numbers, err := listSegments(l.dir)
	if err != nil {
		return err
	}

	for i, n := range numbers {
		size, err := l.replaySegment(n, i == len(numbers)-1, replay)
		if err != nil {
			return err
		}
		l.segments = append(l.segments, Segment{n, size})
	}

	if len(numbers) == 0 {
		l.segments = []Segment{{1, int64(len(magic))}}
		l.size = int64(len(magic))
		return l.setFile(createSegment(l.dir, 1))
	}

	last := &l.segments[len(l.segments)-1]
	opened, size, err := reopenSegment(l.dir, *last)
	l.size = size
	last.Bytes = size

	return l.setFile(opened, err)
}

// setFile makes an opened file the current segment file, unless err is set.
func (l *Log) setFile(opened *os.File, err error) error {
	if err != nil {
		return err
	}
	l.file = opened
	return nil
}

// Append adds a record. With wait, Synced is called when it is on disk; otherwise it is written soon.
func (l *Log) Append(record []byte, wait bool) Location {
	l.mu.Lock()
	defer l.mu.Unlock()

	if len(l.pending) == 0 {
		l.addChunk(false)
	}

	c := &l.pending[len(l.pending)-1]
	before := len(c.data)
	c.data = wal.Append(c.data, record)

	added := len(c.data) - before
	l.pendingBytes += added
	last := &l.segments[len(l.segments)-1]
	last.Bytes += int64(added)
	l.wakeWriter(wait)

	return Location{last.Number, l.batch}
}

// addChunk begins a new pending chunk for the last segment.
func (l *Log) addChunk(startsSegment bool) {
	data := l.spare[:0]
	l.spare = nil
	l.pending = append(l.pending, chunk{l.segments[len(l.segments)-1].Number, startsSegment, data})
}

// wakeWriter wakes the writer immediately if a caller waits or much data is pending, and otherwise after Options.Lazy.
func (l *Log) wakeWriter(wait bool) {
	to := l.wakeSoon
	if (wait && !l.urgent) || l.pendingBytes > 1<<20 {
		to = l.wake
	}

	l.urgent = l.urgent || wait

	select {
	case to <- struct{}{}:
	default:
	}
}

// Full reports whether the caller should call Rotate.
func (l *Log) Full() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.segments[len(l.segments)-1].Bytes >= l.opts.SegmentSize
}

// Rotate starts a new segment. It begins with a snapshot of the durable objects, so that older segments can be
// deleted later.
func (l *Log) Rotate(snapshot [][]byte) {
	l.mu.Lock()
	defer l.mu.Unlock()

	next := Segment{l.segments[len(l.segments)-1].Number + 1, int64(len(magic))}
	l.segments = append(l.segments, next)
	l.addChunk(true)

	c := &l.pending[len(l.pending)-1]
	for _, record := range snapshot {
		c.data = wal.Append(c.data, record)
	}

	l.segments[len(l.segments)-1].Bytes += int64(len(c.data))
	l.pendingBytes += len(c.data)
	l.wakeWriter(true)
}

// Segments returns the existing segments, the oldest first.
func (l *Log) Segments() []Segment {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Clone(l.segments)
}

// Batch returns the batch that contains everything appended so far.
func (l *Log) Batch() uint64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.batch
}

// Sync requests that everything appended so far is written to disk.
func (l *Log) Sync() Location {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.wakeWriter(true)
	return Location{l.segments[len(l.segments)-1].Number, l.batch}
}

// Safe reports whether a batch is on disk.
func (l *Log) Safe(batch uint64) bool { return l.synced.Load() >= batch }

// Pending returns how many bytes wait for the writer. flushed is closed after the next write.
func (l *Log) Pending() (bytes int, flushed <-chan struct{}) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.pendingBytes, l.flushed
}

// Drop deletes the oldest segment, if it has that number and is not the last one. All live data in it must be on disk
// in newer segments.
func (l *Log) Drop(number uint64) error {
	l.mu.Lock()
	ok := len(l.segments) > 1 && l.segments[0].Number == number
	if ok {
		l.segments = slices.Delete(l.segments, 0, 1)
	}
	l.mu.Unlock()

	if !ok {
		return nil
	}

	if err := os.Remove(segmentPath(l.dir, number)); err != nil && !errors.Is(err, os.ErrNotExist) {
		return fmt.Errorf("drop a segment of the journal: %w", err)
	}

	return nil
}

// Close writes all pending records to disk and unlocks the folder. Nothing may be appended after it.
func (l *Log) Close() error {
	l.closed.Do(func() { // every caller returns after the lock is released
		l.mu.Lock()
		l.closing = true
		l.mu.Unlock()

		close(l.stop)
		<-l.done
		l.lastErr = errors.Join(l.lastErr, l.file.Close(), l.lock.Close())
	})

	return l.lastErr
}
