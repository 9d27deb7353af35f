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

// The limits of the output of a service, in bytes. A line counts lineCost more than its text.
const (
	maxFile  = 4 << 20   // of the file
	keepFile = 512 << 10 // what stays of a full file
	block    = 64 << 10  // a multiple of the blocks of file systems
	rate     = 16 << 10  // sent in a second
	burst    = 512 << 10 // sent at once after a quiet time
	lineCost = 48
	maxEvent = 16 << 10
	lastPart = 8 << 10 // of an ended process, sent in any case
)

// The pauses between two looks at the file: after new output, and without any.
const (
	busyPause = 50 * time.Millisecond
	idlePause = 250 * time.Millisecond
)

// createOutput creates the empty file for the output of a process. It belongs to its account, because programs open it
// again as /dev/stdout.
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

	mu        sync.Mutex
	file      *os.File // nil after close, or if it is missing
	timer     *time.Timer
	pause     time.Duration
	lines     process.Lines
	at, saved int64  // the next byte to read; the value in offsetFile
	seen      []byte // the bytes before at
	lost      int64  // bytes that are left out and not told yet
	credit    int64  // bytes that may be sent now
	credited  time.Time
	skipped   time.Time
	text      strings.Builder // not sent yet
	truncated bool
}

// follow begins where an earlier agent process ended.
func follow(folder string, secrets []string, online func() bool, send func(string, bool)) *tail {
	t := &tail{folder: folder, secrets: secrets, online: online, send: send, credit: burst, credited: time.Now()}
	t.lines = process.NewLines(secrets, t.line)

	if text, err := os.ReadFile(filepath.Join(folder, offsetFile)); err == nil {
		_, _ = fmt.Sscan(string(text), &t.at) // otherwise from the beginning
	}

	t.mu.Lock()
	defer t.mu.Unlock()

	t.saved = t.at
	t.pause = busyPause
	t.file, _ = os.OpenFile(filepath.Join(folder, outputFile), os.O_RDWR, 0) // without it, there is no output
	t.timer = time.AfterFunc(t.pause, t.tick)

	return t
}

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

// close ends the tail. With last, it sends the rest, because the process has ended.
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

// mask adds secrets. The former ones stay, because the process still has them.
func (t *tail) mask(secrets []string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.secrets = slices.Compact(slices.Sorted(slices.Values(slices.Concat(t.secrets, secrets))))
	t.lines.SetSecrets(t.secrets)
}

// note sends a line of the agent.
func (t *tail) note(text string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.line(plugin.Line{Text: "[" + process.Mask(text, t.secrets) + "]"})
	t.flush()
}

// read sends what is new, as far as the rate allows. It reports whether anything is new.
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

// rewritten reports whether the process has emptied the file, as "echo text >/dev/stderr" does.
func (t *tail) rewritten(size int64) bool {
	if size < t.at {
		return true
	}

	var now [32]byte
	n, _ := t.file.ReadAt(now[:len(t.seen)], t.at-int64(len(t.seen))) // less differs too
	return !bytes.Equal(now[:n], t.seen)
}

func (t *tail) skipTo(at int64) {
	if at > t.at {
		t.lost = t.lost + at - t.at
		t.at = at
		t.seen = t.seen[:0]
	}
}

// forward passes the bytes up to an offset on, while there is credit or if all are wanted.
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
			return // it was emptied meanwhile
		}

		t.at += int64(n)
		t.credit -= int64(n)
		t.seen = append(t.seen[:0], buffer[max(n-32, 0):n]...)
		t.lines.Add(buffer[:n])
	}
}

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

// shorten removes the beginning of a full file, or else all of it. A line that is written just then is lost in the
// second case.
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

// save stores how much was sent, for the next agent process.
func (t *tail) save() {
	at := max(t.at-int64(t.lines.Pending()), 0)
	if at == t.saved {
		return
	}

	if f, err := os.OpenFile(filepath.Join(t.folder, offsetFile), os.O_WRONLY|os.O_CREATE, 0o600); err == nil {
		_, _ = fmt.Fprintf(f, "%20d", at) // otherwise some lines are sent again
		_ = f.Close()
		t.saved = at
	}
}

// size returns that of the file; 0 if it is missing.
func (t *tail) size() int64 {
	if info, err := os.Stat(filepath.Join(t.folder, outputFile)); err == nil {
		return info.Size()
	}
	return 0
}

// recent returns the last lines of the file, sent or not.
func (t *tail) recent() *cause.Output { return t.since(0, func(string) bool { return true }) }

// since is recent for the wanted lines that were written after the file had a size.
func (t *tail) since(size int64, wanted func(line string) bool) *cause.Output {
	var out cause.Output
	t.scan(size, lastPart, func(line string) {
		if wanted(line) {
			out.Add(line)
		}
	})
	return &out
}

// scan passes on the masked lines that were written after the file had a size, as far as they are in its last bytes.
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
	n, _ := f.ReadAt(data, from) // less if it was shortened meanwhile

	if from > size {
		lines.Skip(from)
	}

	lines.Add(data[:n])
	lines.Flush()
}
