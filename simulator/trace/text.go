package trace

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/lifecycle"
)

// Widths of the columns. They are constant, so that each line can be printed before the next one is known.
const (
	timeWidth = 10
	pathWidth = 24
	moveWidth = 28
)

// Word returns the short name of a state, as in "started" for DEPLOYED_STARTED.
func Word(state string) string {
	if s, err := lifecycle.ParseState(state); err == nil {
		return s.Word()
	}
	return state
}

// String returns the entry as a line of the text form: virtual seconds, instance, change of state, reason. A problem is
// marked with "!".
func (e Entry) String() string { return string(e.appendText(nil)) }

func (e Entry) appendText(b []byte) []byte {
	b = append(appendSeconds(b, e.At), ' ')
	b = padColumn(append(b, e.Path...), len(b), pathWidth)
	b = padColumn(e.appendMove(b), len(b), moveWidth)
	if e.Problem {
		b = append(b, "! "...)
	}

	return bytes.TrimRight(append(b, strings.ReplaceAll(e.Text, "\n", " ")...), " ")
}

// Seconds returns a time in the text form: "12.345s", right-aligned.
func Seconds(at time.Duration) string { return string(appendSeconds(nil, at)) }

func appendSeconds(b []byte, at time.Duration) []byte {
	ms := at.Milliseconds()
	if ms < 0 {
		return fmt.Appendf(b, "%*.3fs", timeWidth-1, at.Seconds())
	}

	var room [24]byte
	text := append(strconv.AppendInt(room[:0], ms/1000, 10), '.',
		byte('0'+ms/100%10), byte('0'+ms/10%10), byte('0'+ms%10), 's')

	return append(append(b, blanks[:max(timeWidth-len(text), 0)]...), text...)
}

func (e Entry) appendMove(b []byte) []byte {
	switch {
	case e.Kind == State && e.From == "":
		return append(b, "new"...)
	case e.Kind == State && e.To == "":
		return append(b, "gone"...)
	case e.Kind == State:
		return append(append(append(b, Word(e.From)...), " -> "...), Word(e.To)...)
	case e.Kind == Recipe:
		return append(append(append(b, e.From...), ' '), e.To...)
	}

	return append(b, e.Kind...)
}

var blanks = strings.Repeat(" ", moveWidth+1)

// padColumn pads the column that begins at the offset from to the given width, and adds a space. A longer text shifts
// the rest of the line.
func padColumn(b []byte, from, width int) []byte {
	return append(b, blanks[:1+max(width-utf8.RuneCount(b[from:]), 0)]...)
}

// WriteText writes the text form, one line for each entry.
func (t *Trace) WriteText(w io.Writer) error {
	out := bufio.NewWriter(w)
	for e := range t.Since(0) {
		if _, err := out.Write(append(e.appendText(out.AvailableBuffer()), '\n')); err != nil {
			return i18n.Errorf("write trace: %w", err)
		}
	}
	return out.Flush()
}

// entryJSON is the JSON form of an entry.
type entryJSON struct {
	Ms      int64     `json:"ms"`
	Kind    string    `json:"kind"`
	Path    string    `json:"path,omitempty"`
	From    string    `json:"from,omitempty"`
	To      string    `json:"to,omitempty"`
	Text    i18n.Text `json:"text,omitempty"`
	Problem bool      `json:"problem,omitempty"`
}

// MarshalJSON returns an entry as written by WriteJSON.
func (e Entry) MarshalJSON() ([]byte, error) {
	return json.Marshal(e.toJSON())
}

func (e Entry) toJSON() entryJSON {
	return entryJSON{e.At.Milliseconds(), e.Kind, e.Path, e.From, e.To, cmp.Or(e.Words, i18n.Raw(e.Text)), e.Problem}
}

// UnmarshalJSON reads the result of MarshalJSON. The number of an entry is its position in the trace.
func (e *Entry) UnmarshalJSON(data []byte) error {
	var j entryJSON
	if err := i18n.Unmarshal(data, &j); err != nil {
		return err
	}

	*e = Entry{
		At:      time.Duration(j.Ms) * time.Millisecond,
		Kind:    j.Kind,
		Path:    j.Path,
		From:    j.From,
		To:      j.To,
		Text:    j.Text.String(),
		Words:   j.Text,
		Problem: j.Problem,
	}

	return nil
}

// formatVersion is the version of the file format. Only the first entry contains it, and files without it have version
// 1.
const formatVersion = 1

// Encoder writes the file format: one JSON object per line and entry.
type Encoder struct {
	// Texts makes the encoder include the translatable form of each text, so that a reader can translate it.
	Texts bool

	lines      *json.Encoder
	wroteFirst bool
}

// NewEncoder returns an encoder for a new file.
func NewEncoder(w io.Writer) *Encoder {
	lines := json.NewEncoder(w)
	lines.SetEscapeHTML(false)
	return &Encoder{lines: lines}
}

// Encode writes the next entry.
func (w *Encoder) Encode(e Entry) error {
	line := lineJSON{entryJSON: e.toJSON()}
	if !w.wroteFirst {
		w.wroteFirst = true
		line.Format = formatVersion
	}

	if !w.Texts && line.Format == 0 {
		return w.lines.Encode(e)
	}
	if !w.Texts {
		return w.lines.Encode(line)
	}

	data, err := i18n.Marshal(line)
	if err != nil {
		return err
	}

	return w.lines.Encode(json.RawMessage(data))
}

// lineJSON is a line of a file.
type lineJSON struct {
	entryJSON
	Format int `json:"format,omitempty"`
}

// WriteJSON writes one JSON object for each entry, one on each line.
func (t *Trace) WriteJSON(w io.Writer) error { return t.writeJSON(w, false) }

// WriteTranslatable is like WriteJSON, but includes the translatable form of each text; see Encoder.Texts.
func (t *Trace) WriteTranslatable(w io.Writer) error { return t.writeJSON(w, true) }

func (t *Trace) writeJSON(w io.Writer, texts bool) error {
	out := bufio.NewWriter(w)
	lines := NewEncoder(out)
	lines.Texts = texts
	for e := range t.Since(0) {
		if err := lines.Encode(e); err != nil {
			return i18n.Errorf("write trace: %w", err)
		}
	}

	return out.Flush()
}

// Read reads a trace that WriteJSON wrote. It rejects newer versions of the format.
func Read(r io.Reader) (*Trace, error) {
	t := &Trace{}
	lines := json.NewDecoder(r)
	for {
		var e Entry
		var err error
		if t.n == 0 {
			err = readFirst(lines, &e)
		} else {
			err = lines.Decode(&e)
		}

		switch {
		case err == io.EOF:
			return t, nil
		case err != nil:
			return nil, i18n.Errorf("read entry %d of a trace: %w", t.n, err)
		case e.Kind == "" || e.At < 0:
			return nil, i18n.Errorf("read entry %d of a trace: it has no kind or a time before the beginning", t.n)
		}

		t.Add(e)
	}
}

// readFirst reads the first line, which contains the version of the format.
func readFirst(lines *json.Decoder, e *Entry) error {
	var line json.RawMessage
	if err := lines.Decode(&line); err != nil {
		return err
	}

	var head struct {
		Format int `json:"format"`
	}
	if err := json.Unmarshal(line, &head); err != nil {
		return err
	}

	if head.Format > formatVersion {
		return i18n.Errorf("its format is %d, this version reads up to %d: use a newer roboconf",
			head.Format, formatVersion)
	}

	return json.Unmarshal(line, e)
}
