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
	closed  bool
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
func (o *outputSender) addLine(l plugin.Line) {
	o.mu.Lock()
	defer o.mu.Unlock()

	if o.closed {
		return
	}

	s := &o.streams[0]
	if l.Stream == "err" {
		s = &o.streams[1]
	}

	s.truncated = s.truncated || l.Cut || l.Left > 0
	s.text.WriteString(l.Text)
	s.text.WriteByte('\n')

	if s.text.Len() >= sendBytes {
		o.flush(s)
		return
	}

	if o.timer == nil {
		o.timer = time.AfterFunc(sendDelay, o.flushOnTimer)
	}
}

func (o *outputSender) flushOnTimer() {
	o.mu.Lock()
	defer o.mu.Unlock()

	o.timer = nil

	if !o.closed {
		o.flushAll()
	}
}

// close sends the remaining output. Later lines are ignored.
func (o *outputSender) close() {
	o.mu.Lock()
	defer o.mu.Unlock()

	o.flushAll()
	o.closed = true

	if o.timer != nil {
		o.timer.Stop()
	}
}

func (o *outputSender) flushAll() {
	for k := range o.streams {
		o.flush(&o.streams[k])
	}
}

// flush posts the buffered text of a stream as an agent.Output event, then empties the buffer and advances the offset.
// Zero bytes are replaced by U+FFFD. It posts nothing if the buffer is empty.
func (o *outputSender) flush(s *stream) {
	if s.text.Len() == 0 {
		return
	}

	name := "out"
	if s == &o.streams[1] {
		name = "err"
	}

	o.post(agent.Output{
		ID:        o.id,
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
type lazyLog struct {
	folder logfile.Folder
	view   agent.View
	op     lifecycle.Operation

	mu   sync.Mutex
	file *logfile.File
	err  error
	last cause.Output // the last lines of output; must only be read after close
}

func (l *lazyLog) writeLine(line plugin.Line) {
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

func (l *lazyLog) close(r plugin.Result) error {
	l.mu.Lock()
	defer l.mu.Unlock()

	if l.file == nil {
		return l.err
	}

	return l.file.Close(r)
}
