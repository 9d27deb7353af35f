package refactor

import (
	"strconv"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/source"
)

// Delete removes the instance at path and all instances below it: its block, the comments right above its header, and
// one blank line.
//
// Of the replicas that a count creates, only the last can be removed: the count is decremented, and no other path
// changes. An instance below a replica is declared once for all replicas, so it cannot be removed from a single
// replica.
func Delete(r *load.Result, path string) ([]source.Edit, error) {
	b, err := blockOf(r, path)
	if err == nil {
		err = b.checkNotReplicated(path)
	}

	var edits []source.Edit
	switch {
	case err != nil:
	case b.instance.Count < 2:
		edits = []source.Edit{b.edit(b.withSurroundings(), "")}
	default:
		edits, err = b.removeLastReplica(r, path)
	}

	if err != nil {
		return nil, i18n.Errorf("delete %s: %w", path, err)
	}

	return edits, nil
}

// checkNotReplicated returns an error if an ancestor has a count.
func (b *block) checkNotReplicated(path string) error {
	for _, i := range b.branch[:len(b.branch)-1] {
		if i.Count >= 2 {
			return i18n.Errorf("it is declared once for the %d copies of the instance %s, so it would go from all of them; "+
				"if that is what you want, delete its block in %s", i.Count, i.Name, b.file)
		}
	}
	return nil
}

// withSurroundings returns the span of the block, the comments right above it, and a blank line before or after it. If
// the block ends the file without a line ending, the line ending before the block is included, so that the file still
// ends without a line ending.
func (b body) withSurroundings() source.Span {
	s := b.span()
	line, ok := lineBefore(b.text, s.Start)
	for ; ok && isComment(line.Of(b.text)); line, ok = lineBefore(b.text, s.Start) {
		s.Start = line.Start
	}

	if ok && isBlank(line.Of(b.text)) {
		s.Start = line.Start
	} else if line, ok = lineAt(b.text, s.End); ok && isBlank(line.Of(b.text)) {
		s.End = line.End
	}

	if s.End == len(b.text) && b.text[s.End-1] != '\n' && s.Start > firstLineStart(b.text) {
		s.Start -= len(lineEndBefore(b.text, s.Start))
	}

	return s
}

// lineEndBefore returns the line end right before an offset.
func lineEndBefore(text string, at int) string {
	if at >= 2 && text[at-2:at] == "\r\n" {
		return "\r\n"
	}
	return "\n"
}

// removeLastReplica removes the last replica of an instance with a count. The other replicas keep their names: if the
// index would lose a digit, the digit moves to the name in the text (MOD-100).
func (b *block) removeLastReplica(r *load.Result, path string) ([]source.Edit, error) {
	count := b.instance.Count
	name := b.declaredName()
	width := len(strconv.Itoa(count))
	if last := name + strconv.Itoa(count); b.instance.Name != last {
		return nil, i18n.Errorf("it is one of the %d instances that the count of one block makes in %s, and only the last can go alone; "+
			"delete %s/%s, or write one block for each", count, b.file, model.Parent(path), last)
	}

	left := count - 1
	kept := name
	switch {
	case left == 1:
		kept += "1"
	case len(strconv.Itoa(left)) < width:
		kept += "0"
	}

	if kept != name {
		if err := b.checkNameFree(r, path, kept); err != nil {
			return nil, err
		}
	}

	return b.setCount(left, kept), nil
}

// checkNameFree returns an error if another instance already has the name.
func (b *block) checkNameFree(r *load.Result, path, name string) error {
	for other, i := range model.Walk(r.App.Instances) {
		same := i.File == b.instance.File && i.Base == b.instance.Base && i.Header == b.instance.Header
		if model.Parent(other) == model.Parent(path) && !same && declaredName(r, i) == name {
			return i18n.Errorf("the block would have to be called %s, as the one of %s is; rename that one first",
				name, other)
		}
	}

	return nil
}

// setCount returns the edits that write the count, and the name if it changes. A count of one is removed.
func (b *block) setCount(count int, name string) (edits []source.Edit) {
	if name != b.declaredName() {
		edits = append(edits, b.edit(b.instance.NameSpan.Shift(b.base), name))
	}

	if count > 1 {
		return append(edits, b.edit(b.instance.CountSpan.Shift(b.base), strconv.Itoa(count)))
	}

	for _, line := range b.propertyLines(b.node, false, isCount) {
		edits = append(edits, b.edit(line, ""))
	}

	return edits
}
