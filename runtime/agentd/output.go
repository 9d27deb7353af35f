package agentd

import (
	"strings"
	"sync"
	"time"

	"github.com/roboconf/workbench/runtime/agent"
	"github.com/roboconf/workbench/runtime/fsm"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/plugin"
	"github.com/roboconf/workbench/runtime/plugin/cause"
	"github.com/roboconf/workbench/runtime/plugin/logfile"
)

// The output of a recipe is buffered up to this size and for this long before it is sent (PL-72).
const (
	sendBytes = 16 << 10
	sendDelay = 200 * time.Millisecond
)

// outputSender buffers the output lines of a recipe for a short time, so that it does not send one message per line.
type outputSender struct {
	id   uint64
	post func(fsm.Event)

	mu      sync.Mutex
	streams [2]stream // out, err
	timer   *time.Timer
	ended   bool
}

// stream buffers the output of stdout or stderr.
type stream struct {
	text      strings.Builder
	offset    int64
	truncated bool
}

func newOutputSender(id uint64, post func(fsm.Event)) *outputSender {
	return &outputSender{id: id, post: post}
}

// addLine adds a line to the buffer. It is the Output function of a plugin.Call.
func (t *outputSender) line(l plugin.Line) {
	t.mu.Lock()
	defer t.mu.Unlock()

	if t.ended {
		return
	}

	s := &t.streams[0]
	if l.Stream == "err" {
		s = &t.streams[1]
	}

	s.truncated = s.truncated || l.Cut || l.Left > 0
	s.text.WriteString(l.Text)
	s.text.WriteByte('\n')

	if s.text.Len() >= sendBytes {
		t.flush(s)
		return
	}

	if t.timer == nil {
		t.timer = time.AfterFunc(sendDelay, t.due)
	}
}

func (t *outputSender) due() {
	t.mu.Lock()
	defer t.mu.Unlock()

	t.timer = nil

	if !t.ended {
		t.flushAll()
	}
}

// close sends the remaining output. Later lines are ignored.
func (t *outputSender) end() {
	t.mu.Lock()
	defer t.mu.Unlock()

	t.flushAll()
	t.ended = true

	if t.timer != nil {
		t.timer.Stop()
	}
}

func (t *outputSender) flushAll() {
	for k := range t.streams {
		t.flush(&t.streams[k])
	}
}

func (t *outputSender) flush(s *stream) {
	if s.text.Len() == 0 {
		return
	}

	name := "out"
	if s == &t.streams[1] {
		name = "err"
	}

	t.post(agent.Output{
		ID:        t.id,
		Stream:    name,
		Offset:    s.offset,
		Text:      strings.ReplaceAll(s.text.String(), "\x00", "\ufffd"),
		Truncated: s.truncated,
	})

	s.offset += int64(s.text.Len())
	s.text.Reset()
	s.truncated = false
}

// lazyLog is the log file of a call. The file is only created when there is something to write.
type lateLog struct {
	folder logfile.Folder
	view   agent.View
	op     lifecycle.Operation

	mu   sync.Mutex
	file *logfile.File
	err  error
	last cause.Output // the last lines of output; must only be read after close
}

func (l *lateLog) line(line plugin.Line) {
	l.mu.Lock()
	if l.file == nil && l.err == nil {
		l.file, l.err = l.folder.Create(l.view.Path, l.op, time.Now())
	}

	file := l.file
	l.last.AddFrom(line.Stream == "err", line.Text, time.Now())
	l.mu.Unlock()

	if file != nil {
		file.Line(line)
	}
}

func (l *lateLog) close(r plugin.Result) error {
	l.mu.Lock()
	defer l.mu.Unlock()

	if l.file == nil {
		return l.err
	}

	return l.file.Close(r)
}
