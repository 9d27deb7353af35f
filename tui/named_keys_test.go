package tui

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/roboconf/workbench/internal/testing/seed"
	"github.com/roboconf/workbench/tui/tuitest"
)

// Keys are written as they are typed: in the manual, in the exercises, and in all sentences of the terminal, including
// messages that TestEveryScreen does not provoke. A capital, or a key after ^K, belongs to an action.
func TestKeysAreWrittenAsTyped(t *testing.T) {
	var known []string
	for _, p := range places(t) {
		known = append(known, keysOf(p.actions)...)
	}

	for _, l := range leaderKeys {
		known = append(known, "ctrl+k "+l.key)
	}

	// in a page, only these are keys for sure
	inPage := regexp.MustCompile("`?\\^K`?,? `?\\S`?[ .,)]|" +
		"(F5|\\^[A-Z]|[Pp]ress)[^.]*`[A-Z]`|(F5|`!`|then|[Pp]ress),? [B-HJ-Z]\\b")
	ofTerminal := regexp.MustCompile(`\^[A-Z]|\bF\d`) // in other texts, a capital letter is a placeholder

	files := append(catalogueFiles(), "../README.md")
	for _, root := range []string{"../docs", "../course/exercises"} {
		err := filepath.WalkDir(root, func(name string, _ fs.DirEntry, err error) error {
			if filepath.Ext(name) == ".md" && filepath.Base(name) != "keys.md" && !strings.Contains(name, "/editors/") {
				files = append(files, name)
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}

	for _, file := range seed.Sample(files, 5) {
		data, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}

		for line := range strings.Lines(string(data)) {
			texts := []string{line}
			if filepath.Ext(file) == ".md" {
				texts = inPage.FindAllString(line, -1)
			} else if filepath.Base(file) != "tui.txt" && !ofTerminal.MatchString(line) {
				continue
			}

			for _, text := range texts {
				for _, key := range tuitest.NamedKeys(text) {
					checked := (len(key) == 1 && key != strings.ToLower(key)) || strings.HasPrefix(key, "ctrl+k ")
					afterLeader := strings.Contains(line, "^K") && slices.Contains(known, "ctrl+k "+key)
					if checked && !afterLeader && !slices.Contains(known, key) {
						t.Errorf("%s: no action has the key %q: %s", file, key, line)
					}
				}
			}
		}
	}
}
