// Package outputlog stores the output of recipes in a file of limited size.
//
// Each line is a JSON object, and the oldest line comes first. When the file is full, it is renamed, and replaces the
// previous full file.
package outputlog

import (
	"bufio"
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"iter"
	"os"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
)

// Piece is a part of the output of one run. Offset is its position from the start of its stream, by which a piece that
// arrives twice is recognized.
type Piece struct {
	api.LogLine
	Offset int64

	droppedBefore int           // the number of pieces that were dropped before this one
	synced        chan struct{} // set only by Sync, and closed when the writer reaches this piece
}

// Log writes output to a file in the background. Add may be called from any goroutine, and never waits for the disk.
type Log struct {
	file      string
	maxBytes  int64
	pieces    chan Piece
	done      chan struct{}
	newestSeq atomic.Uint64 // the Seq of the newest line

	mu        sync.Mutex
	dropped   int // pieces that were dropped since the last stored one, because the disk was slow
	closed    bool
	followers map[chan api.LogLine]struct{}
}

const (
	defaultMaxBytes   = 16 << 20
	queueSize         = 4096 // the number of pieces that may wait for the disk
	maxTrackedStreams = 1024 // the number of streams whose offsets are remembered
)

// Open opens a log file for writing. limit is its maximum size in bytes, or 0 for 16 MiB.
func Open(file string, limit int64) (*Log, error) {
	b := &Log{
		file:      file,
		maxBytes:  cmp.Or(limit, defaultMaxBytes),
		pieces:    make(chan Piece, queueSize),
		done:      make(chan struct{}),
		followers: map[chan api.LogLine]struct{}{},
	}

	f, err := b.openForAppend()
	if err != nil {
		return nil, err
	}

	b.newestSeq.Store(lastSeq(file))
	go b.writeLoop(f)
	return b, nil
}

func (b *Log) openForAppend() (*os.File, error) {
	f, err := os.OpenFile(b.file, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	if err != nil {
		return nil, i18n.Errorf("open the log of recipes: %w", err)
	}
	return f, nil
}

// Add stores a piece, unless too many are waiting for the disk.
func (b *Log) Add(p Piece) {
	b.mu.Lock()
	defer b.mu.Unlock()

	if b.closed {
		return
	}

	p.droppedBefore = b.dropped

	select {
	case b.pieces <- p:
		b.dropped = 0
	default:
		b.dropped++
	}
}

// Sync waits until all added pieces are in the file. It returns immediately if the queue is full.
func (b *Log) Sync() {
	reached := make(chan struct{})

	b.mu.Lock()
	if b.closed {
		b.mu.Unlock()
		return
	}

	select {
	case b.pieces <- Piece{synced: reached}:
	default: // The disk is slow, so the caller does not wait for it.
		close(reached)
	}
	b.mu.Unlock()

	<-reached
}

// writeLoop writes the queued pieces to the file until Close is called.
func (b *Log) writeLoop(f *os.File) {
	defer close(b.done)

	var size int64
	if info, err := f.Stat(); err == nil {
		size = info.Size()
	}

	ends := map[string]int64{} // the end offset of each stream of each run
	for p := range b.pieces {
		if p.synced != nil {
			close(p.synced)
			continue
		}

		key := p.Run + "\x00" + p.Path + "\x00" + p.Op + "\x00" + p.Stream
		end := p.Offset + int64(len(p.Text))
		// An older agent, whose runs have no id, begins another run at offset 0.
		again := p.Run == "" && p.Offset == 0
		if known, seen := ends[key]; seen && end <= known && !again {
			continue // The piece arrived twice.
		}

		if len(ends) >= maxTrackedStreams {
			clear(ends)
		}

		ends[key] = end

		if p.droppedBefore > 0 {
			p.Text = fmt.Sprintf("(%d pieces of output were not kept: the disk was slow)\n%s", p.droppedBefore, p.Text)
		}

		for _, line := range splitLines(p.LogLine) {
			line.Seq = b.newestSeq.Add(1)

			text, err := json.Marshal(line)
			if err != nil {
				continue // Its time is out of range, so it is not from a recipe.
			}

			n, _ := f.Write(append(text, '\n')) // A full disk must not stop a deployment.
			size += int64(n)
			b.publish(line)
		}

		if size > b.maxBytes {
			f, size = b.rotate(f)
		}
	}

	_ = f.Close() // Each line is already written.
}

// splitLines returns one LogLine for each line of a text.
func splitLines(l api.LogLine) []api.LogLine {
	texts := strings.Split(strings.TrimSuffix(l.Text, "\n"), "\n")
	lines := make([]api.LogLine, len(texts))
	for i, text := range texts {
		lines[i] = l
		lines[i].Text = text
		lines[i].Cut = l.Cut && i == len(texts)-1
	}

	return lines
}

// rotate renames the full file, and returns a new file and its size.
func (b *Log) rotate(f *os.File) (*os.File, int64) {
	_ = f.Close()
	_ = os.Rename(b.file, b.file+".old") // If that fails, the file keeps growing.

	next, err := b.openForAppend()
	if err != nil {
		return f, 0
	}

	return next, 0
}

// publish sends a line to all followers, and disconnects those that are too slow.
func (b *Log) publish(l api.LogLine) {
	b.mu.Lock()
	defer b.mu.Unlock()

	for to := range b.followers {
		select {
		case to <- l:
		default:
			delete(b.followers, to)
			close(to)
		}
	}
}

// Follow returns a channel with the lines that are written from now on. The channel is closed when the log is closed,
// when its reader is too slow, or when stop is called.
func (b *Log) Follow() (lines <-chan api.LogLine, stop func()) {
	to := make(chan api.LogLine, queueSize)

	b.mu.Lock()
	defer b.mu.Unlock()

	if b.closed {
		close(to)
		return to, func() {}
	}

	b.followers[to] = struct{}{}
	return to, func() {
		b.mu.Lock()
		defer b.mu.Unlock()
		if _, on := b.followers[to]; on {
			delete(b.followers, to)
			close(to)
		}
	}
}

// Close writes the waiting pieces, closes the file and disconnects all followers.
func (b *Log) Close() {
	b.mu.Lock()
	if b.closed {
		b.mu.Unlock()
		return
	}

	b.closed = true
	close(b.pieces)
	b.mu.Unlock()

	<-b.done

	b.mu.Lock()
	defer b.mu.Unlock()

	for to := range b.followers {
		delete(b.followers, to)
		close(to)
	}
}

// tailBytes is how many bytes at the end of a file Last reads.
const tailBytes = 256 << 10

// Service is the operation of the lines that the process of a service printed.
const Service = "run"

// Last returns at most n last lines of the latest run of a recipe, if they are near the end of the file. It skips empty
// lines. The lines of a service also count as output of its start and of its readiness check.
func Last(file, path, op string, n int) []api.LogLine {
	var last []api.LogLine
	for l := range tail(file) {
		belongs := l.Op == op || (l.Op == Service && (op == "start" || op == "ready"))
		if l.Path != path || !belongs || strings.TrimSpace(l.Text) == "" {
			continue
		}

		if len(last) > 0 && last[0].Run != l.Run {
			last = last[:0]
		}

		last = append(last, l)
	}

	return last[max(0, len(last)-n):]
}

// tail returns the lines in the last tailBytes of a file.
func tail(file string) iter.Seq[api.LogLine] {
	return func(yield func(api.LogLine) bool) {
		f, err := os.Open(file)
		if err != nil {
			return // Nothing was printed.
		}
		defer f.Close()

		if info, err := f.Stat(); err == nil && info.Size() > tailBytes {
			_, _ = f.Seek(-tailBytes, io.SeekEnd) // The first line may be incomplete.
		}

		in := bufio.NewScanner(f)
		in.Buffer(nil, tailBytes)
		for in.Scan() {
			var l api.LogLine
			if json.Unmarshal(in.Bytes(), &l) == nil && !yield(l) {
				return
			}
		}
	}
}
