package settings

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/assist/render"
	"github.com/roboconf/workbench/editor/langquery"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/locale"
	"github.com/roboconf/workbench/model/recipe"
)

// Instructions is the language of instructions.properties, the recipe of the installer "file" (PL-60).
type Instructions struct{ baseLanguage }

var _ langquery.Language = Instructions{}

// verb describes an operation of an instruction.
type verb struct {
	snippet string // a valid parameter as a snippet
	doc     i18n.Text
}

var verbTexts = map[string]verb{
	"download": {
		"${1:https://example.org/file.zip} -> ${2:file.zip}",
		"Fetches a file: an address `http`, `https` or `file`, maybe `-> target`, maybe ended by `#sha256=…`. " +
			"Without a target it becomes `roboconf_tmp_file` in the temporary folder.",
	},
	"move":   {"${1:source} -> ${2:target}", "Moves a file: `source -> target`."},
	"copy":   {"${1:source} -> ${2:target}", "Copies a file: `source -> target`."},
	"delete": {"${1:path}", "Deletes a file or a folder with all that is in it. A missing file is not an error."},
}

var (
	msgPhase        i18n.Text = "Instruction %d of %s: instructions run by ascending position, the first failure stops them."
	msgRecipeFile   i18n.Text = "a file of the recipe"
	msgLastDownload i18n.Text = "what was downloaded last"
)

// Complete returns the next instruction of each action, or parameters.
func (Instructions) Complete(snap langquery.Snapshot, file string, at int) langquery.Completion {
	cur, ok := cursorForCompletion(snap, file, at)
	if !ok {
		return langquery.Completion{}
	}

	items := cur.newItems()

	if !cur.inKey {
		cur.offerParameters(items)
		return items.Completion()
	}

	if cur.hasEntry && !cur.isBareKey() {
		cur.offerOtherVerbs(items)
		return items.Completion()
	}

	next := map[string]int{}
	for _, i := range recipe.ReadInstructions(cur.File) {
		if i.KeySpan != cur.entry.KeySpan {
			next[i.Action] = max(next[i.Action], i.Position)
		}
	}

	for rank, action := range recipe.Actions {
		for _, v := range recipe.Verbs {
			cur.offerKey(items, rank, keyDoc{
				name:    fmt.Sprintf("%s.%d.%s", action, next[action]+1, v),
				snippet: verbTexts[v].snippet,
				doc:     verbTexts[v].doc,
			})
		}
	}

	return items.Completion()
}

// offerOtherVerbs offers other operations for a complete instruction.
func (cur cursor) offerOtherVerbs(items *render.Items) {
	parts := strings.Split(cur.entry.Key, ".")
	if len(parts) != 3 {
		return
	}

	arrow := strings.Contains(cur.entry.Value, "->")
	for _, v := range []string{"move", "copy"} {
		if arrow && cur.entry.Key == strings.ToLower(cur.entry.Key) {
			items.Word(0, langquery.KindProperty, parts[0]+"."+parts[1]+"."+v,
				"", locale.In(cur.Language, verbTexts[v].doc))
		}
	}
}

// offerParameters offers files of the recipe, downloaded files, and folders, for the part of the parameter around the
// cursor.
func (cur cursor) offerParameters(items *render.Items) {
	part := cur.replace
	arrow := strings.Index(part.Of(cur.text), "->")
	target := arrow >= 0 && cur.at >= part.Start+arrow+2
	switch {
	case target:
		part.Start += arrow + 2
		for part.Start < cur.at && render.IsBlank(cur.text[part.Start]) {
			part.Start++
		}
	case arrow >= 0:
		part.End = part.Start + len(strings.TrimRight(part.Of(cur.text)[:arrow], " \t"))
	}

	part.End = max(part.End, part.Start)
	items.SetReplaceSpan(cur.text, part, cur.at)

	name := cur.entry.Key[strings.LastIndexByte(cur.entry.Key, '.')+1:]
	suffix := ""
	if arrow < 0 && (strings.EqualFold(name, "move") || strings.EqualFold(name, "copy")) {
		suffix = " -> ${1:target}"
	}

	if strings.EqualFold(name, "download") && !target {
		items.Snippet(0, langquery.KindText, "https://", locale.In(cur.Language, verbTexts["download"].doc),
			"https://${1:example.org/file.zip}")
		return
	}

	if target {
		return
	}

	for _, f := range cur.siblingFiles() {
		items.Add(0, langquery.Item{
			Label:   f,
			Kind:    langquery.KindFile,
			Detail:  locale.In(cur.Language, msgRecipeFile),
			Text:    render.Escape(f) + suffix,
			Snippet: true,
		})
	}

	items.Add(1, langquery.Item{
		Label:   "roboconf_tmp_file",
		Kind:    langquery.KindFile,
		Detail:  locale.In(cur.Language, msgLastDownload),
		Text:    "roboconf_tmp_file" + suffix,
		Snippet: true,
	})
}

// siblingFiles returns the other files of the recipe, relative to its folder.
func (d *document) siblingFiles() (names []string) {
	for _, f := range d.Result.Resources[path.Base(path.Dir(d.file))] {
		if f != path.Base(d.file) {
			names = append(names, f)
		}
	}
	slices.Sort(names)
	return names
}

// Hover describes an instruction.
func (Instructions) Hover(snap langquery.Snapshot, file string, at int) (langquery.Hover, bool) {
	cur, ok := cursorForHover(snap, file, at)
	if !ok {
		return langquery.Hover{}, false
	}

	for _, i := range recipe.ReadInstructions(cur.File) {
		if i.KeySpan != cur.entry.KeySpan {
			continue
		}

		var out render.Sheet
		if v, known := verbTexts[i.Verb]; known {
			out.Add(render.Named(snap.Language, i.Verb, v.doc))
		}

		if slices.Contains(recipe.Actions, i.Action) && i.Position > 0 {
			out.Add(locale.In(snap.Language, msgPhase, i.Position, render.Code(i.Action)))
		}

		return out.Hover(cur.spanAtCursor())
	}

	return langquery.Hover{}, false
}

// Links returns links to the files of the recipe that are moved or copied.
func (Instructions) Links(snap langquery.Snapshot, file string) (links []langquery.Link) {
	d, ok := openDocument(snap, file)
	if !ok {
		return nil
	}

	for _, e := range d.Entries {
		from, _, _ := strings.Cut(e.Value, "->")
		from = strings.TrimSpace(from)
		if slices.Contains(d.siblingFiles(), from) {
			links = append(links, langquery.Link{Span: e.Span(0, len(from)), Target: d.siblingPath(from), Title: from})
		}
	}

	return links
}
