package process

import (
	"errors"
	"os"
	"strconv"
	"strings"
	"sync"
	"time"
	"unicode/utf8"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/plugin"
)

// The limits of PL-72, in bytes.
const (
	maxLine    = 16 << 10   // of one line
	maxForward = 1 << 20    // of one call, passed to Output
	maxLog     = 4 << 20    // of one call, passed to Log
	maxChunk   = 64 << 10   // of one read
	minRoom    = 512        // of a segment, so that small chunks share one
	overhead   = 64         // cost of a segment in addition to its bytes
	lineCost   = 16         // cost of a line in addition to its text
	mask       = "********" // replaces a secret
)

var streams = [...]string{"out", "err"}

// capture reads the output of a program. Two readers copy everything within limits, and one goroutine passes it on as
// lines. So a slow Output never blocks the program, and a gigabyte of output needs only a few megabytes of memory.
type capture struct {
	pipes     [2]*os.File
	readers   sync.WaitGroup
	forwarder sync.WaitGroup
	held      [2]bool // the pipe was still open at the end of the drain; written before readers are done

	mu    sync.Mutex
	kept  store
	done  bool          // no more output follows
	wake  chan struct{} // signals new output; capacity 1
	lines *lines
}

func newCapture(c *Command, out, errs *os.File) *capture {
	k := &capture{pipes: [2]*os.File{out, errs}, wake: make(chan struct{}, 1), lines: newLines(c)}
	k.kept.half = maxForward / 2
	if c.Log != nil {
		k.kept.half = maxLog / 2
	}

	for i := range k.pipes {
		k.readers.Go(func() { k.read(i) })
	}

	k.forwarder.Go(k.forward)
	return k
}

func (k *capture) read(stream int) {
	buf := make([]byte, maxChunk)
	for {
		n, err := k.pipes[stream].Read(buf)
		if n > 0 {
			k.mu.Lock()
			news := k.kept.add(stream, buf[:n])
			k.mu.Unlock()
			if news {
				k.nudge()
			}
		}

		if err != nil {
			k.held[stream] = errors.Is(err, os.ErrDeadlineExceeded)
			return
		}
	}
}

func (k *capture) nudge() {
	select {
	case k.wake <- struct{}{}:
	default: // the goroutine has not received the last signal yet, so it will see this output too
	}
}

// close ends the capture after the program has ended. If other processes have the pipes open, it reads them until the
// end of the drain. It reports whether there are such processes.
func (k *capture) close(drain time.Duration) (held bool) {
	until := time.Now().Add(drain)
	for _, p := range k.pipes {
		_ = p.SetReadDeadline(until) // pipes have deadlines
	}

	k.readers.Wait()

	for _, p := range k.pipes {
		_ = p.Close() // they are only read
	}

	k.mu.Lock()
	k.done = true
	k.mu.Unlock()

	k.nudge()
	k.forwarder.Wait()
	return k.held[0] || k.held[1]
}

// forward passes on the beginning of the output when it arrives, and the end of the output when everything was read.
func (k *capture) forward() {
	for range k.wake {
		for {
			k.mu.Lock()
			segments := k.kept.head
			done := k.done
			k.kept.head = nil
			k.kept.held = 0
			k.mu.Unlock()

			for _, s := range segments {
				k.lines.add(s.stream, s.data)
			}

			if done {
				k.lines.skip(k.kept.lost)
				for _, s := range k.kept.tail {
					k.lines.add(s.stream, s.data)
				}
				k.lines.close()
				return
			}

			if len(segments) == 0 {
				break
			}
		}
	}
}

// segment is a part of the output of one stream.
type segment struct {
	stream int
	data   []byte
}

// cost returns the memory that a segment uses.
func (s segment) cost() int { return cap(s.data) + overhead }

// store keeps the beginning and the end of the output, half bytes each. Its memory is at most four times as much,
// whatever the sizes of the writes.
type store struct {
	half int
	head []segment // not passed on yet
	held int       // cost of head
	used int       // bytes of the beginning, passed on or not
	tail []segment
	size int   // cost of tail
	lost int64 // bytes left out between head and tail
}

// add stores a copy of data. It reports whether head has grown.
func (s *store) add(stream int, data []byte) (news bool) {
	if s.size == 0 && s.used < s.half && s.held < 2*s.half {
		n := min(len(data), s.half-s.used)
		more := 0
		s.head, more = push(s.head, stream, data[:n], nil)
		s.held += more
		s.used += n
		data = data[n:]
		news = true
	}

	if len(data) == 0 {
		return news
	}

	var spare []byte
	for len(s.tail) > 0 && s.size+len(data) > s.half {
		s.size -= s.tail[0].cost()
		s.lost += int64(len(s.tail[0].data))
		spare = s.tail[0].data
		s.tail[0] = segment{}
		s.tail = s.tail[1:] // append moves the rest to a new array now and then
	}

	more := 0
	s.tail, more = push(s.tail, stream, data, spare)
	s.size += more

	return news
}

// push appends a copy of data: to the last segment if it has room, because many small writes should not need a
// segment each, otherwise to spare if it has the right size, otherwise to a new segment. It returns the additional
// cost.
func push(list []segment, stream int, data, spare []byte) ([]segment, int) {
	if n := len(list) - 1; n >= 0 && list[n].stream == stream && len(list[n].data)+len(data) <= cap(list[n].data) {
		list[n].data = append(list[n].data, data...)
		return list, 0
	}

	if cap(spare) < len(data) || cap(spare) > 2*len(data) {
		spare = make([]byte, 0, max(len(data), minRoom))
	}

	s := segment{stream, append(spare[:0], data...)}
	return append(list, s), s.cost()
}

// lines splits streams into lines, masks secrets, replaces invalid characters and passes the lines on. It is used by
// one goroutine.
type lines struct {
	output, log func(plugin.Line)
	secrets     *strings.Replacer // nil without secrets
	longest     int               // length of the longest secret
	part        [2][]byte         // the incomplete line of each stream
	drop        [2]bool           // ignore the rest of the current line, because its beginning was already passed on or lost
	limit       limiter
}

func newLines(c *Command) *lines {
	l := &lines{output: c.Output, log: c.Log}
	l.secrets, l.longest = masker(c.Secrets)
	l.limit.output = func(line plugin.Line) {
		if l.output != nil {
			l.output(line)
		}
	}

	return l
}

func (l *lines) add(stream int, data []byte) {
	for len(data) > 0 {
		piece, rest, whole := cutLine(data)
		data = rest

		if !l.drop[stream] {
			// A secret that begins before the limit of the line may end after it, so this number of additional bytes
			// is kept until it is masked.
			if room := maxLine + l.longest + utf8.UTFMax - len(l.part[stream]); len(piece) > room {
				l.part[stream] = append(l.part[stream], piece[:room]...)
				l.end(stream, true)
				l.drop[stream] = !whole
				continue
			}
			l.part[stream] = append(l.part[stream], piece...)
		}

		if whole {
			if !l.drop[stream] {
				l.end(stream, false)
			}
			l.drop[stream] = false
		}
	}
}

// cutLine returns the text up to the end of the line.
func cutLine(data []byte) (piece, rest []byte, whole bool) {
	for i, b := range data {
		if b == '\n' {
			return data[:i], data[i+1:], true
		}
	}
	return data, nil, false
}

// end passes on a line that is complete or too long.
func (l *lines) end(stream int, cut bool) {
	text := strings.TrimSuffix(string(l.part[stream]), "\r")
	l.part[stream] = l.part[stream][:0]

	if l.secrets != nil {
		text = l.secrets.Replace(text)
	}

	text = strings.ToValidUTF8(text, "\uFFFD")
	if len(text) > maxLine {
		n := maxLine
		for !utf8.RuneStart(text[n]) {
			n--
		}
		text = text[:n]
		cut = true
	}

	l.forward(plugin.Line{Stream: streams[stream], Text: text, Cut: cut})
}

func (l *lines) forward(line plugin.Line) {
	if l.log != nil {
		l.log(line)
	}
	if l.output != nil {
		l.limit.add(line)
	}
}

// Lines turns a stream of any length into masked lines, like the output of a program.
type Lines struct{ lines *lines }

// NewLines returns Lines that pass each line to a function.
func NewLines(secrets []string, take func(plugin.Line)) Lines {
	return Lines{newLines(&Command{Secrets: secrets, Log: take})}
}

// SetSecrets replaces the secrets that are masked.
func (l Lines) SetSecrets(secrets []string) { l.lines.secrets, l.lines.longest = masker(secrets) }

// Add adds the next bytes.
func (l Lines) Add(data []byte) { l.lines.add(0, data) }

// Skip tells that bytes are left out. The lines around them are dropped, because they may contain half a secret.
func (l Lines) Skip(lost int64) {
	lost += int64(l.Pending())
	l.lines.part[0] = l.lines.part[0][:0]
	l.lines.skip(lost)
}

// Pending returns the length of the incomplete line.
func (l Lines) Pending() int { return len(l.lines.part[0]) }

// Flush passes the incomplete line on.
func (l Lines) Flush() {
	l.lines.close()
	l.lines.drop[0] = false
}

// skip handles bytes that were left out: the lines around them are incomplete.
func (l *lines) skip(lost int64) {
	if lost == 0 {
		return
	}

	for i := range l.part {
		if len(l.part[i]) > 0 {
			l.end(i, true)
		}
		l.drop[i] = true
	}

	if l.log != nil {
		l.log(gap(lost))
	}

	l.limit.lost += lost
}

func (l *lines) close() {
	for i := range l.part {
		if len(l.part[i]) > 0 {
			l.end(i, false)
		}
	}
	l.limit.close()
}

// gap returns the line that replaces lost bytes.
func gap(lost int64) plugin.Line {
	return plugin.Line{
		Stream: streams[0],
		Text:   "[... " + strconv.FormatInt(lost, 10) + " bytes left out ...]",
		Left:   lost,
	}
}

// limiter passes on the first half of maxForward immediately, and the last half at the end. Each line counts lineCost
// bytes in addition to its text, so that a gigabyte of empty lines does not become millions of lines.
type limiter struct {
	output func(plugin.Line)
	used   int
	tail   []plugin.Line
	size   int   // size of tail
	lost   int64 // bytes of the recipe left out before tail
}

func (l *limiter) add(line plugin.Line) {
	n := len(line.Text) + lineCost
	if len(l.tail) == 0 && l.lost == 0 && l.used+n <= maxForward/2 {
		l.used += n
		l.output(line)
		return
	}

	l.tail = append(l.tail, line)
	l.size += n

	first := 0
	for ; l.size > maxForward/2; first++ {
		gone := len(l.tail[first].Text)
		l.size -= gone + lineCost
		l.lost += int64(gone) + 1
	}

	l.tail = l.tail[first:] // append moves the rest to a new array now and then, so removed lines are freed
}

func (l *limiter) close() {
	if l.lost > 0 {
		l.output(gap(l.lost))
	}

	for _, line := range l.tail {
		l.output(line)
	}

	l.tail = nil
}

// masker returns a replacer for secrets, the longest first, and the length of the longest one. The lines of a secret
// are also masked separately.
func masker(secrets []string) (*strings.Replacer, int) {
	var pairs []string
	longest := 0
	for _, s := range bySize(secrets) {
		pairs = append(pairs, s, mask)
		longest = max(longest, len(s))
	}

	if len(pairs) == 0 {
		return nil, 0
	}

	return strings.NewReplacer(pairs...), longest
}

// Mask replaces the secrets in a text, as in the output of a program.
func Mask(text string, secrets []string) string {
	if text == "" || len(secrets) == 0 {
		return text
	}

	if replacer, _ := masker(secrets); replacer != nil {
		return replacer.Replace(text)
	}

	return text
}

// MaskText is Mask for a text that can be translated.
func MaskText(text i18n.Text, secrets []string) i18n.Text {
	return text.Mask(func(s string) string { return Mask(s, secrets) })
}
