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

// These constants are the limits of PL-72, in bytes.
const (
	maxLine         = 16 << 10   // for one line
	maxForward      = 1 << 20    // for what one call passes to Output
	maxLog          = 4 << 20    // for what one call passes to Log
	maxChunk        = 64 << 10   // for one read
	minSegmentSize  = 512        // the minimum capacity of a segment, so that small chunks share one
	segmentOverhead = 64         // cost of a segment in addition to its bytes
	lineCost        = 16         // cost of a line in addition to its text
	secretMask      = "********" // replaces a secret
)

var streamNames = [...]string{"out", "err"}

// capture reads the output of a program. Two readers copy both streams into a limited buffer, and one goroutine
// forwards the buffer as lines. So a slow Output never blocks the program, and a gigabyte of output needs only a few
// megabytes of memory.
type capture struct {
	pipes     [2]*os.File
	readers   sync.WaitGroup
	forwarder sync.WaitGroup
	// stillOpen tells for each pipe that it was still open at the end of the drain. It is written before the readers
	// are done.
	stillOpen [2]bool

	mu     sync.Mutex
	buffer outputBuffer
	done   bool          // no more output follows
	wake   chan struct{} // signals new output; capacity 1
	lines  *lineSplitter
}

func newCapture(c *Command, out, errs *os.File) *capture {
	k := &capture{pipes: [2]*os.File{out, errs}, wake: make(chan struct{}, 1), lines: newLineSplitter(c)}
	k.buffer.halfLimit = maxForward / 2
	if c.Log != nil {
		k.buffer.halfLimit = maxLog / 2
	}

	for i := range k.pipes {
		k.readers.Go(func() { k.readPipe(i) })
	}

	k.forwarder.Go(k.forwardOutput)
	return k
}

// readPipe copies one stream into the buffer until the pipe is closed or its deadline has passed.
func (k *capture) readPipe(stream int) {
	buf := make([]byte, maxChunk)
	for {
		n, err := k.pipes[stream].Read(buf)
		if n > 0 {
			k.mu.Lock()
			headGrew := k.buffer.add(stream, buf[:n])
			k.mu.Unlock()
			if headGrew {
				k.wakeForwarder()
			}
		}

		if err != nil {
			k.stillOpen[stream] = errors.Is(err, os.ErrDeadlineExceeded)
			return
		}
	}
}

// wakeForwarder tells the forwarding goroutine that there is new output. It never blocks.
func (k *capture) wakeForwarder() {
	select {
	case k.wake <- struct{}{}:
	default: // the goroutine has not received the last signal yet, so it will see this output too
	}
}

// close finishes the capture after the program has exited. If other processes have the pipes open, it reads the pipes
// until the drain time is over, and returns true.
func (k *capture) close(drain time.Duration) (stillOpen bool) {
	until := time.Now().Add(drain)
	for _, p := range k.pipes {
		_ = p.SetReadDeadline(until) // pipes have deadlines
	}

	k.readers.Wait()

	for _, p := range k.pipes {
		_ = p.Close() // the pipes are only read, so nothing is lost
	}

	k.mu.Lock()
	k.done = true
	k.mu.Unlock()

	k.wakeForwarder()
	k.forwarder.Wait()
	return k.stillOpen[0] || k.stillOpen[1]
}

// forwardOutput forwards the beginning of the output as it arrives, and the end of the output when everything has been
// read.
func (k *capture) forwardOutput() {
	for range k.wake {
		for {
			k.mu.Lock()
			segments := k.buffer.head
			done := k.done
			k.buffer.head = nil
			k.buffer.headCost = 0
			k.mu.Unlock()

			for _, s := range segments {
				k.lines.add(s.stream, s.data)
			}

			if done {
				k.lines.skip(k.buffer.lost)
				for _, s := range k.buffer.tail {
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
func (s segment) cost() int { return cap(s.data) + segmentOverhead }

// outputBuffer keeps the first and the last halfLimit bytes of the output. It uses at most four times that much memory,
// whatever the sizes of the writes.
type outputBuffer struct {
	halfLimit int
	head      []segment // the part of the beginning that has not been forwarded yet
	headCost  int       // the memory that head uses
	headBytes int       // the bytes of the beginning so far, forwarded or not
	tail      []segment
	tailCost  int   // the memory that tail uses
	lost      int64 // bytes left out between head and tail
}

// add stores a copy of data. It returns true if head has grown.
func (s *outputBuffer) add(stream int, data []byte) (headGrew bool) {
	if s.tailCost == 0 && s.headBytes < s.halfLimit && s.headCost < 2*s.halfLimit {
		n := min(len(data), s.halfLimit-s.headBytes)
		more := 0
		s.head, more = appendSegment(s.head, stream, data[:n], nil)
		s.headCost += more
		s.headBytes += n
		data = data[n:]
		headGrew = true
	}

	if len(data) == 0 {
		return headGrew
	}

	var spare []byte
	for len(s.tail) > 0 && s.tailCost+len(data) > s.halfLimit {
		s.tailCost -= s.tail[0].cost()
		s.lost += int64(len(s.tail[0].data))
		spare = s.tail[0].data
		s.tail[0] = segment{}
		s.tail = s.tail[1:] // append moves the rest to a new array now and then
	}

	more := 0
	s.tail, more = appendSegment(s.tail, stream, data, spare)
	s.tailCost += more

	return headGrew
}

// appendSegment appends a copy of data to list, and returns the list with the additional memory cost. It uses the last
// segment if that has room, because many small writes should not need a segment each. Otherwise it reuses spare if that
// has the right size, or allocates a new segment.
func appendSegment(list []segment, stream int, data, spare []byte) ([]segment, int) {
	if n := len(list) - 1; n >= 0 && list[n].stream == stream && len(list[n].data)+len(data) <= cap(list[n].data) {
		list[n].data = append(list[n].data, data...)
		return list, 0
	}

	if cap(spare) < len(data) || cap(spare) > 2*len(data) {
		spare = make([]byte, 0, max(len(data), minSegmentSize))
	}

	s := segment{stream, append(spare[:0], data...)}
	return append(list, s), s.cost()
}

// lineSplitter splits streams into lines, masks secrets, replaces invalid characters and forwards the lines. It is used
// by one goroutine.
type lineSplitter struct {
	output, log   func(plugin.Line)
	secrets       *strings.Replacer // nil without secrets
	longestSecret int               // length of the longest secret
	partial       [2][]byte         // the incomplete line of each stream
	// skipLine tells for each stream that the rest of the current line is ignored, because its beginning was already
	// forwarded or lost.
	skipLine [2]bool
	limiter  limiter
}

func newLineSplitter(c *Command) *lineSplitter {
	l := &lineSplitter{output: c.Output, log: c.Log}
	l.secrets, l.longestSecret = newMasker(c.Secrets)
	l.limiter.output = func(line plugin.Line) {
		if l.output != nil {
			l.output(line)
		}
	}

	return l
}

// add takes the next bytes of a stream, and forwards each line that is complete or too long.
func (l *lineSplitter) add(stream int, data []byte) {
	for len(data) > 0 {
		piece, rest, whole := cutLine(data)
		data = rest

		if !l.skipLine[stream] {
			// A secret that begins before the limit of the line may end after it, so this number of additional bytes
			// is kept until it is masked.
			if room := maxLine + l.longestSecret + utf8.UTFMax - len(l.partial[stream]); len(piece) > room {
				l.partial[stream] = append(l.partial[stream], piece[:room]...)
				l.finishLine(stream, true)
				l.skipLine[stream] = !whole
				continue
			}
			l.partial[stream] = append(l.partial[stream], piece...)
		}

		if whole {
			if !l.skipLine[stream] {
				l.finishLine(stream, false)
			}
			l.skipLine[stream] = false
		}
	}
}

// cutLine splits data at its first line break. complete is false if there is none.
func cutLine(data []byte) (piece, rest []byte, complete bool) {
	for i, b := range data {
		if b == '\n' {
			return data[:i], data[i+1:], true
		}
	}
	return data, nil, false
}

// finishLine forwards the current line of a stream, which is either complete or cut.
func (l *lineSplitter) finishLine(stream int, cut bool) {
	text := strings.TrimSuffix(string(l.partial[stream]), "\r")
	l.partial[stream] = l.partial[stream][:0]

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

	l.forward(plugin.Line{Stream: streamNames[stream], Text: text, Cut: cut})
}

func (l *lineSplitter) forward(line plugin.Line) {
	if l.log != nil {
		l.log(line)
	}
	if l.output != nil {
		l.limiter.add(line)
	}
}

// Lines turns a stream of any length into lines with masked secrets, like the output of a program.
type Lines struct{ lines *lineSplitter }

// NewLines returns Lines that pass each line to a function.
func NewLines(secrets []string, handle func(plugin.Line)) Lines {
	return Lines{newLineSplitter(&Command{Secrets: secrets, Log: handle})}
}

// SetSecrets replaces the secrets that are masked.
func (l Lines) SetSecrets(secrets []string) {
	l.lines.secrets, l.lines.longestSecret = newMasker(secrets)
}

// Add adds the next bytes.
func (l Lines) Add(data []byte) { l.lines.add(0, data) }

// Skip records that bytes of the stream were lost. The lines around the gap are dropped, because they may contain half
// a secret.
func (l Lines) Skip(lost int64) {
	lost += int64(l.Pending())
	l.lines.partial[0] = l.lines.partial[0][:0]
	l.lines.skip(lost)
}

// Pending returns the length of the incomplete line.
func (l Lines) Pending() int { return len(l.lines.partial[0]) }

// Flush forwards the incomplete line.
func (l Lines) Flush() {
	l.lines.close()
	l.lines.skipLine[0] = false
}

// skip handles a gap of lost bytes. It forwards the lines before the gap as cut lines, and ignores the rest of the
// lines after it.
func (l *lineSplitter) skip(lost int64) {
	if lost == 0 {
		return
	}

	for i := range l.partial {
		if len(l.partial[i]) > 0 {
			l.finishLine(i, true)
		}
		l.skipLine[i] = true
	}

	if l.log != nil {
		l.log(gapLine(lost))
	}

	l.limiter.lost += lost
}

// close forwards the incomplete lines, and the end of the output that the limiter has kept.
func (l *lineSplitter) close() {
	for i := range l.partial {
		if len(l.partial[i]) > 0 {
			l.finishLine(i, false)
		}
	}
	l.limiter.close()
}

// gapLine returns the note that replaces lost bytes.
func gapLine(lost int64) plugin.Line {
	return plugin.Line{
		Stream: streamNames[0],
		Text:   "[... " + strconv.FormatInt(lost, 10) + " bytes left out ...]",
		Left:   lost,
	}
}

// limiter forwards the first half of maxForward immediately, and the last half when it is closed. Each line counts
// lineCost bytes in addition to its text, so that a gigabyte of empty lines does not become millions of lines.
type limiter struct {
	output   func(plugin.Line)
	headSize int
	tail     []plugin.Line
	tailSize int
	lost     int64 // bytes of the recipe left out before tail
}

// add forwards a line if it belongs to the first half. Otherwise it keeps the line in tail, and drops the oldest lines
// that no longer fit.
func (l *limiter) add(line plugin.Line) {
	n := len(line.Text) + lineCost
	if len(l.tail) == 0 && l.lost == 0 && l.headSize+n <= maxForward/2 {
		l.headSize += n
		l.output(line)
		return
	}

	l.tail = append(l.tail, line)
	l.tailSize += n

	first := 0
	for ; l.tailSize > maxForward/2; first++ {
		gone := len(l.tail[first].Text)
		l.tailSize -= gone + lineCost
		l.lost += int64(gone) + 1
	}

	l.tail = l.tail[first:] // append moves the rest to a new array now and then, so removed lines are freed
}

// close forwards a note about the lost bytes, followed by the lines in tail.
func (l *limiter) close() {
	if l.lost > 0 {
		l.output(gapLine(l.lost))
	}

	for _, line := range l.tail {
		l.output(line)
	}

	l.tail = nil
}

// newMasker returns a replacer that masks secrets, the longest first, and the length of the longest secret. The lines
// of a secret are also masked separately.
func newMasker(secrets []string) (*strings.Replacer, int) {
	var pairs []string
	longest := 0
	for _, s := range sortSecrets(secrets) {
		pairs = append(pairs, s, secretMask)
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

	if replacer, _ := newMasker(secrets); replacer != nil {
		return replacer.Replace(text)
	}

	return text
}

// MaskText is like Mask for a text that can be translated.
func MaskText(text i18n.Text, secrets []string) i18n.Text {
	return text.Mask(func(s string) string { return Mask(s, secrets) })
}
