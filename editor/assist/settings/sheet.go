// Package settings answers editor queries about the properties files of an application.
package settings

import (
	"path"
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/assist/render"
	"github.com/roboconf/workbench/editor/langquery"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/locale"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/properties"
	"github.com/roboconf/workbench/model/source"
)

// key describes a key of a file.
type key struct {
	name string
	// legacyName is an older name of the key, or "" if there is none.
	legacy string
	// doc describes the key. docArg is the argument of this text, if it has one.
	does i18n.Text
	arg  string
	// snippet is a valid value with tab stops.
	value string
	// defaultValue applies if the key is missing. It is "" if there is none.
	fallback string
	required bool
	// secret is true if the value must not be written in the file.
	secret bool
	// values lists the valid values, if there is a fixed set.
	values []string
	// suggestions lists common values, if other values are valid too.
	offered []string
}

// text returns the description of the key.
func (k key) text(lang diag.Language) string {
	if k.arg == "" {
		return locale.In(lang, k.does)
	}
	return locale.In(lang, k.does, k.arg)
}

// document is the properties file of a query, parsed, with the application around it.
type sheet struct {
	langquery.Snapshot
	file, text string
	*properties.File
}

func open(g langquery.Snapshot, file string) (*sheet, bool) {
	text, ok := g.Text(file)
	if !ok {
		return nil, false
	}
	return &sheet{g, file, text, properties.Parse(text)}, true
}

// has reports whether the file gives a key a value.
func (s *sheet) has(name string) bool {
	_, ok := s.Find(name)
	return ok
}

// beside returns the path of a file in the same folder.
func (s *sheet) beside(name string) string { return path.Join(path.Dir(s.file), name) }

// spot is the position of the cursor in a key or a value.
type spot struct {
	*sheet
	at int
	// entry is the property on the line. It is only valid if hasEntry is true.
	entry properties.Entry
	there bool
	// inKey is true if the cursor is in a key. replace is the span that a completion replaces.
	inKey   bool
	replace source.Span
}

// cursorForCompletion opens a file and returns the position for a completion, or false if no completion is possible.
func written(g langquery.Snapshot, file string, at int) (spot, bool) {
	s, ok := open(g, file)
	if !ok {
		return spot{}, false
	}
	return s.spotAt(render.Clamp(s.text, at))
}

// cursorForHover opens a file and returns the position for a hover, or false if there is no property.
func looked(g langquery.Snapshot, file string, at int) (spot, bool) {
	s, ok := open(g, file)
	if !ok {
		return spot{}, false
	}

	found, _ := s.spotAt(render.Clamp(s.text, at))
	return found, found.there && found.place().Contains(found.at)
}

// spanAtCursor returns the span of the key or the value at the cursor, or of both if the cursor is between them.
func (s spot) place() source.Span {
	e := s.entry
	switch {
	case e.KeySpan.Contains(s.at):
		return e.KeySpan
	case e.ValueSpan.Len() > 0 && e.ValueSpan.Contains(s.at):
		return e.ValueSpan
	}

	return source.Span{Start: e.KeySpan.Start, End: max(e.KeySpan.End, e.ValueSpan.End)}
}

// cursorAt returns the position in the line around an offset. It returns false inside a comment, and between a key and
// its value.
func (s *sheet) spotAt(at int) (spot, bool) {
	found := spot{sheet: s, at: at, inKey: true, replace: source.Span{Start: at, End: at}}

	line, ok := s.At(at)
	if !ok || (at == len(s.text) && at > 0 && (s.text[at-1] == '\n' || s.text[at-1] == '\r')) ||
		line.Kind == properties.Blank {
		return found, true
	}

	if line.Kind == properties.Comment {
		return found, false
	}

	found.entry = line.Entry
	found.there = true

	e := line.Entry
	switch {
	case at < e.KeySpan.Start:
	case at <= e.KeySpan.End:
		found.replace = e.KeySpan
	case e.Separator.Len() > 0 && at < e.Separator.End, e.ValueSpan.Len() > 0 && at < e.ValueSpan.Start:
		found.inKey = false
		return found, false
	default:
		found.inKey = false
		if at <= e.ValueSpan.End && e.ValueSpan.Len() > 0 {
			found.replace = e.ValueSpan
		}
	}

	return found, true
}

// bare reports whether the line has a key without separator and value, which is probably being typed.
func (s spot) bare() bool {
	return !s.there || (s.entry.Separator.Len() == 0 && s.entry.ValueSpan.Len() == 0)
}

// items returns an empty collection for the position.
func (s spot) items() *render.Items { return render.At(s.text, s.replace, s.at) }

// keyItem offers a key, with its value if the line has none.
func (s spot) keyItem(items *render.Items, rank int, k key) {
	detail := k.fallback

	if s.bare() {
		items.Add(rank, langquery.Item{
			Label:   k.name,
			Kind:    langquery.KindProperty,
			Detail:  detail,
			Doc:     k.text(s.Language),
			Text:    render.Escape(k.name) + " = " + k.value,
			Snippet: true,
		})
		return
	}

	items.Word(rank, langquery.KindProperty, k.name, detail, k.text(s.Language))
}

// offerKeys offers the missing keys of a list, required keys first. A valid key is not replaced.
func (s spot) keys(items *render.Items, list []key) {
	if s.there && !s.bare() && slices.ContainsFunc(list, func(k key) bool {
		return k.name == s.entry.Key ||
			(k.legacy == s.entry.Key && k.legacy != "")
	}) {
		return
	}

	for n, k := range list {
		if s.taken(k.name) || (k.legacy != "" && s.taken(k.legacy)) {
			continue
		}

		rank := n + 1
		if !k.required {
			rank += len(list)
		}

		s.keyItem(items, min(rank, lowestRank), k)
	}
}

// lowestRank is the rank of rarely used keys.
const lowestRank = 90

// taken reports whether another line has the key.
func (s spot) taken(name string) bool {
	return slices.ContainsFunc(s.Entries, func(e properties.Entry) bool {
		return e.Key == name &&
			e.KeySpan != s.entry.KeySpan
	})
}

// piece returns the item around the cursor in a comma-separated list.
func (s spot) piece() source.Span {
	p := source.Span{Start: s.at, End: s.at}
	value := s.entry.ValueSpan
	at := max(s.at, value.Start)
	if value.Contains(at) && value.Len() > 0 {
		p = value
		if n := strings.LastIndexByte(s.text[p.Start:at], ','); n >= 0 {
			p.Start += n + 1
		}

		if n := strings.IndexByte(s.text[at:p.End], ','); n >= 0 {
			p.End = at + n
		}
	}

	for p.Start < at && render.IsBlank(s.text[p.Start]) {
		p.Start++
	}

	return p
}

// filesBelow returns the files below a folder that have one of the extensions, relative to the folder.
func (s *sheet) files(dir string, ext ...string) (names []string) {
	prefix := path.Join(s.Result.Base, dir) + "/"
	for _, f := range s.Result.All {
		if rest, ok := strings.CutPrefix(f, prefix); ok && slices.Contains(ext, strings.ToLower(path.Ext(f))) {
			names = append(names, rest)
		}
	}

	slices.Sort(names)
	return names
}

// kept implements the queries that are the same for all properties files.
type kept struct{}

// Format formats a properties file.
func (kept) Format(text string) string { return properties.Format(text) }

// Colors returns the coloured pieces of a properties file.
func (kept) Colors(g langquery.Snapshot, file string) []langquery.Token {
	s, ok := open(g, file)
	if !ok {
		return nil
	}
	return render.Tokens(s.Tokens(), nil)
}

// Outline returns the keys.
func (kept) Outline(g langquery.Snapshot, file string) (out []langquery.Symbol) {
	s, ok := open(g, file)
	if !ok {
		return nil
	}

	for _, e := range s.Entries {
		whole := source.Span{Start: e.KeySpan.Start, End: max(e.KeySpan.End, e.ValueSpan.End)}
		out = append(out, langquery.Symbol{
			Name:   e.Key,
			Detail: e.Value,
			Kind:   langquery.KindProperty,
			Whole:  whole,
			Place:  e.KeySpan,
		})
	}

	return out
}

// Folds returns comments and values of several lines.
func (kept) Folds(g langquery.Snapshot, file string) []langquery.Fold {
	s, ok := open(g, file)
	if !ok {
		return nil
	}

	var folds []langquery.Fold
	var comments []source.Span
	for _, l := range s.Lines {
		switch {
		case l.Kind == properties.Comment:
			comments = append(comments, l.Span.Trim(s.text))
		case l.Kind == properties.Property && strings.Contains(l.Span.Trim(s.text).Of(s.text), "\n"):
			folds = append(folds, langquery.Fold{Span: l.Span.Trim(s.text), Kind: langquery.FoldBlock})
		}
	}

	folds = append(folds, render.CommentFolds(s.text, comments)...)
	slices.SortStableFunc(folds, func(a, b langquery.Fold) int { return a.Span.Start - b.Span.Start })
	return folds
}

// Hints returns nothing. Languages with hints override it.
func (kept) Hints(langquery.Snapshot, string, source.Span) []langquery.Hint { return nil }

// Lenses returns nothing. Languages with lenses override it.
func (kept) Lenses(langquery.Snapshot, string) []langquery.Lens { return nil }

// Links returns nothing. Languages with links override it.
func (kept) Links(langquery.Snapshot, string) []langquery.Link { return nil }

var (
	isKey     i18n.Text = "**key** %s"
	isNeeded  i18n.Text = "It is required."
	otherwise i18n.Text = "Without it: %s"
	isSecret  i18n.Text = "A secret: write a reference such as `${env:NAME}`, `${file:PATH}` or `${secret:name}`, never the value itself."
	isLegacy  i18n.Text = "An older name of %s."
	oneOf     i18n.Text = "One of %s."
)

// describeKey adds the description of a key to out. written is the name of the key in the file.
func (s *sheet) about(out *render.Sheet, k key, written string) {
	out.Add(locale.In(s.Language, isKey, render.Code(written)))

	if k.legacy == written && k.legacy != "" {
		out.Add(locale.In(s.Language, isLegacy, render.Code(k.name)))
	}

	out.Add(k.text(s.Language))

	if k.required {
		out.Add(locale.In(s.Language, isNeeded))
	}
	if k.fallback != "" {
		out.Add(locale.In(s.Language, otherwise, render.Code(k.fallback)))
	}
	if len(k.values) > 0 {
		out.Add(locale.In(s.Language, oneOf, render.List(s.Language, k.values)))
	}
	if k.secret {
		out.Add(locale.In(s.Language, isSecret))
	}
}

// hoverForKeys describes the key at a place, if it is in the list.
func hoverOver(g langquery.Snapshot, file string, at int, list []key) (langquery.Hover, bool) {
	s, ok := looked(g, file, at)
	if !ok {
		return langquery.Hover{}, false
	}

	k, known := find(list, s.entry.Key)
	if !known {
		return langquery.Hover{}, false
	}

	var out render.Sheet
	s.about(&out, k, s.entry.Key)
	return out.Hover(s.place())
}

// offerValues offers the values of a key: references for a secret, and otherwise the valid values and the default.
func (s spot) values(items *render.Items, k key) {
	if k.secret {
		for rank, form := range []string{"secret:name", "env:NAME", "file:PATH"} {
			scheme, name, _ := strings.Cut(form, ":")
			items.Snippet(rank, langquery.KindValue, "${"+form+"}",
				locale.In(s.Language, isSecret), "\\${"+scheme+":${1:"+name+"}\\}")
		}
		return
	}

	for rank, v := range k.values {
		items.Word(rank, langquery.KindValue, v, "", "")
	}

	if k.fallback != "" {
		items.Word(len(k.values), langquery.KindValue, k.fallback, "", "")
	}
}

// find returns the key with a current or older name.
func find(list []key, name string) (key, bool) {
	for _, k := range list {
		if k.name == name || (k.legacy == name && name != "") {
			return k, true
		}
	}
	return key{}, false
}
