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
	maxFileSize    = 4 << 20
	keptFileSize   = 512 << 10 // what is kept of a full file
	blockSize      = 64 << 10  // a multiple of the blocks of file systems
	bytesPerSecond = 16 << 10  // what may be sent in a second
	burstBytes     = 512 << 10 // what may be sent at once after a quiet time
	lineCost       = 48
	maxEventSize   = 16 << 10
	finalBytes     = 8 << 10 // the last output of an exited process, which is always sent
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
	offset, savedOffset int64
	lastBytes           []byte // the bytes just before offset
	lost                int64  // the skipped bytes that no note has announced yet
	credit              int64  // the bytes that may be sent now
	creditedAt          time.Time
	skippedAt           time.Time
	pending             strings.Builder // the text that is not sent yet
	truncated           bool
}

// newTail starts sending the output file in a folder. It continues where an earlier agent process stopped.
func newTail(folder string, secrets []string, online func() bool, send func(string, bool)) *tail {
	t := &tail{folder: folder, secrets: secrets, online: online, send: send, credit: burstBytes, creditedAt: time.Now()}
	t.lines = process.NewLines(secrets, t.appendLine)

	if text, err := os.ReadFile(filepath.Join(folder, offsetFile)); err == nil {
		_, _ = fmt.Sscan(string(text), &t.offset) // after an error, the tail starts at the beginning
	}

	t.mu.Lock()
	defer t.mu.Unlock()

	t.savedOffset = t.offset
	t.pause = busyPause
	t.file, _ = os.OpenFile(filepath.Join(folder, outputFile), os.O_RDWR, 0) // without it, there is no output
	t.timer = time.AfterFunc(t.pause, t.poll)

	return t
}

// poll sends new output, and schedules the next poll.
func (t *tail) poll() {
	t.mu.Lock()
	defer t.mu.Unlock()

	if t.file == nil {
		return
	}

	t.pause = min(2*t.pause, idlePause)
	if t.sendNewOutput(false) {
		t.pause = busyPause
	}

	t.timer.Reset(t.pause)
}

// close stops the tail. final means that the process has exited, so that the rest of the output is sent first.
func (t *tail) close(final bool) {
	t.mu.Lock()
	defer t.mu.Unlock()

	t.timer.Stop()

	if t.file == nil {
		return
	}

	if final {
		t.sendNewOutput(true)
	}

	_ = t.file.Close() // it was only read and shortened
	t.file = nil
}

// addSecrets adds secrets to mask. The previous secrets stay masked, because the process still has them.
func (t *tail) addSecrets(secrets []string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.secrets = slices.Compact(slices.Sorted(slices.Values(slices.Concat(t.secrets, secrets))))
	t.lines.SetSecrets(t.secrets)
}

// sendNote sends a line of the agent, in brackets, as part of the output.
func (t *tail) sendNote(text string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.appendLine(plugin.Line{Text: "[" + process.Mask(text, t.secrets) + "]"})
	t.sendPending()
}

// sendNewOutput sends new output as far as the rate allows, truncates a full file and saves the offset. It returns true
// if there was new output.
func (t *tail) sendNewOutput(final bool) bool {
	info, err := t.file.Stat()
	if err != nil {
		return false
	}

	size := info.Size()
	now := time.Now()
	if t.wasTruncated(size) {
		t.lines.Flush()
		t.offset = 0
		t.lastBytes = t.lastBytes[:0]
	}

	t.credit = min(t.credit+int64(now.Sub(t.creditedAt).Seconds()*bytesPerSecond), burstBytes)
	t.creditedAt = now
	hasNew := size > t.offset

	switch {
	case final:
		t.forwardUpTo(size, false)
		t.skipTo(size - finalBytes)
		t.forwardUpTo(size, true)
		t.lines.Flush()
	case !t.online() || now.Sub(t.skippedAt) < time.Second: // a flood gets one note a second
	default:
		if size-t.offset > burstBytes {
			t.skipTo(size - max(t.credit, 0)/2)
			t.skippedAt = now
		}
		t.forwardUpTo(size, false)
	}

	t.sendPending()
	t.truncateIfFull(size)
	t.saveOffset()

	return hasNew
}

// wasTruncated reports whether the process has emptied the file, as "echo text >/dev/stderr" does.
func (t *tail) wasTruncated(size int64) bool {
	if size < t.offset {
		return true
	}

	var now [32]byte
	// a short read counts as a difference too
	n, _ := t.file.ReadAt(now[:len(t.lastBytes)], t.offset-int64(len(t.lastBytes)))
	return !bytes.Equal(now[:n], t.lastBytes)
}

// skipTo advances the offset without sending the bytes in between, and counts them as lost.
func (t *tail) skipTo(offset int64) {
	if offset > t.offset {
		t.lost = t.lost + offset - t.offset
		t.offset = offset
		t.lastBytes = t.lastBytes[:0]
	}
}

// forwardUpTo passes the bytes up to an offset to the line splitter. It stops when the credit is used up, unless
// ignoreRate is set.
func (t *tail) forwardUpTo(to int64, ignoreRate bool) {
	if t.offset >= to && !ignoreRate {
		return
	}

	if t.lost > 0 {
		t.lines.Skip(t.lost)
		t.lost = 0
	}

	buffer := make([]byte, 1<<10)
	for t.offset < to && (ignoreRate || t.credit > 0) {
		n, _ := t.file.ReadAt(buffer[:min(int64(len(buffer)), to-t.offset)], t.offset)
		if n == 0 {
			return // the file was emptied in the meantime
		}

		t.offset += int64(n)
		t.credit -= int64(n)
		t.lastBytes = append(t.lastBytes[:0], buffer[max(n-32, 0):n]...)
		t.lines.Add(buffer[:n])
	}
}

// appendLine adds a line to the pending text, and sends the text when it is large enough for an event.
func (t *tail) appendLine(l plugin.Line) {
	if l.Left > 0 {
		t.sendPending()
	}

	t.credit -= lineCost
	t.truncated = t.truncated || l.Cut || l.Left > 0
	t.pending.WriteString(strings.ReplaceAll(l.Text, "\x00", "\ufffd"))
	t.pending.WriteByte('\n')

	if t.pending.Len() >= maxEventSize {
		t.sendPending()
	}
}

func (t *tail) sendPending() {
	if t.pending.Len() > 0 {
		t.send(t.pending.String(), t.truncated)
		t.pending.Reset()
		t.truncated = false
	}
}

// truncateIfFull removes the beginning of a full file. If the file system cannot do that, it empties the file, and a
// line that is written at that very moment is lost.
func (t *tail) truncateIfFull(size int64) {
	if size <= maxFileSize {
		return
	}

	cut := (size - keptFileSize) / blockSize * blockSize
	if removeFilePrefix(t.file, cut) != nil {
		if info, err := t.file.Stat(); err == nil {
			size = info.Size()
		}

		cut = size

		if t.file.Truncate(0) != nil {
			return
		}
	}

	t.skipTo(cut)
	t.offset -= cut
	t.lastBytes = t.lastBytes[:0]
}

// saveOffset stores how much was sent, for the next agent process.
func (t *tail) saveOffset() {
	at := max(t.offset-int64(t.lines.Pending()), 0)
	if at == t.savedOffset {
		return
	}

	if f, err := os.OpenFile(filepath.Join(t.folder, offsetFile), os.O_WRONLY|os.O_CREATE, 0o600); err == nil {
		_, _ = fmt.Fprintf(f, "%20d", at) // after an error, some lines are sent again
		_ = f.Close()
		t.savedOffset = at
	}
}

// fileSize returns the size of the output file, or 0 if it is missing.
func (t *tail) fileSize() int64 {
	if info, err := os.Stat(filepath.Join(t.folder, outputFile)); err == nil {
		return info.Size()
	}
	return 0
}

// recentLines returns the last lines of the file, whether they were sent or not.
func (t *tail) recentLines() *cause.Output { return t.linesSince(0, func(string) bool { return true }) }

// linesSince is like recentLines, but returns only the wanted lines after an offset.
func (t *tail) linesSince(offset int64, wanted func(line string) bool) *cause.Output {
	var out cause.Output
	t.scanLines(offset, finalBytes, func(line string) {
		if wanted(line) {
			out.Add(line)
		}
	})
	return &out
}

// scanLines calls visit for each line after an offset, with its secrets masked. It reads at most the last maxBytes of
// the file.
func (t *tail) scanLines(offset, maxBytes int64, visit func(line string)) {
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
			visit(l.Text)
		}
	})

	end := t.fileSize()
	from := max(end-maxBytes, min(offset, end))
	data := make([]byte, end-from)
	n, _ := f.ReadAt(data, from) // shorter if the file was truncated in the meantime

	if from > offset {
		lines.Skip(from)
	}

	lines.Add(data[:n])
	lines.Flush()
}
