package scaffold

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/model/properties"
	"github.com/roboconf/workbench/model/textfile"
)

// merge finds the changes that bring the model from what was generated before to what is generated now.
func (p *Plan) merge(before, now map[string]string) error {
	for _, name := range keysOfBoth(before, now) {
		if before[name] == now[name] {
			continue
		}
		file := filepath.Join(p.Model, filepath.FromSlash(name))
		own, form, err := textfile.ReadFile(file)
		if err == nil {
			err = form.Err()
		}
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("read %s: %w", file, err)
		}
		crlf := strings.Contains(own, "\r\n")
		merged, conflicts := mergeFile(name, before[name], strings.ReplaceAll(own, "\r\n", "\n"), now[name])
		if crlf {
			merged = strings.ReplaceAll(merged, "\n", "\r\n")
		}
		if merged != own {
			p.Changes = append(p.Changes, Change{name, own, merged})
		}
		for _, conflict := range conflicts {
			p.Conflicts = append(p.Conflicts, workspace.ModelFolder+"/"+name+": "+conflict)
		}
	}
	return nil
}

func keysOfBoth[V any](a, b map[string]V) []string {
	keys := slices.AppendSeq(slices.Collect(maps.Keys(a)), maps.Keys(b))
	slices.Sort(keys)
	return slices.Compact(keys)
}

// mergeFile applies the difference between before and now to the user's own text: by key for properties, by definition
// for graphs and instances, and as a whole otherwise. Where both changed, the user's text stays.
func mergeFile(name, before, own, now string) (merged string, conflicts []string) {
	split := splitters[path.Ext(name)]
	switch {
	case own == before || own == now:
		return now, nil
	case now == "":
		return own, []string{"your version stays; the project no longer needs this file"}
	case own == "":
		return own, []string{"it stays removed; the project has changed it"}
	case split == nil:
		return own, []string{"your version stays; the project has changed it too"}
	}
	if !strings.HasSuffix(own, "\n") {
		own += "\n"
	}
	old, wanted := split(before), split(now)
	for _, key := range keysOfBoth(old, wanted) {
		current, has := split(own)[key]
		switch want := wanted[key]; {
		case old[key].value == want.value || current.value == want.value:
		case current.value != old[key].value && want.value == "":
			conflicts = append(conflicts, fmt.Sprintf("your %s stays; the project no longer has it", key))
		case current.value != old[key].value:
			conflicts = append(conflicts, fmt.Sprintf("your edit of %s stays; the project now says: %s", key,
				strings.Join(strings.Fields(now[want.start:want.end]), " ")))
		case has:
			own = own[:current.start] + now[want.start:want.end] + own[current.end:]
		default:
			own += now[want.start:want.end]
		}
	}
	return own, conflicts
}

// part is a key or a definition, with its lines in the text. Its value is never empty, and ignores the layout.
type part struct {
	value      string
	start, end int
}

// splitters return the parts of a text by name, for each extension of a file.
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

// definition matches one that begins and ends at the margin, with the empty line before it.
var definition = regexp.MustCompile(`(?m)(?:^\n)?^(\w[^\n{#]*?)\s*\{(?:[^\n#]*\}[ \t]*$|(?s:.*?)^\}[^\n]*)\n`)

func splitDefinitions(text string) map[string]part {
	parts := map[string]part{}
	for _, m := range slices.Backward(definition.FindAllStringSubmatchIndex(text, -1)) { // the first of a name counts
		parts[text[m[2]:m[3]]] = part{strings.Join(strings.Fields(text[m[0]:m[1]]), ""), m[0], m[1]}
	}
	return parts
}
