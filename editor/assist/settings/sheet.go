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

// keyDoc describes a key of a file.
type keyDoc struct {
	name string
	// legacyName is an older name of the key, or "" if there is none.
	legacyName string
	// doc describes the key. docArg is the argument of this text, if it has one.
	doc    i18n.Text
	docArg string
	// snippet is a valid value with tab stops.
	snippet string
	// defaultValue applies if the key is missing. It is "" if there is none.
	defaultValue string
	required     bool
	// secret is true if the value must not be written in the file.
	secret bool
	// values lists the valid values, if there is a fixed set.
	values []string
	// suggestions lists common values, if other values are valid too.
	suggestions []string
}

// description returns the description of the key.
func (k keyDoc) description(lang diag.Language) string {
	if k.docArg == "" {
		return locale.In(lang, k.doc)
	}
	return locale.In(lang, k.doc, k.docArg)
}

// document is the properties file of a query, parsed, with the application around it.
type document struct {
	langquery.Snapshot
	file, text string
	*properties.File
}

func openDocument(snap langquery.Snapshot, file string) (*document, bool) {
	text, ok := snap.Text(file)
	if !ok {
		return nil, false
	}
	return &document{snap, file, text, properties.Parse(text)}, true
}

// hasValue reports whether the file gives a key a value.
func (d *document) hasValue(name string) bool {
	_, ok := d.Find(name)
	return ok
}

// siblingPath returns the path of a file in the same folder.
func (d *document) siblingPath(name string) string { return path.Join(path.Dir(d.file), name) }

// cursor is the position of the cursor in a key or a value.
type cursor struct {
	*document
	at int
	// entry is the property on the line. It is only valid if hasEntry is true.
	entry    properties.Entry
	hasEntry bool
	// inKey is true if the cursor is in a key. replace is the span that a completion replaces.
	inKey   bool
	replace source.Span
}

// cursorForCompletion opens a file and returns the position for a completion, or false if no completion is possible.
func cursorForCompletion(snap langquery.Snapshot, file string, at int) (cursor, bool) {
	d, ok := openDocument(snap, file)
	if !ok {
		return cursor{}, false
	}
	return d.cursorAt(render.Clamp(d.text, at))
}

// cursorForHover opens a file and returns the position for a hover, or false if there is no property.
func cursorForHover(snap langquery.Snapshot, file string, at int) (cursor, bool) {
	d, ok := openDocument(snap, file)
	if !ok {
		return cursor{}, false
	}

	found, _ := d.cursorAt(render.Clamp(d.text, at))
	return found, found.hasEntry && found.spanAtCursor().Contains(found.at)
}

// spanAtCursor returns the span of the key or the value at the cursor, or of both if the cursor is between them.
func (cur cursor) spanAtCursor() source.Span {
	e := cur.entry
	switch {
	case e.KeySpan.Contains(cur.at):
		return e.KeySpan
	case e.ValueSpan.Len() > 0 && e.ValueSpan.Contains(cur.at):
		return e.ValueSpan
	}

	return source.Span{Start: e.KeySpan.Start, End: max(e.KeySpan.End, e.ValueSpan.End)}
}

// cursorAt returns the position in the line around an offset. It returns false inside a comment, and between a key and
// its value.
func (d *document) cursorAt(at int) (cursor, bool) {
	found := cursor{document: d, at: at, inKey: true, replace: source.Span{Start: at, End: at}}

	line, ok := d.At(at)
	if !ok || (at == len(d.text) && at > 0 && (d.text[at-1] == '\n' || d.text[at-1] == '\r')) ||
		line.Kind == properties.Blank {
		return found, true
	}

	if line.Kind == properties.Comment {
		return found, false
	}

	found.entry = line.Entry
	found.hasEntry = true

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

// isBareKey reports whether the line has a key without separator and value, which is probably being typed.
func (cur cursor) isBareKey() bool {
	return !cur.hasEntry || (cur.entry.Separator.Len() == 0 && cur.entry.ValueSpan.Len() == 0)
}

// newItems returns an empty collection for the position.
func (cur cursor) newItems() *render.Items { return render.At(cur.text, cur.replace, cur.at) }

// offerKey offers a key, with its value if the line has none.
func (cur cursor) offerKey(items *render.Items, rank int, k keyDoc) {
	detail := k.defaultValue

	if cur.isBareKey() {
		items.Add(rank, langquery.Item{
			Label:   k.name,
			Kind:    langquery.KindProperty,
			Detail:  detail,
			Doc:     k.description(cur.Language),
			Text:    render.Escape(k.name) + " = " + k.snippet,
			Snippet: true,
		})
		return
	}

	items.Word(rank, langquery.KindProperty, k.name, detail, k.description(cur.Language))
}

// offerKeys offers the missing keys of a list, required keys first. A valid key is not replaced.
func (cur cursor) offerKeys(items *render.Items, list []keyDoc) {
	if cur.hasEntry && !cur.isBareKey() && slices.ContainsFunc(list, func(k keyDoc) bool {
		return k.name == cur.entry.Key ||
			(k.legacyName == cur.entry.Key && k.legacyName != "")
	}) {
		return
	}

	for n, k := range list {
		if cur.isKeyTaken(k.name) || (k.legacyName != "" && cur.isKeyTaken(k.legacyName)) {
			continue
		}

		rank := n + 1
		if !k.required {
			rank += len(list)
		}

		cur.offerKey(items, min(rank, lowestRank), k)
	}
}

// lowestRank is the rank of rarely used keys.
const lowestRank = 90

// isKeyTaken reports whether another line has the key.
func (cur cursor) isKeyTaken(name string) bool {
	return slices.ContainsFunc(cur.Entries, func(e properties.Entry) bool {
		return e.Key == name &&
			e.KeySpan != cur.entry.KeySpan
	})
}

// listItemSpan returns the item around the cursor in a comma-separated list.
func (cur cursor) listItemSpan() source.Span {
	p := source.Span{Start: cur.at, End: cur.at}
	value := cur.entry.ValueSpan
	at := max(cur.at, value.Start)
	if value.Contains(at) && value.Len() > 0 {
		p = value
		if n := strings.LastIndexByte(cur.text[p.Start:at], ','); n >= 0 {
			p.Start += n + 1
		}

		if n := strings.IndexByte(cur.text[at:p.End], ','); n >= 0 {
			p.End = at + n
		}
	}

	for p.Start < at && render.IsBlank(cur.text[p.Start]) {
		p.Start++
	}

	return p
}

// filesBelow returns the files below a folder that have one of the extensions, relative to the folder.
func (d *document) filesBelow(dir string, ext ...string) (names []string) {
	prefix := path.Join(d.Result.Base, dir) + "/"
	for _, f := range d.Result.All {
		if rest, ok := strings.CutPrefix(f, prefix); ok && slices.Contains(ext, strings.ToLower(path.Ext(f))) {
			names = append(names, rest)
		}
	}

	slices.Sort(names)
	return names
}

// baseLanguage implements the queries that are the same for all properties files.
type baseLanguage struct{}

// Format formats a properties file.
func (baseLanguage) Format(text string) string { return properties.Format(text) }

// Colors returns the coloured pieces of a properties file.
func (baseLanguage) Colors(snap langquery.Snapshot, file string) []langquery.Token {
	d, ok := openDocument(snap, file)
	if !ok {
		return nil
	}
	return render.Tokens(d.Tokens(), nil)
}

// Outline returns the keys.
func (baseLanguage) Outline(snap langquery.Snapshot, file string) (out []langquery.Symbol) {
	d, ok := openDocument(snap, file)
	if !ok {
		return nil
	}

	for _, e := range d.Entries {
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
func (baseLanguage) Folds(snap langquery.Snapshot, file string) []langquery.Fold {
	d, ok := openDocument(snap, file)
	if !ok {
		return nil
	}

	var folds []langquery.Fold
	var comments []source.Span
	for _, l := range d.Lines {
		switch {
		case l.Kind == properties.Comment:
			comments = append(comments, l.Span.Trim(d.text))
		case l.Kind == properties.Property && strings.Contains(l.Span.Trim(d.text).Of(d.text), "\n"):
			folds = append(folds, langquery.Fold{Span: l.Span.Trim(d.text), Kind: langquery.FoldBlock})
		}
	}

	folds = append(folds, render.CommentFolds(d.text, comments)...)
	slices.SortStableFunc(folds, func(a, b langquery.Fold) int { return a.Span.Start - b.Span.Start })
	return folds
}

// Hints returns nothing. Languages with hints override it.
func (baseLanguage) Hints(langquery.Snapshot, string, source.Span) []langquery.Hint { return nil }

// Lenses returns nothing. Languages with lenses override it.
func (baseLanguage) Lenses(langquery.Snapshot, string) []langquery.Lens { return nil }

// Links returns nothing. Languages with links override it.
func (baseLanguage) Links(langquery.Snapshot, string) []langquery.Link { return nil }

var (
	msgIsKey        i18n.Text = "**key** %s"
	msgIsRequired   i18n.Text = "It is required."
	msgDefaultValue i18n.Text = "Without it: %s"
	msgIsSecret     i18n.Text = "A secret: write a reference such as `${env:NAME}`, `${file:PATH}` or `${secret:name}`, " +
		"never the value itself."
	msgIsLegacy i18n.Text = "An older name of %s."
	msgOneOf    i18n.Text = "One of %s."
)

// describeKey adds the description of a key to out. written is the name of the key in the file.
func (d *document) describeKey(out *render.Sheet, k keyDoc, written string) {
	out.Add(locale.In(d.Language, msgIsKey, render.Code(written)))

	if k.legacyName == written && k.legacyName != "" {
		out.Add(locale.In(d.Language, msgIsLegacy, render.Code(k.name)))
	}

	out.Add(k.description(d.Language))

	if k.required {
		out.Add(locale.In(d.Language, msgIsRequired))
	}
	if k.defaultValue != "" {
		out.Add(locale.In(d.Language, msgDefaultValue, render.Code(k.defaultValue)))
	}
	if len(k.values) > 0 {
		out.Add(locale.In(d.Language, msgOneOf, render.List(d.Language, k.values)))
	}
	if k.secret {
		out.Add(locale.In(d.Language, msgIsSecret))
	}
}

// hoverForKeys describes the key at a place, if it is in the list.
func hoverForKeys(snap langquery.Snapshot, file string, at int, list []keyDoc) (langquery.Hover, bool) {
	cur, ok := cursorForHover(snap, file, at)
	if !ok {
		return langquery.Hover{}, false
	}

	k, known := findKey(list, cur.entry.Key)
	if !known {
		return langquery.Hover{}, false
	}

	var out render.Sheet
	cur.describeKey(&out, k, cur.entry.Key)
	return out.Hover(cur.spanAtCursor())
}

// offerValues offers the values of a key: references for a secret, and otherwise the valid values and the default.
func (cur cursor) offerValues(items *render.Items, k keyDoc) {
	if k.secret {
		for rank, form := range []string{"secret:name", "env:NAME", "file:PATH"} {
			scheme, name, _ := strings.Cut(form, ":")
			items.Snippet(rank, langquery.KindValue, "${"+form+"}",
				locale.In(cur.Language, msgIsSecret), "\\${"+scheme+":${1:"+name+"}\\}")
		}
		return
	}

	for rank, v := range k.values {
		items.Word(rank, langquery.KindValue, v, "", "")
	}

	if k.defaultValue != "" {
		items.Word(len(k.values), langquery.KindValue, k.defaultValue, "", "")
	}
}

// findKey returns the key with a current or older name.
func findKey(list []keyDoc, name string) (keyDoc, bool) {
	for _, k := range list {
		if k.name == name || (k.legacyName == name && name != "") {
			return k, true
		}
	}
	return keyDoc{}, false
}
