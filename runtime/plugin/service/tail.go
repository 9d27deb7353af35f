package service

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/roboconf/workbench/runtime/plugin"
	"github.com/roboconf/workbench/runtime/plugin/cause"
	"github.com/roboconf/workbench/runtime/plugin/process"
)

// These constants limit the output of a service, in bytes. A line counts lineCost more than its text.
const (
	maxFile  = 4 << 20
	keepFile = 512 << 10 // what is kept of a full file
	block    = 64 << 10  // a multiple of the blocks of file systems
	rate     = 16 << 10  // what may be sent in a second
	burst    = 512 << 10 // what may be sent at once after a quiet time
	lineCost = 48
	maxEvent = 16 << 10
	lastPart = 8 << 10 // the last output of an exited process, which is always sent
)

// These are the pauses between two reads of the file, after new output and without new output.
const (
	busyPause = 50 * time.Millisecond
	idlePause = 250 * time.Millisecond
)

// createOutput creates the empty file for the output of a process. The file belongs to the account of the process,
// because programs reopen it as /dev/stdout.
func createOutput(folder, owner string) (*os.File, error) {
	name := filepath.Join(folder, outputFile)
	if err := errors.Join(os.RemoveAll(name), os.RemoveAll(filepath.Join(folder, offsetFile))); err != nil {
		return nil, err
	}

	f, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL|os.O_APPEND, 0o600)
	if err != nil {
		return nil, err
	}

	if err := process.Own(name, owner); err != nil {
		return nil, errors.Join(err, f.Close())
	}

	return f, nil
}

// tail sends the output of a process at a limited rate, and limits the size of its file.
type tail struct {
	folder  string
	secrets []string
	online  func() bool
	send    func(text string, truncated bool)

	mu    sync.Mutex
	file  *os.File // nil after close, or if it is missing
	timer *time.Timer
	pause time.Duration
	lines process.Lines
	// offset is the next byte to read. savedOffset is the value in offsetFile.
	at, saved int64
	seen      []byte // the bytes just before offset
	lost      int64  // the skipped bytes that no note has announced yet
	credit    int64  // the bytes that may be sent now
	credited  time.Time
	skipped   time.Time
	text      strings.Builder // the text that is not sent yet
	truncated bool
}

// newTail starts sending the output file in a folder. It continues where an earlier agent process stopped.
func follow(folder string, secrets []string, online func() bool, send func(string, bool)) *tail {
	t := &tail{folder: folder, secrets: secrets, online: online, send: send, credit: burst, credited: time.Now()}
	t.lines = process.NewLines(secrets, t.line)

	if text, err := os.ReadFile(filepath.Join(folder, offsetFile)); err == nil {
		_, _ = fmt.Sscan(string(text), &t.at) // after an error, the tail starts at the beginning
	}

	t.mu.Lock()
	defer t.mu.Unlock()

	t.saved = t.at
	t.pause = busyPause
	t.file, _ = os.OpenFile(filepath.Join(folder, outputFile), os.O_RDWR, 0) // without it, there is no output
	t.timer = time.AfterFunc(t.pause, t.tick)

	return t
}

// poll sends new output, and schedules the next poll.
func (t *tail) tick() {
	t.mu.Lock()
	defer t.mu.Unlock()

	if t.file == nil {
		return
	}

	t.pause = min(2*t.pause, idlePause)
	if t.read(false) {
		t.pause = busyPause
	}

	t.timer.Reset(t.pause)
}

// close stops the tail. final means that the process has exited, so that the rest of the output is sent first.
func (t *tail) close(last bool) {
	t.mu.Lock()
	defer t.mu.Unlock()

	t.timer.Stop()

	if t.file == nil {
		return
	}

	if last {
		t.read(true)
	}

	_ = t.file.Close() // it was only read and shortened
	t.file = nil
}

// addSecrets adds secrets to mask. The previous secrets stay masked, because the process still has them.
func (t *tail) mask(secrets []string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.secrets = slices.Compact(slices.Sorted(slices.Values(slices.Concat(t.secrets, secrets))))
	t.lines.SetSecrets(t.secrets)
}

// sendNote sends a line of the agent, in brackets, as part of the output.
func (t *tail) note(text string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.line(plugin.Line{Text: "[" + process.Mask(text, t.secrets) + "]"})
	t.flush()
}

// sendNewOutput sends new output as far as the rate allows, truncates a full file and saves the offset. It returns true
// if there was new output.
func (t *tail) read(last bool) bool {
	info, err := t.file.Stat()
	if err != nil {
		return false
	}

	size := info.Size()
	now := time.Now()
	if t.rewritten(size) {
		t.lines.Flush()
		t.at = 0
		t.seen = t.seen[:0]
	}

	t.credit = min(t.credit+int64(now.Sub(t.credited).Seconds()*rate), burst)
	t.credited = now
	news := size > t.at

	switch {
	case last:
		t.forward(size, false)
		t.skipTo(size - lastPart)
		t.forward(size, true)
		t.lines.Flush()
	case !t.online() || now.Sub(t.skipped) < time.Second: // a flood gets one note a second
	default:
		if size-t.at > burst {
			t.skipTo(size - max(t.credit, 0)/2)
			t.skipped = now
		}
		t.forward(size, false)
	}

	t.flush()
	t.shorten(size)
	t.save()

	return news
}

// wasTruncated reports whether the process has emptied the file, as "echo text >/dev/stderr" does.
func (t *tail) rewritten(size int64) bool {
	if size < t.at {
		return true
	}

	var now [32]byte
	n, _ := t.file.ReadAt(now[:len(t.seen)], t.at-int64(len(t.seen))) // a short read counts as a difference too
	return !bytes.Equal(now[:n], t.seen)
}

// skipTo advances the offset without sending the bytes in between, and counts them as lost.
func (t *tail) skipTo(at int64) {
	if at > t.at {
		t.lost = t.lost + at - t.at
		t.at = at
		t.seen = t.seen[:0]
	}
}

// forwardUpTo passes the bytes up to an offset to the line splitter. It stops when the credit is used up, unless
// ignoreRate is set.
func (t *tail) forward(to int64, all bool) {
	if t.at >= to && !all {
		return
	}

	if t.lost > 0 {
		t.lines.Skip(t.lost)
		t.lost = 0
	}

	buffer := make([]byte, 1<<10)
	for t.at < to && (all || t.credit > 0) {
		n, _ := t.file.ReadAt(buffer[:min(int64(len(buffer)), to-t.at)], t.at)
		if n == 0 {
			return // the file was emptied in the meantime
		}

		t.at += int64(n)
		t.credit -= int64(n)
		t.seen = append(t.seen[:0], buffer[max(n-32, 0):n]...)
		t.lines.Add(buffer[:n])
	}
}

// appendLine adds a line to the pending text, and sends the text when it is large enough for an event.
func (t *tail) line(l plugin.Line) {
	if l.Left > 0 {
		t.flush()
	}

	t.credit -= lineCost
	t.truncated = t.truncated || l.Cut || l.Left > 0
	t.text.WriteString(strings.ReplaceAll(l.Text, "\x00", "\ufffd"))
	t.text.WriteByte('\n')

	if t.text.Len() >= maxEvent {
		t.flush()
	}
}

func (t *tail) flush() {
	if t.text.Len() > 0 {
		t.send(t.text.String(), t.truncated)
		t.text.Reset()
		t.truncated = false
	}
}

// truncateIfFull removes the beginning of a full file. If the file system cannot do that, it empties the file, and a
// line that is written at that very moment is lost.
func (t *tail) shorten(size int64) {
	if size <= maxFile {
		return
	}

	cut := (size - keepFile) / block * block
	if collapse(t.file, cut) != nil {
		if info, err := t.file.Stat(); err == nil {
			size = info.Size()
		}

		cut = size

		if t.file.Truncate(0) != nil {
			return
		}
	}

	t.skipTo(cut)
	t.at -= cut
	t.seen = t.seen[:0]
}

// saveOffset stores how much was sent, for the next agent process.
func (t *tail) save() {
	at := max(t.at-int64(t.lines.Pending()), 0)
	if at == t.saved {
		return
	}

	if f, err := os.OpenFile(filepath.Join(t.folder, offsetFile), os.O_WRONLY|os.O_CREATE, 0o600); err == nil {
		_, _ = fmt.Fprintf(f, "%20d", at) // after an error, some lines are sent again
		_ = f.Close()
		t.saved = at
	}
}

// fileSize returns the size of the output file, or 0 if it is missing.
func (t *tail) size() int64 {
	if info, err := os.Stat(filepath.Join(t.folder, outputFile)); err == nil {
		return info.Size()
	}
	return 0
}

// recentLines returns the last lines of the file, whether they were sent or not.
func (t *tail) recent() *cause.Output { return t.since(0, func(string) bool { return true }) }

// linesSince is like recentLines, but returns only the wanted lines after an offset.
func (t *tail) since(size int64, wanted func(line string) bool) *cause.Output {
	var out cause.Output
	t.scan(size, lastPart, func(line string) {
		if wanted(line) {
			out.Add(line)
		}
	})
	return &out
}

// scanLines calls visit for each line after an offset, with its secrets masked. It reads at most the last maxBytes of
// the file.
func (t *tail) scan(size, limit int64, take func(line string)) {
	f, err := os.Open(filepath.Join(t.folder, outputFile))
	if err != nil {
		return
	}
	defer f.Close()

	t.mu.Lock()
	secrets := t.secrets
	t.mu.Unlock()

	lines := process.NewLines(secrets, func(l plugin.Line) {
		if l.Left == 0 {
			take(l.Text)
		}
	})

	end := t.size()
	from := max(end-limit, min(size, end))
	data := make([]byte, end-from)
	n, _ := f.ReadAt(data, from) // shorter if the file was truncated in the meantime

	if from > size {
		lines.Skip(from)
	}

	lines.Add(data[:n])
	lines.Flush()
}
