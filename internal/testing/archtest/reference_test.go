package archtest

import (
	"cmp"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/roboconf/workbench/model/check"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/load"
)

const reference = root + "/docs/reference"

var (
	ruleNumber  = regexp.MustCompile(`\b(?:DSL|MOD|CMD|RUL|PRB|SCH|DIA|DEV|D|LC|MS|PL|MG|TG)-[0-9]+`)
	definedRule = regexp.MustCompile(`\*\*(` + ruleNumber.String() + `)\*\*`)
)

// Each numbered rule that a Go file cites is defined on one page of docs/reference, with its number in bold.
func TestCitedRulesAreDefined(t *testing.T) {
	defined := map[string]string{} // where, by number
	for _, page := range referencePages(t) {
		for i, line := range page.lines {
			for _, found := range definedRule.FindAllStringSubmatch(line, -1) {
				if first, twice := defined[found[1]]; twice {
					t.Errorf("%s and %s define %s: a mention is not in bold", first, place(page.name, i), found[1])
				}
				defined[found[1]] = place(page.name, i)
			}
		}
	}

	cited := citedRules(t)
	for _, number := range slices.SortedFunc(maps.Keys(cited), compareRules) {
		if defined[number] == "" {
			t.Errorf("%s cites %s, which no page of docs/reference defines as **%[2]s**", cited[number], number)
		}
	}
}

// compareRules orders numbers by family, then by value.
func compareRules(a, b string) int {
	familyA, numberA, _ := strings.Cut(a, "-")
	familyB, numberB, _ := strings.Cut(b, "-")
	return cmp.Or(cmp.Compare(familyA, familyB), cmp.Compare(len(numberA), len(numberB)), cmp.Compare(numberA, numberB))
}

// citedRules returns the first file:line that cites each rule.
func citedRules(t *testing.T) map[string]string {
	t.Helper()

	cited := map[string]string{}
	err := filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
		if err != nil || path == root {
			return err
		}
		if d.IsDir() && strings.HasPrefix(d.Name(), ".") {
			return filepath.SkipDir
		}
		if d.IsDir() || filepath.Ext(path) != ".go" {
			return nil
		}

		text, err := os.ReadFile(path)
		if err != nil {
			return err
		}

		name, err := filepath.Rel(root, path)
		for i, line := range strings.Split(string(text), "\n") {
			if !strings.Contains(line, "-") { // the pattern is slow on all lines of the tree
				continue
			}

			for _, number := range ruleNumber.FindAllString(line, -1) {
				if cited[number] == "" {
					cited[number] = place(filepath.ToSlash(name), i)
				}
			}
		}

		return err
	})
	if err != nil {
		t.Fatal(err)
	}

	return cited
}

// exampleFiles are the names of examples, by the language of their block, unless the page gives another one.
var exampleFiles = map[string]string{
	"graph":      "graph/main.graph",
	"instances":  "instances/model.instances",
	"properties": "descriptor/application.properties",
	"commands":   "commands/example.commands",
	"rules":      "rules.autonomic/example.drl",
	"probes":     "probes/Server.measures",
	"rollout":    "descriptor/application.rollout",
}

// incomplete are findings of any example of ten lines: it has no recipes, and nothing uses all that it declares.
var incomplete = []diag.Code{
	diag.ProjNoResourceDirectory, diag.XMissingTarget,
	diag.XMissingScript, diag.XMissingUpdateRecipe, diag.XMissingManifest,
	diag.XUnusedExport, diag.XUnusedFacet, diag.XNeverInstantiated, diag.XValuelessExport, diag.XUnsatisfiedImport,
	diag.XProbeEventWithoutRule, diag.XRuleEventWithoutProbe,
}

// TestReferenceExamples checks the examples of docs/reference and of the concepts like roboconf check does.
//
// A block is one file of an application: that of exampleFiles, or the one that the line above the block names, as in
// `graph/types.graph`: with the backquotes. Blocks with nothing but such lines between them are checked together. The
// blocks of a page are one application, until graph/main.graph starts the next one.
//
// A comment <!-- finds CODE CODE --> above blocks lists the findings of the application. Without it there must be none.
// Blocks with findings are not kept for those below them.
func TestReferenceExamples(t *testing.T) {
	const name = "docs/start/concepts.md"
	concepts := referencePage{name, strings.Split(readFile(t, name), "\n")}
	for _, page := range append(referencePages(t), concepts) {
		application := map[string]string{}
		for _, e := range page.examples() {
			tried := maps.Clone(application)
			if _, anew := e.files[exampleFiles["graph"]]; anew {
				clear(tried)
			}

			maps.Copy(tried, e.files)
			found := findings(tried)
			codes := make([]string, 0, len(found))
			for _, f := range found {
				codes = append(codes, string(f.Code))
			}

			slices.Sort(codes)
			slices.Sort(e.finds)
			if !slices.Equal(codes, e.finds) {
				names := slices.Sorted(maps.Keys(e.files))
				t.Errorf("%s: %v has the findings %v, want %v:\n%v", e.place, names, codes, e.finds, found)
			}

			if len(e.finds) == 0 {
				application = tried
			}
		}
	}
}

// findings checks an application. It gets the descriptor and the graph that it lacks.
func findings(application map[string]string) []diag.Problem {
	descriptor := "name = demo\nversion = 1.0\ndsl-id = roboconf-1.0\ngraph-entry-point = main.graph\n"
	if _, listed := application[exampleFiles["instances"]]; listed {
		descriptor += "instance-entry-point = model.instances\n"
	}

	folder := fstest.MapFS{
		exampleFiles["properties"]: &fstest.MapFile{Data: []byte(descriptor)},
		exampleFiles["graph"]:      &fstest.MapFile{Data: []byte("VM {\n\tinstaller: target;\n}\n")},
	}

	for name, text := range application {
		folder[name] = &fstest.MapFile{Data: []byte(text)}
	}

	found := check.All(load.Dir(folder, load.Options{}, nil), folder)
	return slices.DeleteFunc(found, func(f diag.Problem) bool { return slices.Contains(incomplete, f.Code) })
}

// referencePage is a file of docs/reference.
type referencePage struct {
	name  string
	lines []string
}

func referencePages(t *testing.T) []referencePage {
	t.Helper()

	files, err := filepath.Glob(filepath.Join(reference, "*.md"))
	if err != nil || len(files) == 0 {
		t.Fatalf("no pages in %s: %v", reference, err)
	}

	pages := make([]referencePage, 0, len(files))
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		pages = append(pages, referencePage{"docs/reference/" + filepath.Base(file), strings.Split(string(text), "\n")})
	}

	return pages
}

// example is one or more blocks of a page that are checked together.
type example struct {
	place string            // of the first block
	files map[string]string // texts by name
	finds []string
}

var (
	fileAbove  = regexp.MustCompile("^`([^`]+)`:$")
	findsAbove = regexp.MustCompile(`^<!-- finds (.+) -->$`)
)

// examples returns the blocks in the languages of exampleFiles, in order.
func (p referencePage) examples() []example {
	var found []example
	next := example{files: map[string]string{}}
	flush := func() {
		if len(next.files) > 0 {
			found = append(found, next)
		}
		next = example{files: map[string]string{}}
	}

	file := "" // named above the next block
	for i := 0; i < len(p.lines); i++ {
		line := p.lines[i]
		language, block := strings.CutPrefix(line, "```")
		if !block {
			if name := fileAbove.FindStringSubmatch(line); name != nil {
				file = name[1]
			} else if line != "" {
				flush()
				file = ""
			}

			if codes := findsAbove.FindStringSubmatch(line); codes != nil {
				next.finds = strings.Fields(codes[1])
			}

			continue
		}

		start := i + 1
		for i = start; i < len(p.lines) && p.lines[i] != "```"; i++ {
		}

		if usual, checked := exampleFiles[language]; checked {
			next.place = cmp.Or(next.place, place(p.name, start-1))
			next.files[cmp.Or(file, usual)] = strings.Join(p.lines[start:i], "\n") + "\n"
		}

		file = ""
	}

	flush()
	return found
}

// place names a line, counted from 0, as file:line.
func place(file string, line int) string { return file + ":" + strconv.Itoa(line+1) }
