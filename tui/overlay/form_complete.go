package overlay

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/tui/widget"
)

// expandAbbreviations returns the value for a typed text. If the field only allows its choices, each word that is the
// prefix of exactly one choice is replaced by that choice. So is a prefix of a choice and of its longer variants, such
// as postgresql and postgresql-ha.
func (e *fieldEdit) expandAbbreviations(typed string) string {
	if !e.Closed {
		return typed
	}

	return listItemPattern.ReplaceAllStringFunc(typed, func(word string) string {
		found := slices.DeleteFunc(slices.Clone(e.Choices), func(c Choice) bool {
			return !strings.HasPrefix(NormalizeForSearch(strings.TrimPrefix(c.Value, "/")),
				NormalizeForSearch(strings.TrimPrefix(word, "/")))
		})
		if choice, ok := commonStem(found); ok && !strings.Contains(choice, " ") {
			return choice
		}
		return word
	})
}

// commonStem returns the value of the choice that all the others start with, if there is one.
func commonStem(choices []Choice) (string, bool) {
	for _, stem := range choices {
		differs := func(c Choice) bool { return !strings.HasPrefix(c.Value, stem.Value) }
		if !slices.ContainsFunc(choices, differs) {
			return stem.Value, true
		}
	}

	return "", false
}

var listItemPattern = regexp.MustCompile(`[^, ]+`)

// completeInput extends the input to the common prefix of its completions, and offers them as choices if there are
// several. It returns false if the input is complete, or has been completed already.
func (e *fieldEdit) completeInput() bool {
	typed := e.input.Text
	if e.Complete == nil || typed == e.Value || typed == e.completed || strings.HasSuffix(typed, "/") {
		return false
	}

	found := e.Complete(typed)
	if len(found) == 0 || slices.Contains(found, typed+"/") {
		return false
	}

	common := []rune(found[0])
	e.choices = nil
	for _, value := range found {
		for !strings.HasPrefix(value, string(common)) {
			common = common[:len(common)-1]
		}
		e.choices = append(e.choices, Choice{Value: value})
	}

	e.input.Set(string(common))
	e.list = widget.List{Len: len(e.choices)}
	e.picked = false
	e.choosing = len(found) > 1
	e.completed = e.input.Text

	return true
}

// Folders returns a Field.Complete function for the paths of folders. Relative paths start at base.
func Folders(base string) func(typed string) []string {
	return func(typed string) (found []string) {
		above, start := filepath.Split(typed)
		dir := above
		if home, err := os.UserHomeDir(); err == nil && strings.HasPrefix(dir, "~/") {
			dir = home + dir[1:]
		} else if !filepath.IsAbs(dir) {
			dir = filepath.Join(base, dir)
		}

		entries, _ := os.ReadDir(dir) // a folder that cannot be read offers nothing
		for _, e := range entries {
			if e.IsDir() && strings.HasPrefix(e.Name(), start) && (start != "" || e.Name()[0] != '.') {
				found = append(found, above+e.Name()+"/")
			}
		}

		return found
	}
}
