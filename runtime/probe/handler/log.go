package handler

import (
	"bufio"
	"context"
	"errors"
	"io"
	"os"
	"regexp"
	"time"

	"github.com/roboconf/workbench/runtime/probe"
)

// newLogCheck returns a Func that follows a file and measures how many new lines match a regular expression. It counts
// the lines since the last check, or within a time window. The first check begins at the end of the file.
func logfile(c *probe.Check, on *Instance) Func {
	pattern, err := regexp.Compile(c.Name)
	if err != nil {
		return failing(err)
	}

	f := &follower{name: on.path(c.Source), pattern: pattern, within: c.Within}
	var begun time.Time
	return func(ctx context.Context) ([]probe.Measurement, error) {
		now := time.Now()
		first := begun.IsZero()
		if first {
			begun = now
		}

		count, err := f.read(ctx, now)
		if partial := first || !covers(now.Sub(begun), c.Within); err != nil || (partial && !c.AcceptsTooLow()) {
			return nil, err
		}

		return one(probe.Number("", float64(count)), f.last)
	}
}

// follower reads what is appended to a file.
type follower struct {
	name    string
	pattern *regexp.Regexp
	within  time.Duration

	looked bool
	before os.FileInfo // the file at the last check; nil if there was none
	offset int64       // the position after the last complete line
	hits   []hits
	last   string // the last line that matched
}

// matchCount is the number of matches that one check has found.
type hits struct {
	at    time.Time
	count int
}

// poll reads the new lines, and returns the number of matching lines. A file that replaces the previous one, or that
// became shorter, is read from its start.
func (f *follower) read(ctx context.Context, now time.Time) (count int, err error) {
	first := !f.looked
	f.looked = true

	file, err := os.Open(f.name)
	if err != nil {
		f.before = nil
		f.offset = 0
		return 0, err
	}
	defer file.Close()

	info, err := file.Stat()
	if err != nil {
		return 0, err
	}

	switch {
	case first:
		f.offset = info.Size()
	case f.before == nil || !os.SameFile(f.before, info) || info.Size() < f.offset:
		f.offset = 0
	}

	f.before = info

	if _, err = file.Seek(f.offset, io.SeekStart); err == nil {
		count, err = f.count(ctx, bufio.NewReaderSize(file, 64<<10))
	}

	if f.within == 0 || err != nil {
		return count, err
	}

	f.hits = append(f.hits, hits{now, count})
	for covers(now.Sub(f.hits[0].at), f.within) { // its lines were written before the window
		f.hits = f.hits[1:]
	}

	count = 0
	for _, h := range f.hits {
		count += h.count
	}

	return count, nil
}

// countMatches reads complete lines, advances the offset, and counts the lines that match. A line that does not fit
// into the buffer counts as several.
func (f *follower) count(ctx context.Context, r *bufio.Reader) (count int, err error) {
	for ctx.Err() == nil {
		line, err := r.ReadSlice('\n')
		if err != nil && !errors.Is(err, bufio.ErrBufferFull) {
			if errors.Is(err, io.EOF) {
				err = nil
			}
			return count, err
		}

		f.offset += int64(len(line))

		if f.pattern.Match(line) {
			f.last = string(line)
			count++
		}
	}

	return count, ctx.Err()
}
