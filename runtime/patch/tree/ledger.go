package tree

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"time"
)

// LedgerFile is the name of the ledger in the folder of a tree, with the version of its format. Each line is an Entry,
// and the last one for a path counts. It is not synced, because a lab's container can be made again.
const LedgerFile = "ledger.1"

// origin says what a path was before its first change.
type origin uint8

const (
	originSame      origin = iota // the path was what it is now
	originAdded                   // the path was missing
	originSaved                   // the path was what is kept among the originals
	originForgotten               // the path was missing, as it is now; this line removes the entry
	originAdopted                 // unknown, because the program has written the file; a reset leaves it
)

// Stamp identifies a version of a file. It is zero for a missing file.
type Stamp struct {
	Folder bool  `json:"folder,omitempty"`
	Size   int64 `json:"size,omitempty"`
	Time   int64 `json:"time,omitempty"` // in nanoseconds
}

// NewStamp returns the stamp of a file. All folders have the same one.
func NewStamp(mode fs.FileMode, size int64, modified time.Time) Stamp {
	if mode.IsDir() {
		return Stamp{Folder: true}
	}
	return Stamp{Size: size, Time: modified.UnixNano()}
}

func stampOf(info fs.FileInfo) Stamp {
	if info == nil {
		return Stamp{}
	}
	return NewStamp(info.Mode(), info.Size(), info.ModTime())
}

// Entry is a path that a tree has changed.
type Entry struct {
	Path   string `json:"path"`
	Origin origin `json:"origin,omitempty"`
	// Stamps holds the stamps after and before the last change. Both count, because a crash may have prevented the
	// change.
	Stamps [2]Stamp `json:"stamps"`
}

// Has reports whether an existing file with the stamp s is as the tree has left it.
func (e Entry) Has(s Stamp) bool { return s == e.Stamps[0] || s == e.Stamps[1] }

// ParseLedger returns the entries by path. It skips a line that a crash has cut.
func ParseLedger(text []byte) map[string]Entry {
	entries := map[string]Entry{}
	for line := range bytes.Lines(text) {
		var e Entry
		if json.Unmarshal(line, &e) == nil {
			e.storeIn(entries)
		}
	}

	return entries
}

func (e Entry) storeIn(entries map[string]Entry) {
	entries[e.Path] = e
	if e.Origin == originForgotten {
		delete(entries, e.Path)
	}
}

// appendTo appends the entry to the text of a ledger. It begins with a line break, because the previous line may be
// incomplete.
func (e Entry) appendTo(text []byte) []byte {
	line, _ := json.Marshal(e) // all its fields can be encoded
	return append(append(text, '\n'), line...)
}

// ledger is the file with the entries. Its size depends on the number of entries, not on the number of changes.
type ledger struct {
	file    string
	entries map[string]Entry
	lines   int
}

func (l *ledger) open(file string) error {
	text, err := os.ReadFile(file)
	*l = (ledger{file, ParseLedger(text), bytes.Count(text, []byte("\n"))})
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}

	return err
}

// set stores an entry in the file and in memory. It rewrites the file when that has too many outdated lines.
func (l *ledger) set(e Entry) error {
	const spareLines = 32

	f, err := os.OpenFile(l.file, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	if err != nil {
		return err
	}

	_, err = f.Write(e.appendTo(nil))
	if err = cmp.Or(err, f.Close()); err != nil {
		return err
	}

	e.storeIn(l.entries)

	l.lines++
	if l.lines > 2*len(l.entries)+spareLines {
		return l.rewrite()
	}

	return nil
}

// rewrite replaces the file by one that has only the current entries.
func (l *ledger) rewrite() error {
	var text []byte
	for _, e := range l.entries {
		text = e.appendTo(text)
	}

	if err := os.WriteFile(l.file+".new", text, 0o600); err != nil {
		return err
	}

	l.lines = len(l.entries)
	return os.Rename(l.file+".new", l.file)
}
