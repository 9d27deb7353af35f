// Package trace records the events of a run, in order.
package trace

import (
	"crypto/sha256"
	"encoding/hex"
	"hash"
	"iter"
	"slices"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
)

// The kinds of entries.
const (
	State     = "state"     // the state of an instance changed: From, To
	Recipe    = "recipe"    // a recipe started or ended: From is the operation, To is Began, Ended or Failed
	Message   = "message"   // a message was sent or received; only recorded on request
	Operation = "operation" // an operation was requested or refused
	Fault     = "fault"     // a fault was injected or ended
	Machine   = "machine"   // a machine was created, an agent started or ended
	Note      = "note"      // any other event
)

// The values of To in an entry of kind Recipe.
const (
	Began  = "began"
	Ended  = "ended"
	Failed = "failed"
)

// Promoted is the value of To in an entry of kind Note about a standby that becomes the primary.
const Promoted = "promoted"

// Entry is one recorded event. It is immutable.
type Entry struct {
	Seq     int           // from 0
	At      time.Duration // virtual time, in whole milliseconds
	Kind    string        // one of the constants above
	Path    string        // the instance, if any
	From    string        // for the kind State, the previous state
	To      string        // for the kind State, the new state; "" when the instance is gone
	Text    string        // the reason, in words
	Problem bool          // something failed
	Aborted bool          // a rollout was aborted; not stored in trace files
	// Words is the translatable form of Text. An entry that is added needs one of the two.
	Words i18n.Text
	// Run is set when a command has finished. It is not stored in trace files.
	Run Run
	// Failed is the operation of a lifecycle.Failure, and Detail is its reason. For the kind Machine, Detail is the
	// address of a new machine. Neither is stored in trace files.
	Failed string
	Detail i18n.Text
}

// Run describes a command that has finished.
type Run struct {
	Command string
	Origin  string    // see status.Origin
	Failure i18n.Text // "" if it has succeeded or was skipped
}

// record is the stored form of an Entry, which needs less than half of its size.
type record struct {
	at    time.Duration
	path  string
	words i18n.Text
	*entryClass
}

// entryClass holds the fields that many entries have in common, so that they are stored only once. It is immutable.
type entryClass struct {
	kind, from, to   string
	problem, aborted bool
	run              Run
	failed           string
	detail           i18n.Text
}

// chunkSize is the number of entries in one allocation, so that a long trace grows without copying.
const chunkSize = 1024

// Trace is a growing list of entries. The zero value is empty. Only one goroutine may use it.
type Trace struct {
	chunks  [][]record
	classes map[entryClass]*entryClass
	n       int
	sum     hash.Hash // the running hash of the entries before the index hashed
	hashed  int
}

// Add appends an entry and sets its number.
func (t *Trace) Add(e Entry) {
	if e.Words == "" {
		e.Words = i18n.Raw(e.Text)
	}
	if t.n%chunkSize == 0 { // the first chunk starts small, because most traces are short
		t.chunks = append(t.chunks, make([]record, 0, max(min(t.n, chunkSize), chunkSize/4)))
	}

	last := len(t.chunks) - 1
	t.chunks[last] = append(t.chunks[last], record{
		e.At, e.Path, e.Words,
		t.internClass(entryClass{e.Kind, e.From, e.To, e.Problem, e.Aborted, e.Run, e.Failed, e.Detail}),
	})

	t.n++
}

// internClass returns the shared copy of a class, and stores it first if it is new.
func (t *Trace) internClass(c entryClass) *entryClass {
	if known := t.classes[c]; known != nil {
		return known
	}

	if t.classes == nil {
		t.classes = map[entryClass]*entryClass{}
	}

	t.classes[c] = new(c)
	return t.classes[c]
}

// Copy returns a trace with the same entries, for another goroutine. Entries can be added to both.
func (t *Trace) Copy() *Trace {
	c := &Trace{chunks: slices.Clone(t.chunks), n: t.n}
	if last := len(c.chunks) - 1; last >= 0 {
		c.chunks[last] = slices.Clip(c.chunks[last])
	}
	return c
}

// Len returns the number of entries.
func (t *Trace) Len() int { return t.n }

// At returns the i-th entry.
func (t *Trace) At(i int) Entry {
	r := &t.chunks[i/chunkSize][i%chunkSize]
	return Entry{
		Seq:     i,
		At:      r.at,
		Kind:    r.kind,
		Path:    r.path,
		From:    r.from,
		To:      r.to,
		Text:    r.words.String(),
		Words:   r.words,
		Problem: r.problem,
		Aborted: r.aborted,
		Run:     r.run,
		Failed:  r.failed,
		Detail:  r.detail,
	}
}

// Since returns the entries from the i-th on.
func (t *Trace) Since(i int) iter.Seq[Entry] {
	return func(yield func(Entry) bool) {
		for ; i < t.n; i++ {
			if !yield(t.At(i)) {
				return
			}
		}
	}
}

// Hash returns the SHA-256 of the text form, in hexadecimal. It continues from the last call, so each entry is hashed
// only once.
func (t *Trace) Hash() string {
	if t.sum == nil {
		t.sum = sha256.New()
	}

	var line []byte
	for ; t.hashed < t.n; t.hashed++ {
		line = append(t.At(t.hashed).appendText(line[:0]), '\n')
		t.sum.Write(line)
	}

	return hex.EncodeToString(t.sum.Sum(nil))
}
