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
func newLogCheck(c *probe.Check, instance *Instance) Func {
	pattern, err := regexp.Compile(c.Name)
	if err != nil {
		return alwaysFail(err)
	}

	f := &logFollower{name: instance.absPath(c.Source), pattern: pattern, window: c.Within}
	var begun time.Time
	return func(ctx context.Context) ([]probe.Measurement, error) {
		now := time.Now()
		first := begun.IsZero()
		if first {
			begun = now
		}

		count, err := f.poll(ctx, now)
		if partial := first || !isAtLeast(now.Sub(begun), c.Within); err != nil || (partial && !c.AcceptsTooLow()) {
			return nil, err
		}

		return singleResult(probe.Number("", float64(count)), f.lastMatch)
	}
}

// logFollower reads what is appended to a file.
type logFollower struct {
	name    string
	pattern *regexp.Regexp
	window  time.Duration

	hasChecked bool
	previous   os.FileInfo // the file at the last check; nil if there was none
	offset     int64       // the position after the last complete line
	matches    []matchCount
	lastMatch  string // the last line that matched
}

// matchCount is the number of matches that one check has found.
type matchCount struct {
	at    time.Time
	count int
}

// poll reads the new lines, and returns the number of matching lines. A file that replaces the previous one, or that
// became shorter, is read from its start.
func (f *logFollower) poll(ctx context.Context, now time.Time) (count int, err error) {
	first := !f.hasChecked
	f.hasChecked = true

	file, err := os.Open(f.name)
	if err != nil {
		f.previous = nil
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
	case f.previous == nil || !os.SameFile(f.previous, info) || info.Size() < f.offset:
		f.offset = 0
	}

	f.previous = info

	if _, err = file.Seek(f.offset, io.SeekStart); err == nil {
		count, err = f.countMatches(ctx, bufio.NewReaderSize(file, 64<<10))
	}

	if f.window == 0 || err != nil {
		return count, err
	}

	f.matches = append(f.matches, matchCount{now, count})
	for isAtLeast(now.Sub(f.matches[0].at), f.window) { // its lines were written before the window
		f.matches = f.matches[1:]
	}

	count = 0
	for _, h := range f.matches {
		count += h.count
	}

	return count, nil
}

// countMatches reads complete lines, advances the offset, and counts the lines that match. A line that does not fit
// into the buffer counts as several.
func (f *logFollower) countMatches(ctx context.Context, r *bufio.Reader) (count int, err error) {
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
			f.lastMatch = string(line)
			count++
		}
	}

	return count, ctx.Err()
}
