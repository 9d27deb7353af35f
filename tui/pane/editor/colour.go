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
type highlight struct {
	span source.Span
	role theme.Role
}

// highlightCache is a cache of the data for syntax highlighting.
type highlightCache struct {
	tree       *syntax.Tree
	version    int // the version of the buffer that tree or tokens belong to, plus 1
	tokens     []langquery.Token
	wholeText  []highlight // for texts that are highlighted as a whole
	highlights []highlight
}

// language selects the highlighter of a file.
type language uint8

const (
	langPlain language = iota
	langGraph
	langOther // the other file types of an application
	langShell
	langProperties
)

// languageOf selects the highlighter for a file from its name and the beginning of its text.
func languageOf(file, text string) language {
	switch path.Ext(file) {
	case ".graph", ".instances":
		return langGraph
	case ".commands", ".drl", ".measures":
		return langOther
	case ".sh", ".bash", ".bats":
		return langShell
	case ".properties", ".ini", ".conf", ".cfg":
		return langProperties
	}

	if strings.HasPrefix(text, "#!") && strings.Contains(strings.SplitN(text, "\n", 2)[0], "sh") {
		return langShell
	}
	if assist.Of(file) != nil {
		return langOther
	}

	return langPlain
}

// syntaxTree returns the syntax tree of the current text. It reuses the tree of the snapshot if the text is the same.
func (p *Pane) syntaxTree(t *tab) *syntax.Tree {
	if t.language() != langGraph {
		return nil
	}

	version := t.buf.Version() + 1
	if t.highlights.version == version {
		return t.highlights.tree
	}

	s := t.buf.String()
	switch {
	case p.snapshotTree(t.file, s) != nil:
		t.highlights.tree = p.snapshotTree(t.file, s)
	case t.highlights.tree != nil:
		t.highlights.tree = t.highlights.tree.Reparse(s)
	default:
		t.highlights.tree = syntax.Parse(s)
	}

	t.highlights.version = version
	return t.highlights.tree
}

// snapshotTree returns the syntax tree of a file in the snapshot, or nil if the text differs.
func (p *Pane) snapshotTree(file, text string) *syntax.Tree {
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

// classRoles maps classes of tokens to colour roles.
var classRoles = map[syntax.Class]theme.Role{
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
func (p *Pane) highlightRange(t *tab, window source.Span) []highlight {
	highlights := t.highlights.highlights[:0]
	switch t.language() {
	case langGraph:
		for token := range p.syntaxTree(t).Tokens(window) {
			if role, ok := classRoles[token.Class]; ok {
				highlights = append(highlights, highlight{token.Span, role})
			}
		}
	case langOther:
		for _, token := range p.queryTokens(t) {
			if role, ok := classRoles[token.Class]; ok &&
				token.Span.End > window.Start && token.Span.Start < window.End {
				highlights = append(highlights, highlight{token.Span, role})
			}
		}
	case langShell:
		return t.highlightByLine(window, &shellHighlighter{})
	case langProperties:
		return t.highlightByLine(window, &propertiesHighlighter{})
	}

	t.highlights.highlights = highlights
	return highlights
}

// queryTokens returns the tokens of a file of the kind langOther. While the snapshot still has an older text, it
// returns the previous tokens.
func (p *Pane) queryTokens(t *tab) []langquery.Token {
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
