package outputlog

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"io/fs"
	"os"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
)

// Read returns the stored lines of the instances at or below a path, or all lines if path is empty. A missing file has
// no lines.
func Read(file, path string) ([]api.LogLine, error) {
	var all []api.LogLine
	c := Cursor{Path: path}
	err := c.Read(file, func(l api.LogLine) error {
		all = append(all, l)
		return nil
	})

	return all, err
}

// Cursor is the position of a reader in a log.
type Cursor struct {
	Path  string // see api.LogLine.About
	After uint64 // the Seq of the last line that the reader has seen, or 0 at the start
	// Matches selects lines by further conditions on their time and path. It may be nil.
	Matches func(api.LogLine) bool

	skipped uint64 // missed lines that have not been reported to the reader yet
}

// advance moves the cursor to a line and passes the line to take, unless the reader has seen it or has not
// selected it.
func (c *Cursor) advance(l api.LogLine, take func(api.LogLine) error) error {
	if l.Seq <= c.After {
		return nil
	}

	if c.After > 0 {
		c.skipped += l.Seq - c.After - 1
	}

	c.After = l.Seq

	if !l.About(c.Path) || (c.Matches != nil && !c.Matches(l)) {
		return nil
	}

	l.Skipped = c.skipped
	c.skipped = 0
	return take(l)
}

// Read passes the stored lines after the cursor to take, and advances the cursor. It stops if take returns an error.
func (c *Cursor) Read(file string, take func(api.LogLine) error) error {
	return c.scan(file, func(head api.LogLine, encoded []byte) error { return decode(head, encoded, take) })
}

// scan advances the cursor over the stored lines. For each selected line, it calls take with the fields that parseHead
// returns and with the JSON of the line, which is only valid during the call.
func (c *Cursor) scan(file string, take func(head api.LogLine, encoded []byte) error) error {
	var files []*os.File
	for _, name := range []string{file, file + ".old"} { // In this order, a rename in between hides no line.
		f, err := os.Open(name)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return i18n.Errorf("read the log of recipes: %w", err)
		}
		defer f.Close()
		files = append([]*os.File{f}, files...)
	}

	seq := uint64(0)
	for _, f := range files {
		in := bufio.NewScanner(f)
		in.Buffer(nil, 4<<20)
		for in.Scan() {
			l, isComplete := parseHead(in.Bytes())
			if !isComplete {
				continue // A crash cut this line.
			}

			seq = cmp.Or(l.Seq, seq+1)
			l.Seq = seq

			if err := c.advance(l, func(head api.LogLine) error { return take(head, in.Bytes()) }); err != nil {
				return err
			}
		}

		if err := in.Err(); err != nil {
			return i18n.Errorf("read the log of recipes: %w", err)
		}
	}

	return nil
}

// ReadLast is like Read, but passes only the last n lines of each instance. If n is not positive, it passes all lines.
func (c *Cursor) ReadLast(file string, n int, take func(api.LogLine) error) error {
	if n <= 0 {
		return c.Read(file, take)
	}

	// Most lines are dropped, so Text holds the JSON of a line until it is known to be among the last ones.
	last := api.LogTail{Limit: n}
	err := c.scan(file, func(head api.LogLine, encoded []byte) error {
		head.Text = string(encoded)
		last.Add(head.Path, head)
		return nil
	})
	if err != nil {
		return err
	}

	for _, head := range last.Lines() {
		if err := decode(head, []byte(head.Text), take); err != nil {
			return err
		}
	}

	return nil
}

// lastSeq returns the Seq of the newest stored line, or 0 if there is none.
func lastSeq(file string) uint64 {
	var c Cursor
	for l := range tail(file) {
		c.After = l.Seq
	}

	if c.After == 0 { // The file is new, or an earlier version wrote it.
		_ = c.Read(file, func(api.LogLine) error { return nil }) // The lines that can be read count.
	}

	return c.After
}

// Newest returns the Seq of the newest line, or 0 if there is none.
func (b *Log) Newest() uint64 { return b.newestSeq.Load() }

// Stream passes the lines after a cursor to take, then the new lines until ctx is canceled or the log is closed. take
// may block for any time. Lines that the log has dropped by then are counted in LogLine.Skipped.
func (b *Log) Stream(ctx context.Context, c Cursor, take func(api.LogLine) error) error {
	for ctx.Err() == nil {
		b.mu.Lock()
		closed := b.closed
		b.mu.Unlock()

		if closed {
			<-b.done
			return c.Read(b.file, take)
		}

		if err := b.streamWhileFast(ctx, &c, take); err != nil {
			return err
		}
	}

	return nil
}

// streamWhileFast is like Stream, but returns when the reader falls too far behind.
func (b *Log) streamWhileFast(ctx context.Context, c *Cursor, take func(api.LogLine) error) (err error) {
	lines, stop := b.Follow()
	defer stop()
	defer context.AfterFunc(ctx, stop)()

	if c.After < b.Newest() {
		err = c.Read(b.file, take)
	}

	for err == nil {
		l, open := <-lines
		if !open {
			break
		}
		err = c.advance(l, take)
	}

	return err
}
