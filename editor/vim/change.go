package vim

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/text"
	"github.com/roboconf/workbench/model/source"
)

// do executes a command at every cursor.
func (k *Keys) do(b *text.Buffer, c command) Request {
	if c.op != 0 {
		return k.operate(b, c)
	}

	switch c.act {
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
		k.repeat(b, c)
	case "v":
		k.selects(b, Visual)
	case "V":
		k.selects(b, Lines)
	case "p", "P":
		k.put(b, c)
	case "J":
		k.join(b, c)
	case "r":
		k.replace(b, c)
	case "~", "U":
		k.recase(b, c)
	default:
		k.differs(b, c)
	}

	return Nothing
}

// executeOnSelection executes the commands that have a different meaning when text is selected.
func (k *Keys) differs(b *text.Buffer, c command) {
	switch selecting := k.selecting(); {
	case selecting && c.act == "u":
		k.recase(b, c)
	case selecting && c.act == "o":
		cursors := b.Cursors()
		for i, cursor := range cursors {
			cursors[i] = text.Cursor{Anchor: cursor.Head, Head: cursor.Anchor}
		}
		b.SetCursors(cursors...)
	case c.act == "u":
		for range c.times() {
			b.Undo()
		}
		k.Calm(b)
	case !selecting && slices.Contains([]string{"i", "a", "I", "A", "o", "O"}, c.act):
		k.insert(b, c.act)
	default:
		k.move(b, c)
	}
}

// insert starts insert mode near the cursors.
func (k *Keys) insert(b *text.Buffer, act string) {
	cursors := b.Cursors()
	g := groundOf(b)
	indents := text.Clip{}
	for i, c := range cursors {
		line := g.LineOf(c.Head)
		indents.Parts = append(indents.Parts, g.Indent(line))

		to := c.Head
		switch act {
		case "a":
			to = min(g.Next(c.Head), g.lineEnd(c.Head))
		case "I":
			to = g.firstWord(line)
		case "A", "o":
			to = g.lineEnd(c.Head)
		case "O":
			to = g.LineStart(line)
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
func (c command) copies() int {
	if c.op == 0 && slices.Contains([]string{"i", "a", "I", "A"}, c.act) {
		return c.times()
	}
	return 1
}

// repeatCapped returns s repeated n times, but no more than one megabyte.
func repeated(s string, n int) string { return strings.Repeat(s, max(0, min(n, 1<<20/max(len(s), 1)))) }

// repeatLastChange repeats the last change at the current position.
func (k *Keys) repeat(b *text.Buffer, c command) {
	last := k.change
	if c.count > 0 {
		last.count = c.count
	}

	if last == (command{}) {
		return
	}

	k.do(b, last)

	if k.mode == Insert {
		b.Insert(repeated(k.typed, last.copies()))
		k.back(b)
	}
}

// put inserts the clip after or before the cursors; whole lines go below or above.
func (k *Keys) put(b *text.Buffer, c command) {
	clip := k.Clip
	g := groundOf(b)

	cursors := b.Cursors()
	if len(clip.Parts) != len(cursors) {
		clip.Parts = []string{clip.String()}
	}

	clip.Parts = slices.Clone(clip.Parts)
	for i, part := range clip.Parts {
		clip.Parts[i] = repeated(part, c.times())
	}

	switch {
	case clip.String() == "":
		return
	case k.selecting():
		k.putOver(b, clip)
		return
	case clip.Lines:
		k.putLines(b, clip, c.act == "P")
		return
	}

	for i, cursor := range cursors {
		if c.act == "p" {
			cursor.Head = min(g.Next(cursor.Head), g.lineEnd(cursor.Head))
		}
		cursors[i] = text.At(cursor.Head)
	}

	b.SetCursors(cursors...)
	b.Paste(clip)
	k.back(b)
}

// putLines inserts whole lines above or below the lines of the cursors, and moves the cursors to the first inserted
// line.
func (k *Keys) putLines(b *text.Buffer, clip text.Clip, above bool) {
	cursors := b.Cursors()
	g := groundOf(b)
	for i, c := range cursors {
		cursors[i] = text.At(g.lineEnd(c.Head))
		if above {
			cursors[i] = text.At(g.lineStart(c.Head))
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
	g = groundOf(b)
	for i, c := range cursors {
		rows := strings.Count(clip.Parts[min(i, len(clip.Parts)-1)], "\n")
		if !above {
			rows--
		}
		cursors[i] = text.At(g.firstWord(max(0, g.LineOf(c.Head)-rows)))
	}

	b.SetCursors(cursors...)
}

// putOver replaces the selection by the clip. The replaced text becomes the clip.
func (k *Keys) putOver(b *text.Buffer, clip text.Clip) {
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
	k.back(b)
}

// join joins several lines, with a blank between them.
func (k *Keys) join(b *text.Buffer, c command) {
	g := groundOf(b)
	cursors := b.Cursors()
	var edits []source.Edit
	for i, cursor := range cursors {
		first := g.LineOf(cursor.Span().Start)
		last := first + max(c.times(), 2) - 1
		if k.selecting() {
			last = max(first+1, g.LineOf(g.Prev(cursor.Span().End)))
		}

		for n := first; n < min(last, g.Lines()-1); n++ {
			end, next := g.LineSpan(n).End, g.firstWord(n+1)
			with := " "
			if next == g.LineSpan(n+1).End || g.s[next] == ')' || end == g.LineStart(n) {
				with = ""
			}

			edits = append(edits, source.Edit{
				Place: source.Place{Span: source.Span{Start: end, End: next}},
				With:  with,
			})
		}

		cursors[i] = text.At(g.LineSpan(first).End)
	}

	b.SetCursors(cursors...)
	b.Apply(edits)
	k.mode = Normal
}

// targetSpans returns the characters that a command without a motion applies to: the selections, or n characters from
// each cursor on.
func (k *Keys) under(b *text.Buffer, n int) []source.Span {
	var spans []source.Span
	g := groundOf(b)
	for _, c := range b.Cursors() {
		s := c.Span()
		for range n {
			if !k.selecting() && s.End < g.lineEnd(c.Head) {
				s.End = g.Next(s.End)
			}
		}
		spans = append(spans, s)
	}

	return spans
}

// transformSpans replaces the text of each span by the result of change. Cursors move after the changed text, or to the
// start of a selection.
func (k *Keys) rewriteUnder(b *text.Buffer, spans []source.Span, change func(string) string) {
	var edits []source.Edit
	cursors := make([]text.Cursor, len(spans))
	for i, s := range spans {
		edits = append(edits, source.Edit{Place: source.Place{Span: s}, With: change(b.Text().Slice(s))})
		cursors[i] = text.At(s.End)
		if k.selecting() {
			cursors[i] = text.At(s.Start)
		}
	}

	b.SetCursors(cursors...)
	b.Apply(edits)
	k.mode = Normal
}

// replaceChars implements the command r, which replaces characters by the typed character.
func (k *Keys) replace(b *text.Buffer, c command) {
	selected := k.selecting()
	spans := k.under(b, c.times())
	g := groundOf(b)
	for _, s := range spans {
		if !selected && len([]rune(g.Slice(s))) < c.times() {
			return
		}
	}

	k.rewriteUnder(b, spans, func(s string) string {
		return strings.Map(func(r rune) rune {
			if r == '\n' || r == '\r' {
				return r
			}
			return []rune(c.arg)[0]
		}, s)
	})

	if !selected {
		k.back(b)
	}
}

// recase converts letters to lower or upper case, or swaps the case.
func (k *Keys) recase(b *text.Buffer, c command) {
	change := map[string]func(string) string{"u": strings.ToLower, "U": strings.ToUpper, "~": turned}[c.act]
	k.rewriteUnder(b, k.under(b, c.times()), change)
}

// turned swaps upper and lower case.
func turned(s string) string {
	return strings.Map(func(r rune) rune {
		if small := []rune(strings.ToLower(string(r)))[0]; small != r {
			return small
		}
		return []rune(strings.ToUpper(string(r)))[0]
	}, s)
}
