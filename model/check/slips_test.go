package check_test

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/roboconf/workbench/internal/testing/seed"
	"github.com/roboconf/workbench/internal/testing/testenv"
	"github.com/roboconf/workbench/model/check"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/load"
)

// slip is a text with one mistake in one of its lines.
type slip struct {
	kind, text string
	line       int
}

// slips returns copies of a text, each with a different mistake.
func slips(text string) (all []slip) {
	list := strings.SplitAfter(text, "\n")
	for k, line := range list {
		code, _, _ := strings.Cut(line, "#")
		for _, s := range slipsOf(line, strings.TrimSpace(code)) {
			if s.text == line {
				continue
			}
			changed := slices.Clone(list)
			changed[k] = s.text
			all = append(all, slip{s.kind, strings.Join(changed, ""), k + 1})
		}
	}

	return all
}

// slipsOf returns the wrong forms of one line; code is the line without blanks and comment.
func slipsOf(line, code string) (all []slip) {
	put := func(kind, old, with string) {
		all = append(all, slip{kind: kind, text: strings.Replace(line, old, with, 1)})
	}
	if header, opens := strings.CutSuffix(code, "{"); opens {
		words := strings.Fields(header)
		name := words[len(words)-1]
		put("no opening bracket", "{", "")
		put("another name in a header", name, "Zork")
		put("a misspelt name in a header", name, name+"x")
		put("no header", code, "")
	}

	if code == "}" {
		put("no closing bracket", "}", "")
	}

	name, value, property := strings.Cut(code, ":")
	if !property {
		return all
	}

	put("no semicolon", ";", "")
	put("no colon", ":", "")
	put("an equals sign", ":", " =")
	put("a misspelt property", name, name[1:])
	put("a property in capitals", name, strings.ToUpper(name))
	put("no value", value, ";")

	value = strings.TrimSpace(strings.TrimSuffix(value, ";"))
	if value != "" {
		first, _, _ := strings.Cut(value, ",")
		put("quotes", value, `"`+value+`"`)
		put("another value", first, "Zork")
		put("a misspelt value", first, first+"x")
	}

	return all
}

// step returns the step of MOD-30 to which a problem belongs. Each step needs the results of the previous one.
func step(p diag.Problem) int {
	switch code := string(p.Code); {
	case strings.HasPrefix(code, "P_"), strings.HasPrefix(code, "PM_"):
		return 1
	case strings.HasPrefix(code, "CO_") && strings.HasSuffix(p.Place.File, ".graph"):
		return 2
	case strings.HasPrefix(code, "CO_"):
		return 4 // instances are read only if the graph is valid
	}

	return 3
}

// One mistake causes one problem: an unreadable text or an unknown name is reported without the problems that follow
// from it.
func TestSlipsAreToldOnce(t *testing.T) {
	dirs, _ := filepath.Glob("../../samples/*/descriptor") // the pattern is valid
	for i := range dirs {
		dirs[i] = filepath.Dir(dirs[i])
	}

	slipsAreToldOnce(t, dirs)

	t.Run("corpus", func(t *testing.T) {
		dirs, _ := filepath.Glob(filepath.Join(testenv.Corpus(t), "core", "applications", "*"))
		slipsAreToldOnce(t, dirs)
	})
}

// slipsAreToldOnce tries all slips in those applications that have no severe problems of their own.
func slipsAreToldOnce(t *testing.T, dirs []string) {
	tried := 0
	for _, dir := range dirs {
		files := folderAt(t, dir)
		_, sound := check.Dir(files, load.Options{})
		if diag.Has(sound, diag.Severe) {
			continue
		}

		tried++

		t.Run(filepath.Base(dir), func(t *testing.T) {
			for name, file := range files {
				// Any edit of a package has a finding of its own.
				if ext := filepath.Ext(name); (ext != ".graph" && ext != ".instances") ||
					strings.HasPrefix(name, "packages/") {
					continue
				}

				for _, s := range seed.Sample(slips(string(file.Data)), 5) {
					files[name] = &fstest.MapFile{Data: []byte(s.text)}
					_, found := check.Dir(files, load.Options{})
					if more := followers(sound, found); len(more) > 0 {
						t.Errorf("%s:%d: %s: one of these follows from another\n  %s",
							name, s.line, s.kind, strings.Join(more, "\n  "))
					}
				}

				files[name] = file
			}
		})
	}

	if tried == 0 {
		t.Errorf("none of %d applications is valid", len(dirs))
	}
}

// followers returns the new problems if one of them is from a later step than a severe one. Hints, and positions that
// a new name changes, are ignored.
func followers(sound, found []diag.Problem) (all []string) {
	known := map[string]bool{}
	key := func(p diag.Problem) string { return fmt.Sprint(p.Code, p.Place.File, p.Details) }
	for _, p := range sound {
		known[key(p)] = true
	}

	first := 9
	last := 0
	for _, p := range found {
		if p.Level() > diag.Warning || known[key(p)] ||
			p.Code == diag.ProjUnreachableFile || p.Code == diag.ProjNoResourceDirectory {
			continue
		}

		all = append(all, short(p))
		last = max(last, step(p))

		if p.Level() == diag.Severe {
			first = min(first, step(p))
		}
	}

	if first < 3 && last == 3 {
		return all
	}

	return nil
}

// folderAt returns the files of an application.
func folderAt(t *testing.T, dir string) fstest.MapFS {
	t.Helper()

	files := fstest.MapFS{}
	err := fs.WalkDir(os.DirFS(dir), ".", func(name string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}

		data, err := os.ReadFile(filepath.Join(dir, name))
		files[name] = &fstest.MapFile{Data: data}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}

	return files
}
