package refactor

import (
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/model/syntax"
)

// block is the text that declares an instance.
type block struct {
	body
	instance *model.Instance
	branch   []*model.Instance // the instances from the root down to this instance
}

// blockOf returns the block that declares the instance at path.
func blockOf(r *load.Result, path string) (*block, error) {
	branch := model.Branch(r.App.Instances, path)
	if len(branch) == 0 {
		return nil, i18n.Errorf("there is no instance %s", path)
	}

	i := branch[len(branch)-1]
	f := r.Files[i.File]
	if i.File == "" || f == nil || f.Tree == nil {
		return nil, i18n.Errorf("no file declares it")
	}

	start, chunk := f.Tree.ChunkAt(i.Base)
	if chunk == nil || start != i.Base {
		return nil, i18n.Errorf("no file declares it")
	}

	b := &block{body: body{file: i.File, text: f.Text, base: start}, instance: i, branch: branch}
	at := f.Lines.Position(start + i.Header.Start)

	node, found := nodeAt(chunk.Item(), i.Header.Start)
	b.node = node
	switch {
	case !found:
		return nil, i18n.Errorf("no file declares it")
	case node.Close().Len() == 0:
		return nil, i18n.Errorf("its block has no closing bracket (%s:%d); add it first", i.File, at.Line)
	case i.NameSpan.Len() == 0:
		return nil, i18n.Errorf("its block has no name (%s:%d); add it first", i.File, at.Line)
	}

	return b, nil
}

// nodeAt returns the instance whose header starts at an offset of the chunk, in a node or its children.
func nodeAt(n syntax.Node, header int) (syntax.Node, bool) {
	if n.Kind() != syntax.Instance || header < n.Span().Start || n.Span().End <= header {
		return n, false
	}
	if n.Head().Start == header {
		return n, true
	}

	for child := range n.Children() {
		if found, ok := nodeAt(child, header); ok {
			return found, true
		}
	}

	return n, false
}

// propertyLines returns the lines of the properties of the block for which want returns true. If deep is set, it
// includes the nested blocks.
func (b body) propertyLines(n syntax.Node, deep bool, want func(name string) bool) (lines []source.Span) {
	for child := range n.Children() {
		switch {
		case child.Kind() == syntax.Property && want(syntax.Clean(child.Name().Shift(b.base).Of(b.text))):
			lines = append(lines, child.Span().Shift(b.base))
		case child.Kind() == syntax.Instance && deep:
			lines = append(lines, b.propertyLines(child, deep, want)...)
		}
	}

	return lines
}

// declaredName returns the name in the text, without the index of a replica.
func (b *block) declaredName() string {
	return syntax.Clean(b.instance.NameSpan.Shift(b.instance.Base).Of(b.text))
}

// lineBefore returns the line that ends at an offset, or false at the top of the file.
func lineBefore(text string, at int) (source.Span, bool) {
	if at <= firstLineStart(text) {
		return source.Span{}, false
	}
	start := strings.LastIndexByte(text[:at-1], '\n') + 1
	return source.Span{Start: max(start, firstLineStart(text)), End: at}, true
}

// lineAt returns the line that starts at an offset, with its line ending, or false at the end of the file.
func lineAt(text string, at int) (source.Span, bool) {
	if at >= len(text) {
		return source.Span{}, false
	}

	if n := strings.IndexByte(text[at:], '\n'); n >= 0 {
		return source.Span{Start: at, End: at + n + 1}, true
	}

	return source.Span{Start: at, End: len(text)}, true
}

// firstLineStart returns the offset of the first line, which comes after the byte-order mark (DSL-2).
func firstLineStart(text string) int { return len(text) - len(strings.TrimPrefix(text, "\uFEFF")) }

func isBlank(line string) bool { return syntax.Trim(line) == "" }

func isComment(line string) bool { return strings.HasPrefix(syntax.Trim(line), "#") }

// indentOf returns the white space in front of the line that holds an offset.
func indentOf(text string, at int) string {
	start := max(strings.LastIndexByte(text[:at], '\n')+1, firstLineStart(text))
	end := start
	for end < len(text) && (text[end] == ' ' || text[end] == '\t') {
		end++
	}

	return text[start:end]
}
