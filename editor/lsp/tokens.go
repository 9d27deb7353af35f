package lsp

import (
	"cmp"
	"slices"
	"strconv"

	"github.com/roboconf/workbench/editor/langquery"
	"github.com/roboconf/workbench/editor/lsp/protocol"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/model/syntax"
)

// tokenTypes lists the token types for each syntax class in order of preference. The first type that the client
// supports is used.
var tokenTypes = map[syntax.Class][]string{
	syntax.ClassComment:  {"comment"},
	syntax.ClassKeyword:  {"keyword"},
	syntax.ClassProperty: {"property"},
	syntax.ClassType:     {"class", "type"},
	syntax.ClassVariable: {"variable"},
	syntax.ClassValue:    {"enumMember", "string"},
	syntax.ClassString:   {"string"},
	syntax.ClassName:     {"namespace", "variable"},
	syntax.ClassPunct:    {"operator"},
}

// legend maps syntax classes to the numbers of the token types that were announced to the client.
type legend struct {
	types             []string
	typeIndex         map[syntax.Class]uint32
	marksDeclarations bool
	multiline         bool
	supported         bool
}

// newLegend returns the legend for a client.
func newLegend(c *protocol.SemanticTokensCapabilities) legend {
	l := legend{typeIndex: map[syntax.Class]uint32{}, types: []string{}}

	if c == nil {
		return l
	}

	l.supported = true
	l.multiline = c.MultilineTokenSupport
	l.marksDeclarations = slices.Contains(c.TokenModifiers, "declaration")

	for class := syntax.ClassPlain; class <= syntax.ClassBad; class++ {
		i := slices.IndexFunc(tokenTypes[class], func(t string) bool { return slices.Contains(c.TokenTypes, t) })
		if i < 0 {
			continue
		}

		number := slices.Index(l.types, tokenTypes[class][i])
		if number < 0 {
			number = len(l.types)
			l.types = append(l.types, tokenTypes[class][i])
		}

		l.typeIndex[class] = uint32(number)
	}

	return l
}

// options returns what the server announces about semantic tokens, or nil if the client does not support them.
func (l legend) options() *protocol.SemanticTokensOptions {
	if !l.supported {
		return nil
	}

	o := &protocol.SemanticTokensOptions{
		Legend: protocol.SemanticTokensLegend{TokenTypes: l.types, TokenModifiers: []string{}},
		Range:  true,
	}

	if l.marksDeclarations {
		o.Legend.TokenModifiers = []string{"declaration"}
	}

	o.Full.Delta = true
	return o
}

// encode encodes tokens as numbers: line and column relative to the token before, length, type, modifiers. Tokens that
// overlap an earlier one are left out. Tokens of several lines are split if the client does not support them.
func (l legend) encode(t *protocol.Text, list []langquery.Token, in source.Span) []uint32 {
	list = slices.Clone(list)

	slices.SortStableFunc(list, func(a, b langquery.Token) int { return cmp.Compare(a.Span.Start, b.Span.Start) })
	data := make([]uint32, 0, 5*len(list))
	var last protocol.Position
	end := 0
	for _, token := range list {
		number, known := l.typeIndex[token.Class]
		if !known || token.Span.Start < end || token.Span.Len() <= 0 ||
			token.Span.End <= in.Start || token.Span.Start >= in.End {
			continue
		}

		end = token.Span.End
		modifiers := uint32(0)
		if token.Declaration && l.marksDeclarations {
			modifiers = 1
		}

		for _, r := range t.Rows(token.Span) {
			column := r.Start.Character
			if r.Start.Line == last.Line {
				column -= last.Character
			}
			data = append(data, r.Start.Line-last.Line, column, r.End.Character-r.Start.Character, number, modifiers)
			last = r.Start
		}
	}

	return data
}

// tokenResult is an earlier answer with semantic tokens, from which a delta can be computed.
type tokenResult struct {
	id   int
	data []uint32
}

// semanticTokens returns the encoded tokens in a span of the document.
func (q *query) semanticTokens(in source.Span) []uint32 {
	l, ok := q.language()
	if !ok {
		return []uint32{}
	}
	return q.client.legend.encode(q.text, l.Colors(q.unit.snapshot, q.file), in)
}

// rememberTokens returns the ID of an answer with all tokens of a document, and arranges for the answer to be stored if
// the document is still open.
func (q *query) rememberTokens(data []uint32) (id string) {
	next := tokenResult{q.previousTokens.id + 1, data}
	path := pathOf(q.unit.dir, q.file)
	q.beforeReply = func(s *server) {
		if _, open := s.docs[path]; open {
			s.tokens[path] = next
		}
	}

	return strconv.Itoa(next.id)
}

func (q *query) wholeDocument() source.Span { return source.Span{End: len(q.text.String())} }

func handleTokensFull(q *query, _ protocol.DocumentParams) (protocol.SemanticTokens, error) {
	data := q.semanticTokens(q.wholeDocument())
	return protocol.SemanticTokens{ResultID: q.rememberTokens(data), Data: data}, nil
}

func handleTokensRange(q *query, p protocol.RangeParams) (protocol.SemanticTokens, error) {
	return protocol.SemanticTokens{Data: q.semanticTokens(q.text.Span(p.Range))}, nil
}

func handleTokensDelta(q *query, p protocol.SemanticTokensDeltaParams) (any, error) {
	data := q.semanticTokens(q.wholeDocument())
	id := q.rememberTokens(data)

	if p.PreviousResultID != strconv.Itoa(q.previousTokens.id) || q.previousTokens.id == 0 {
		return protocol.SemanticTokens{ResultID: id, Data: data}, nil
	}

	return protocol.SemanticTokensDelta{ResultID: id, Edits: tokenDelta(q.previousTokens.data, data)}, nil
}

// tokenDelta returns the edit that changes a into b. It replaces the part between their common start and end.
func tokenDelta(a, b []uint32) []protocol.SemanticTokensEdit {
	start := 0
	for start < len(a) && start < len(b) && a[start] == b[start] {
		start++
	}

	end := 0
	for end < len(a)-start && end < len(b)-start && a[len(a)-1-end] == b[len(b)-1-end] {
		end++
	}

	if start == len(a) && start == len(b) {
		return []protocol.SemanticTokensEdit{}
	}

	return []protocol.SemanticTokensEdit{{
		Start:       uint32(start),
		DeleteCount: uint32(len(a) - start - end),
		Data:        b[start : len(b)-end],
	}}
}
