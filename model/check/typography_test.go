package check_test

import (
	"io/fs"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/roboconf/workbench/model/check"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/load"
)

// Typographic characters of word processors do not change the meaning of scripts. Each script has one additional
// problem, about the characters.
func TestScriptsWithOddCharacters(t *testing.T) {
	sample := sampleFiles(t, "../../samples/lamp")
	sample["commands/grow.commands"] = "define m = app$(SMART_INDEX)\nreplicate /app1 as $(m)\n"
	sample["rules.autonomic/grow.drl"] = "rule \"grow\"\nsleep period is 120s\nwhen\n\tbusy\nthen\n\tgrow\nend\n"

	plain, found := check.Dir(folderOf(sample), load.Options{})
	want := codes(found)
	if len(plain.Scripts) < 4 {
		t.Fatal("the sample has too few scripts")
	}

	for name, change := range map[string]func(line string) string{
		"no-break spaces":        func(s string) string { return strings.ReplaceAll(s, " ", "\u00a0") },
		"narrow ones at the end": func(s string) string { return s + "\u202f" },
		"zero width spaces in words": func(s string) string {
			if strings.Contains(s, `"`) {
				return s + "\u200b" // text between straight quotes is used unchanged
			}
			return strings.NewReplacer("e", "e\u200b", "o", "\u200b\u200bo").Replace(s)
		},
		"curly quotes": func(s string) string {
			if name, ok := strings.CutPrefix(s, `rule "`); ok {
				return "rule “" + strings.TrimSuffix(name, `"`) + "”"
			}
			return s + "\u00a0"
		},
	} {
		t.Run(name, func(t *testing.T) {
			files := folderOf(sample)
			expected := slices.Clone(want)
			for _, file := range plain.Scripts {
				if strings.HasSuffix(file, ".properties") {
					continue
				}

				var b strings.Builder
				for line := range strings.Lines(sample[file]) {
					if s := strings.TrimSpace(line); s != "" && s[0] != '#' {
						line = change(strings.TrimSuffix(line, "\n")) + "\n"
					}
					b.WriteString(line)
				}

				files[file].Data = []byte(b.String())
				expected = append(expected, file+" "+string(diag.XOddCharacter))
			}

			slices.Sort(expected)
			_, found := check.Dir(files, load.Options{})
			if got := codes(found); !slices.Equal(got, expected) {
				t.Errorf("only here:\n%s\nmissing:\n%s", onlyIn(got, expected), onlyIn(expected, got))
			}
		})
	}
}

func codes(found []diag.Problem) (out []string) {
	for _, p := range found {
		out = append(out, p.Place.File+" "+string(p.Code))
	}
	slices.Sort(out)
	return out
}

func sampleFiles(t *testing.T, dir string) map[string]string {
	t.Helper()

	files := map[string]string{}
	folder := os.DirFS(dir)
	err := fs.WalkDir(folder, ".", func(name string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}

		data, err := fs.ReadFile(folder, name)
		files[name] = string(data)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}

	return files
}
