package vim

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/text"
	"github.com/roboconf/workbench/model/source"
)

// execute executes a command at every cursor.
func (k *Keys) execute(b *text.Buffer, c command) Request {
	if c.op != 0 {
		return k.applyOperator(b, c)
	}

	switch c.action {
	case ":":
		return Ask
	case "/", "?":
		return Find
	case "n":
		return Next
	case "N":
		return Previous
	case "*":
		return Word
	case "ZZ":
		return Leave
	case ".":
		k.repeatLastChange(b, c)
	case "v":
		k.toggleVisual(b, Visual)
	case "V":
		k.toggleVisual(b, Lines)
	case "p", "P":
		k.put(b, c)
	case "J":
		k.joinLines(b, c)
	case "r":
		k.replaceChars(b, c)
	case "~", "U":
		k.changeCase(b, c)
	default:
		k.executeOnSelection(b, c)
	}

	return Nothing
}

// executeOnSelection executes the commands that have a different meaning when text is selected.
func (k *Keys) executeOnSelection(b *text.Buffer, c command) {
	switch selecting := k.isSelecting(); {
	case selecting && c.action == "u":
		k.changeCase(b, c)
	case selecting && c.action == "o":
		cursors := b.Cursors()
		for i, cursor := range cursors {
			cursors[i] = text.Cursor{Anchor: cursor.Head, Head: cursor.Anchor}
		}
		b.SetCursors(cursors...)
	case c.action == "u":
		for range c.repeatCount() {
			b.Undo()
		}
		k.ClearSelection(b)
	case !selecting && slices.Contains([]string{"i", "a", "I", "A", "o", "O"}, c.action):
		k.enterInsertMode(b, c.action)
	default:
		k.moveCursors(b, c)
	}
}

// enterInsertMode starts insert mode near the cursors.
func (k *Keys) enterInsertMode(b *text.Buffer, act string) {
	cursors := b.Cursors()
	txt := newMotionText(b)
	indents := text.Clip{}
	for i, c := range cursors {
		line := txt.LineOf(c.Head)
		indents.Parts = append(indents.Parts, txt.Indent(line))

		to := c.Head
		switch act {
		case "a":
			to = min(txt.Next(c.Head), txt.lineEnd(c.Head))
		case "I":
			to = txt.firstNonBlank(line)
		case "A", "o":
			to = txt.lineEnd(c.Head)
		case "O":
			to = txt.LineStart(line)
		}

		cursors[i] = text.At(to)
	}

	b.SetCursors(cursors...)

	switch act {
	case "o":
		b.Newline()
	case "O":
		b.Insert("\n")
		b.Move(text.Left, false)
		b.Paste(indents)
	}

	k.mode = Insert
}

// insertCount returns how many times the typed text is inserted.
func (c command) insertCount() int {
	if c.op == 0 && slices.Contains([]string{"i", "a", "I", "A"}, c.action) {
		return c.repeatCount()
	}
	return 1
}

// repeatCapped returns s repeated n times, but no more than one megabyte.
func repeatCapped(s string, n int) string {
	return strings.Repeat(s, max(0, min(n, 1<<20/max(len(s), 1))))
}

// repeatLastChange repeats the last change at the current position.
func (k *Keys) repeatLastChange(b *text.Buffer, c command) {
	last := k.lastChange
	if c.count > 0 {
		last.count = c.count
	}

	if last == (command{}) {
		return
	}

	k.execute(b, last)

	if k.mode == Insert {
		b.Insert(repeatCapped(k.lastTyped, last.insertCount()))
		k.returnToNormalMode(b)
	}
}

// put inserts the clip after or before the cursors; whole lines go below or above.
func (k *Keys) put(b *text.Buffer, c command) {
	clip := k.Clip
	txt := newMotionText(b)

	cursors := b.Cursors()
	if len(clip.Parts) != len(cursors) {
		clip.Parts = []string{clip.String()}
	}

	clip.Parts = slices.Clone(clip.Parts)
	for i, part := range clip.Parts {
		clip.Parts[i] = repeatCapped(part, c.repeatCount())
	}

	switch {
	case clip.String() == "":
		return
	case k.isSelecting():
		k.putOverSelection(b, clip)
		return
	case clip.Lines:
		k.putLines(b, clip, c.action == "P")
		return
	}

	for i, cursor := range cursors {
		if c.action == "p" {
			cursor.Head = min(txt.Next(cursor.Head), txt.lineEnd(cursor.Head))
		}
		cursors[i] = text.At(cursor.Head)
	}

	b.SetCursors(cursors...)
	b.Paste(clip)
	k.returnToNormalMode(b)
}

// putLines inserts whole lines above or below the lines of the cursors, and moves the cursors to the first inserted
// line.
func (k *Keys) putLines(b *text.Buffer, clip text.Clip, above bool) {
	cursors := b.Cursors()
	txt := newMotionText(b)
	for i, c := range cursors {
		cursors[i] = text.At(txt.lineEnd(c.Head))
		if above {
			cursors[i] = text.At(txt.lineStart(c.Head))
		}
	}

	if !above {
		clip.Lines = false
		for i, part := range clip.Parts {
			clip.Parts[i] = "\n" + strings.TrimSuffix(part, "\n")
		}
	}

	b.SetCursors(cursors...)
	b.Paste(clip)

	cursors = b.Cursors()
	txt = newMotionText(b)
	for i, c := range cursors {
		rows := strings.Count(clip.Parts[min(i, len(clip.Parts)-1)], "\n")
		if !above {
			rows--
		}
		cursors[i] = text.At(txt.firstNonBlank(max(0, txt.LineOf(c.Head)-rows)))
	}

	b.SetCursors(cursors...)
}

// putOverSelection replaces the selection by the clip. The replaced text becomes the clip.
func (k *Keys) putOverSelection(b *text.Buffer, clip text.Clip) {
	taken := text.Clip{Lines: k.mode == Lines}
	for _, c := range b.Cursors() {
		taken.Parts = append(taken.Parts, b.Text().Slice(c.Span()))
	}

	for i, part := range clip.Parts {
		switch {
		case taken.Lines && !clip.Lines:
			clip.Parts[i] = part + "\n"
		case clip.Lines && !taken.Lines:
			clip.Parts[i] = "\n" + part
		}
	}

	clip.Lines = false
	b.Paste(clip)
	k.Clip = taken
	k.returnToNormalMode(b)
}

// joinLines joins several lines, with a blank between them.
func (k *Keys) joinLines(b *text.Buffer, c command) {
	txt := newMotionText(b)
	cursors := b.Cursors()
	var edits []source.Edit
	for i, cursor := range cursors {
		first := txt.LineOf(cursor.Span().Start)
		last := first + max(c.repeatCount(), 2) - 1
		if k.isSelecting() {
			last = max(first+1, txt.LineOf(txt.Prev(cursor.Span().End)))
		}

		for n := first; n < min(last, txt.Lines()-1); n++ {
			end, next := txt.LineSpan(n).End, txt.firstNonBlank(n+1)
			with := " "
			if next == txt.LineSpan(n+1).End || txt.s[next] == ')' || end == txt.LineStart(n) {
				with = ""
			}

			edits = append(edits, source.Edit{
				Place: source.Place{Span: source.Span{Start: end, End: next}},
				With:  with,
			})
		}

		cursors[i] = text.At(txt.LineSpan(first).End)
	}

	b.SetCursors(cursors...)
	b.Apply(edits)
	k.mode = Normal
}

// targetSpans returns the characters that a command without a motion applies to: the selections, or n characters from
// each cursor on.
func (k *Keys) targetSpans(b *text.Buffer, n int) []source.Span {
	var spans []source.Span
	txt := newMotionText(b)
	for _, c := range b.Cursors() {
		s := c.Span()
		for range n {
			if !k.isSelecting() && s.End < txt.lineEnd(c.Head) {
				s.End = txt.Next(s.End)
			}
		}
		spans = append(spans, s)
	}

	return spans
}

// transformSpans replaces the text of each span by the result of change. Cursors move after the changed text, or to the
// start of a selection.
func (k *Keys) transformSpans(b *text.Buffer, spans []source.Span, change func(string) string) {
	var edits []source.Edit
	cursors := make([]text.Cursor, len(spans))
	for i, s := range spans {
		edits = append(edits, source.Edit{Place: source.Place{Span: s}, With: change(b.Text().Slice(s))})
		cursors[i] = text.At(s.End)
		if k.isSelecting() {
			cursors[i] = text.At(s.Start)
		}
	}

	b.SetCursors(cursors...)
	b.Apply(edits)
	k.mode = Normal
}

// replaceChars implements the command r, which replaces characters by the typed character.
func (k *Keys) replaceChars(b *text.Buffer, c command) {
	selected := k.isSelecting()
	spans := k.targetSpans(b, c.repeatCount())
	txt := newMotionText(b)
	for _, s := range spans {
		if !selected && len([]rune(txt.Slice(s))) < c.repeatCount() {
			return
		}
	}

	k.transformSpans(b, spans, func(s string) string {
		return strings.Map(func(r rune) rune {
			if r == '\n' || r == '\r' {
				return r
			}
			return []rune(c.arg)[0]
		}, s)
	})

	if !selected {
		k.returnToNormalMode(b)
	}
}

// changeCase converts letters to lower or upper case, or swaps the case.
func (k *Keys) changeCase(b *text.Buffer, c command) {
	change := map[string]func(string) string{"u": strings.ToLower, "U": strings.ToUpper, "~": swapCase}[c.action]
	k.transformSpans(b, k.targetSpans(b, c.repeatCount()), change)
}

// swapCase swaps upper and lower case.
func swapCase(s string) string {
	return strings.Map(func(r rune) rune {
		if small := []rune(strings.ToLower(string(r)))[0]; small != r {
			return small
		}
		return []rune(strings.ToUpper(string(r)))[0]
	}, s)
}
