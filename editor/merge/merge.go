// Package merge updates a generated file that its user may have edited.
package merge

import (
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/text"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/locale"
	"github.com/roboconf/workbench/model/properties"
)

// Changed returns the names of the files that differ between two sets, sorted.
func Changed(before, now map[string]string) []string {
	return slices.DeleteFunc(keysOfBoth(before, now), func(name string) bool { return before[name] == now[name] })
}

// File merges a regenerated file into the user's version. It applies the difference between the previously generated
// text (before) and the newly generated text (now) to the user's text (own). An empty text stands for a missing file.
// The result keeps the user's line endings and the language of the user's comments. Each conflict describes an edit of
// the user that was kept.
func File(name, before, own, now string) (merged string, conflicts []i18n.Text) {
	lang := locale.LanguageOfFile(own, before)
	before = locale.File(lang, before)
	now = locale.File(lang, now)
	merged, conflicts = mergeFile(name, before, strings.ReplaceAll(own, "\r\n", "\n"), now)
	if strings.Contains(own, "\r\n") {
		merged = strings.ReplaceAll(merged, "\n", "\r\n")
	}

	return merged, conflicts
}

func keysOfBoth[V any](a, b map[string]V) []string {
	keys := slices.AppendSeq(slices.Collect(maps.Keys(a)), maps.Keys(b))
	slices.Sort(keys)
	return slices.Compact(keys)
}

// mergeFile applies the difference between before and now to the user's own text: by key for properties, by definition
// for graphs and instances, and by line otherwise. Where both changed, the user's text stays.
func mergeFile(name, before, own, now string) (merged string, conflicts []i18n.Text) {
	split := splitters[path.Ext(name)]
	switch {
	case own == before || own == now:
		return now, nil
	case now == "":
		return own, []i18n.Text{"your version stays; the project no longer needs this file"}
	case own == "":
		return own, []i18n.Text{"it stays removed; the project has changed it"}
	case split == nil:
		if byLine := text.Merge(before, own, now); byLine.Conflicts == 0 {
			return byLine.Text, nil
		}
		return own, []i18n.Text{i18n.Textf("your version stays; the project has changed it too, and now gives:\n%s",
			strings.TrimSuffix(text.Unified(before, now), "\n"))}
	}

	if !strings.HasSuffix(own, "\n") {
		own += "\n"
	}

	old := split(before)
	wanted := split(now)
	for _, key := range keysOfBoth(old, wanted) {
		current, ok := split(own)[key]
		switch want := wanted[key]; {
		case old[key].value == want.value || current.value == want.value:
		case current.value != old[key].value && want.value == "":
			conflicts = append(conflicts, i18n.Textf("your %s stays; the project no longer has it", key))
		case current.value != old[key].value:
			conflicts = append(conflicts, i18n.Textf("your edit of %s stays; the project now says: %s", key,
				strings.Join(strings.Fields(now[want.start:want.end]), " ")))
		case ok:
			own = own[:current.start] + now[want.start:want.end] + own[current.end:]
		default:
			own += now[want.start:want.end]
		}
	}

	return own, conflicts
}

// part is a property or a definition, with the offsets of its lines in the text. Its value is never empty, and ignores
// the layout.
type part struct {
	value      string
	start, end int
}

// splitters maps a file extension to the function that splits such a file into named parts.
var splitters = map[string]func(text string) map[string]part{
	".properties": splitProperties, ".graph": splitDefinitions, ".instances": splitDefinitions,
}

func splitProperties(text string) map[string]part {
	parts := map[string]part{}
	f := properties.Parse(text)
	for _, e := range f.Entries {
		parts[e.Key] = part{"=" + f.Exact(e), f.LineOf(e).Start, f.LineOf(e).End}
	}

	return parts
}

// definitionPattern matches a definition that begins and ends in the first column, with the empty line before it.
var definitionPattern = regexp.MustCompile(`(?m)(?:^\n)?^(\w[^\n{#]*?)\s*\{(?:[^\n#]*\}[ \t]*$|(?s:.*?)^\}[^\n]*)\n`)

func splitDefinitions(text string) map[string]part {
	parts := map[string]part{}
	// the first definition of a name wins
	for _, m := range slices.Backward(definitionPattern.FindAllStringSubmatchIndex(text, -1)) {
		parts[text[m[2]:m[3]]] = part{strings.Join(strings.Fields(text[m[0]:m[1]]), ""), m[0], m[1]}
	}
	return parts
}
