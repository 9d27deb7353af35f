package editor

import (
	"path"
	"strings"

	"github.com/roboconf/workbench/editor/assist"
	"github.com/roboconf/workbench/editor/langquery"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/model/syntax"
	"github.com/roboconf/workbench/tui/theme"
)

// highlight is a span of text with its colour role.
type tint struct {
	span source.Span
	role theme.Role
}

// highlightCache is a cache of the data for syntax highlighting.
type highlightCache struct {
	tree    *syntax.Tree
	version int // the version of the buffer that tree or tokens belong to, plus 1
	tokens  []langquery.Token
	all     []tint // for texts that are highlighted as a whole
	tints   []tint
}

// language selects the highlighter of a file.
type language uint8

const (
	plain language = iota
	graphs
	others // the other file types of an application
	shell
	properties
)

// languageOf selects the highlighter for a file from its name and the beginning of its text.
func languageOf(file, text string) language {
	switch path.Ext(file) {
	case ".graph", ".instances":
		return graphs
	case ".commands", ".drl", ".measures":
		return others
	case ".sh", ".bash", ".bats":
		return shell
	case ".properties", ".ini", ".conf", ".cfg":
		return properties
	}

	if strings.HasPrefix(text, "#!") && strings.Contains(strings.SplitN(text, "\n", 2)[0], "sh") {
		return shell
	}
	if assist.Of(file) != nil {
		return others
	}

	return plain
}

// syntaxTree returns the syntax tree of the current text. It reuses the tree of the snapshot if the text is the same.
func (p *Pane) tree(t *tab) *syntax.Tree {
	if t.language() != graphs {
		return nil
	}

	version := t.buf.Version() + 1
	if t.highlights.version == version {
		return t.highlights.tree
	}

	s := t.buf.String()
	switch {
	case p.snapTree(t.file, s) != nil:
		t.highlights.tree = p.snapTree(t.file, s)
	case t.highlights.tree != nil:
		t.highlights.tree = t.highlights.tree.Reparse(s)
	default:
		t.highlights.tree = syntax.Parse(s)
	}

	t.highlights.version = version
	return t.highlights.tree
}

// snapTree returns the syntax tree of a file in the snapshot, or nil if the text differs.
func (p *Pane) snapTree(file, text string) *syntax.Tree {
	if p.snap == nil || p.snap.Result == nil {
		return nil
	}

	if f := p.snap.Result.Files[file]; f != nil && f.Tree != nil && f.Text == text {
		return f.Tree
	}

	return nil
}

func (t *tab) language() language {
	return languageOf(t.file, t.buf.Text().Slice(source.Span{End: 80}))
}

// classes maps classes of tokens to colour roles.
var classes = map[syntax.Class]theme.Role{
	syntax.ClassComment:  theme.SynComment,
	syntax.ClassKeyword:  theme.SynKeyword,
	syntax.ClassProperty: theme.SynProperty,
	syntax.ClassType:     theme.SynType,
	syntax.ClassVariable: theme.SynVariable,
	syntax.ClassValue:    theme.SynValue,
	syntax.ClassString:   theme.SynString,
	syntax.ClassName:     theme.SynName,
	syntax.ClassPunct:    theme.SynPunct,
	syntax.ClassBad:      theme.SynBad,
}

// highlightRange returns the highlights for a range of whole lines, in order.
func (p *Pane) colour(t *tab, window source.Span) []tint {
	tints := t.highlights.tints[:0]
	switch t.language() {
	case graphs:
		for token := range p.tree(t).Tokens(window) {
			if role, ok := classes[token.Class]; ok {
				tints = append(tints, tint{token.Span, role})
			}
		}
	case others:
		for _, token := range p.tokens(t) {
			if role, ok := classes[token.Class]; ok && token.Span.End > window.Start && token.Span.Start < window.End {
				tints = append(tints, tint{token.Span, role})
			}
		}
	case shell:
		return t.lines(window, &script{})
	case properties:
		return t.lines(window, &sheet{})
	}

	t.highlights.tints = tints
	return tints
}

// queryTokens returns the tokens of a file of the kind langOther. While the snapshot still has an older text, it
// returns the previous tokens.
func (p *Pane) tokens(t *tab) []langquery.Token {
	version := t.buf.Version() + 1
	if t.highlights.version == version || p.snap == nil || p.snap.Result == nil {
		return t.highlights.tokens
	}

	snapshot := p.snap.QuerySnapshot(p.options.Language)
	if text, ok := snapshot.Text(t.file); ok && text == t.buf.String() {
		t.highlights.tokens = assist.Of(t.file).Colors(snapshot, t.file)
		t.highlights.version = version
	}

	return t.highlights.tokens
}
