package vim

import (
	"strconv"
	"strings"

	"github.com/roboconf/workbench/editor/text"
	"github.com/roboconf/workbench/model/source"
)

// Line is a parsed command line.
type Line struct {
	Save  bool
	Leave bool   // closes the text
	Drop  bool   // discards unsaved changes
	All   bool   // applies to all texts, not only to the current one
	Row   int    // the line to go to, from 1; 0 for none, -1 for the last one
	File  string // the file to open
	Swap  Swap
}

// Swap is a substitution, such as s/old/new/. Old and New are literal texts, not patterns.
type Swap struct {
	Old, New string
	Whole    bool // in the whole text, not only in the lines of the cursors
	Every    bool // all places in a line, not only the first
	Fold     bool // ignore letter case
}

// ReadLine parses the text after a colon. It returns false if the command is not supported.
func ReadLine(s string) (Line, bool) {
	s = strings.TrimLeft(strings.TrimSpace(s), ":")
	if n, err := strconv.Atoi(s); err == nil && n >= 0 {
		return Line{Row: max(n, 1)}, true
	}

	if swap, ok := parseSwap(s); ok {
		return Line{Swap: swap}, true
	}

	name, file, _ := strings.Cut(s, " ")
	name, force := strings.CutSuffix(name, "!")

	file = strings.TrimSpace(file)
	if file != "" {
		return Line{File: file}, name == "e" || name == "edit" || name == "tabe" || name == "tabnew"
	}

	l := Line{}
	switch name {
	case "$":
		l.Row = -1
	case "w", "write", "up", "update":
		l.Save = true
	case "wa", "wall":
		l.Save = true
		l.All = true
	case "q", "quit", "close", "bd":
		l.Leave = true
		l.Drop = force
	case "qa", "qall":
		l.Leave = true
		l.All = true
	case "wq", "x", "xit", "exit":
		l.Save = true
		l.Leave = true
	case "wqa", "wqall", "xa", "xall":
		l.Save = true
		l.Leave = true
		l.All = true
	}

	return l, l != Line{}
}

// parseSwap parses s/old/new/ and %s/old/new/g. A backslash escapes a slash.
func parseSwap(s string) (Swap, bool) {
	rest, whole := strings.CutPrefix(s, "%")
	rest, ok := strings.CutPrefix(rest, "s/")
	const slash = "\x00"
	parts := strings.Split(strings.ReplaceAll(rest, `\/`, slash), "/")
	if !ok || len(parts) < 2 || len(parts) > 3 || parts[0] == "" ||
		(len(parts) == 3 && strings.Trim(parts[2], "gi") != "") {
		return Swap{}, false
	}

	for i := range parts {
		parts[i] = strings.ReplaceAll(parts[i], slash, "/")
	}

	flags := strings.Join(parts[2:], "")
	return Swap{parts[0], parts[1], whole, strings.Contains(flags, "g"), strings.Contains(flags, "i")}, true
}

// Do makes the substitution as one undo step and returns the number of replacements.
func (s Swap) Do(b *text.Buffer) int {
	txt := newMotionText(b)
	var edits []source.Edit
	line := -1
	for _, found := range (text.Query{Text: s.Old, Case: !s.Fold}).All(txt.s, 0) {
		at := txt.LineOf(found.Start)
		if again := at == line; (again && !s.Every) || (!s.Whole && !hasCursorInLine(txt, b.Cursors(), at)) {
			continue
		}
		line = at
		edits = append(edits, source.Edit{Place: source.Place{Span: found}, With: s.New})
	}

	b.Apply(edits)
	return len(edits)
}

// hasCursorInLine reports whether a cursor or a selection is in a line.
func hasCursorInLine(txt motionText, cursors []text.Cursor, line int) bool {
	for _, c := range cursors {
		if s := c.Span(); txt.LineOf(s.Start) <= line && line <= txt.LineOf(max(s.Start, txt.Prev(s.End))) {
			return true
		}
	}
	return false
}
