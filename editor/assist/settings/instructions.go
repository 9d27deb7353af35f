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
type Instructions struct{ kept }

var _ langquery.Language = Instructions{}

// verb describes an operation of an instruction.
type verb struct {
	value string // a valid parameter as a snippet
	does  i18n.Text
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
	phaseText  i18n.Text = "Instruction %d of %s: instructions run by ascending position, the first failure stops them."
	fileBeside i18n.Text = "a file of the recipe"
	fetched    i18n.Text = "what was downloaded last"
)

// Complete returns the next instruction of each action, or parameters.
func (Instructions) Complete(g langquery.Snapshot, file string, at int) langquery.Completion {
	s, ok := written(g, file, at)
	if !ok {
		return langquery.Completion{}
	}

	items := s.items()

	if !s.inKey {
		s.parameters(items)
		return items.Completion()
	}

	if s.there && !s.bare() {
		s.otherVerbs(items)
		return items.Completion()
	}

	next := map[string]int{}
	for _, i := range recipe.ReadInstructions(s.File) {
		if i.KeySpan != s.entry.KeySpan {
			next[i.Action] = max(next[i.Action], i.Position)
		}
	}

	for rank, action := range recipe.Actions {
		for _, v := range recipe.Verbs {
			s.keyItem(items, rank, key{
				name:  fmt.Sprintf("%s.%d.%s", action, next[action]+1, v),
				value: verbTexts[v].value,
				does:  verbTexts[v].does,
			})
		}
	}

	return items.Completion()
}

// otherVerbs offers other operations for a complete instruction.
func (s spot) otherVerbs(items *render.Items) {
	parts := strings.Split(s.entry.Key, ".")
	if len(parts) != 3 {
		return
	}

	arrow := strings.Contains(s.entry.Value, "->")
	for _, v := range []string{"move", "copy"} {
		if arrow && s.entry.Key == strings.ToLower(s.entry.Key) {
			items.Word(0, langquery.KindProperty, parts[0]+"."+parts[1]+"."+v,
				"", locale.In(s.Language, verbTexts[v].does))
		}
	}
}

// parameters offers files of the recipe, downloaded files, and folders, for the part of the parameter around the
// cursor.
func (s spot) parameters(items *render.Items) {
	part := s.replace
	arrow := strings.Index(part.Of(s.text), "->")
	target := arrow >= 0 && s.at >= part.Start+arrow+2
	switch {
	case target:
		part.Start += arrow + 2
		for part.Start < s.at && render.IsBlank(s.text[part.Start]) {
			part.Start++
		}
	case arrow >= 0:
		part.End = part.Start + len(strings.TrimRight(part.Of(s.text)[:arrow], " \t"))
	}

	part.End = max(part.End, part.Start)
	items.Over(s.text, part, s.at)

	name := s.entry.Key[strings.LastIndexByte(s.entry.Key, '.')+1:]
	suffix := ""
	if arrow < 0 && (strings.EqualFold(name, "move") || strings.EqualFold(name, "copy")) {
		suffix = " -> ${1:target}"
	}

	if strings.EqualFold(name, "download") && !target {
		items.Snippet(0, langquery.KindText, "https://", locale.In(s.Language, verbTexts["download"].does),
			"https://${1:example.org/file.zip}")
		return
	}

	if target {
		return
	}

	for _, f := range s.siblings() {
		items.Add(0, langquery.Item{
			Label:   f,
			Kind:    langquery.KindFile,
			Detail:  locale.In(s.Language, fileBeside),
			Text:    render.Escape(f) + suffix,
			Snippet: true,
		})
	}

	items.Add(1, langquery.Item{
		Label:   "roboconf_tmp_file",
		Kind:    langquery.KindFile,
		Detail:  locale.In(s.Language, fetched),
		Text:    "roboconf_tmp_file" + suffix,
		Snippet: true,
	})
}

// siblings returns the other files of the recipe, relative to its folder.
func (s *sheet) siblings() (names []string) {
	for _, f := range s.Result.Resources[path.Base(path.Dir(s.file))] {
		if f != path.Base(s.file) {
			names = append(names, f)
		}
	}
	slices.Sort(names)
	return names
}

// Hover describes an instruction.
func (Instructions) Hover(g langquery.Snapshot, file string, at int) (langquery.Hover, bool) {
	s, ok := looked(g, file, at)
	if !ok {
		return langquery.Hover{}, false
	}

	for _, i := range recipe.ReadInstructions(s.File) {
		if i.KeySpan != s.entry.KeySpan {
			continue
		}

		var out render.Sheet
		if v, known := verbTexts[i.Verb]; known {
			out.Add(render.Named(g.Language, i.Verb, v.does))
		}

		if slices.Contains(recipe.Actions, i.Action) && i.Position > 0 {
			out.Add(locale.In(g.Language, phaseText, i.Position, render.Code(i.Action)))
		}

		return out.Hover(s.place())
	}

	return langquery.Hover{}, false
}

// Links returns links to the files of the recipe that are moved or copied.
func (Instructions) Links(g langquery.Snapshot, file string) (links []langquery.Link) {
	s, ok := open(g, file)
	if !ok {
		return nil
	}

	for _, e := range s.Entries {
		from, _, _ := strings.Cut(e.Value, "->")
		from = strings.TrimSpace(from)
		if slices.Contains(s.siblings(), from) {
			links = append(links, langquery.Link{Span: e.Span(0, len(from)), Target: s.beside(from), Title: from})
		}
	}

	return links
}
