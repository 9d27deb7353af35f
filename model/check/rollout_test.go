package check_test

import (
	"fmt"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/check"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/source"
)

const prodRollout = ".roboconf/environments/prod.rollout"

// rolloutFindings checks an application with two of each component but Idle, and more files: names, then texts.
func rolloutFindings(more ...string) (summary string, found []diag.Problem) {
	graph := "facet served {\nexports: weight = 1;\n}\nIdle {\ninstaller: logger;\n}\n" +
		"Host {\ninstaller: target;\nchildren: Web, Admin, Front, Cache, Schema, Idle;\n}\n"
	instances := "instance of Host {\nname: h;\ncount: 2;\n"
	for _, c := range [][2]string{
		{"Web", "facets: served;"},
		{"Admin", "extends: Web;"},
		{"Front", "imports: served.*;"},
		{"Cache", "exports: weight = 1;"},
		{"Schema", ""},
	} {
		graph += fmt.Sprintf("%s {\ninstaller: script;\n%s\n}\n", c[0], c[1])
		instances += fmt.Sprintf("instance of %s {\nname: %[1]s;\n}\n", c[0])
	}

	files := project(graph, instances+"}\n")
	more = append(more, "graph/Schema/recipe.properties", "job = true\n", ".roboconf/environments/prod.properties", "",
		"probes/Front.measures", "[EVENT file errors every 1m]\n/srv/flag\n")
	for ; len(more) > 0; more = more[2:] {
		files[more[0]] = &fstest.MapFile{Data: []byte(more[1])}
	}

	_, all := check.Dir(files, load.Options{})
	var words []string
	for _, p := range all {
		if strings.Contains(p.Place.File, ".rollout") {
			code := strings.TrimPrefix(string(p.Code), "X_ROLLOUT_")
			words = append(words, fmt.Sprint(p.Range.Start.Line, " ", code, " ", p.Level()))
			found = append(found, p)
		}
	}

	return strings.ReplaceAll(strings.Join(words, ", "), " severe", ""), found
}

func TestRolloutLines(t *testing.T) {
	for text, want := range map[string]string{
		"at least 4 Web\nat most 4 served\nat least 100% Admin\nat most 2 Admin": "",
		"roll Web by 1\nsurge Web by 1\ncanary Web at 0%, 50%":                   "",
		"blue-green served\nroll Web by 2\nwatch Web for 1m unless errors":       "",
		"watch Web for 5s unless errors\nwatch Web for 1m":                       "",
		"at least 1 Web\nnever old Web with new Web\nroll Web by 1":              "",
		"never old Web with new Schema\nnever new Web without new Schema":        "",
		"never new Web with new Front\nnever Idle with Web\ncanary Front at 1":   "",

		"at least 2 web":                  "1 UNKNOWN_TYPE",
		"never Web without Shema":         "1 UNKNOWN_TYPE",
		"watch Web for 1m unless error":   "1 UNKNOWN_EVENT",
		"watch Web for 5 s unless errors": "1 SHORT_WATCH warning",
		"never Web with new Web":          "1 LINE",
		"never Web without Web":           "1 LINE",
		"at least 5 served":               "1 INSTANCES",
		"at most 50% Web":                 "1 INSTANCES",
		"never Web with Cache":            "1 INSTANCES",
		"never Web without Idle":          "1 INSTANCES",
		"roll Web by 25":                  "1 AMOUNT warning",
		"canary Web at 10, 50":            "1 AMOUNT warning",
		"surge Web by 50":                 "1 AMOUNT warning",
		"roll Web by 25%":                 "",
		"roll Schema by 1":                "1 STRATEGY",
		"blue-green Host":                 "1 STRATEGY",
		"canary Front at 0%":              "1 NO_WEIGHT",
		"blue-green Cache":                "1 UNUSED_WEIGHT",
		"canary Cache at 5%":              "1 UNUSED_WEIGHT warning",

		"at least 3 Web\nat most 2 Web":                       "2 CONFLICT",
		"at most 1 served\nat least 2 Admin":                  "2 CONFLICT",
		"never Cache with Web\nnever Web without Cache":       "2 CONFLICT",
		"canary Web at 1\nnever new served with old served":   "2 CONFLICT",
		"roll Web by 1\nroll Admin by 2":                      "2 CONFLICT",
		"surge Web by 1\nblue-green Web\ncanary served at 5%": "2 CONFLICT, 3 CONFLICT",
	} {
		for _, file := range []string{model.RolloutFile, prodRollout} {
			got, found := rolloutFindings(file, text)
			if got != want || (file == prodRollout && check.Blocked(found)) {
				t.Errorf("%s: %q: %v, want %s", file, text, found, want)
			} else if strings.Contains(want, "UNKNOWN") || strings.Contains(want, "SHORT") {
				if left, _ := rolloutFindings(file, source.Apply(text, found[0].Fixes[0].Edits)); left != "" {
					t.Errorf("%q: after the fix: %s", text, left)
				}
			}
		}
	}
}

func TestCommandsMayAddTheMissingInstances(t *testing.T) {
	got, _ := rolloutFindings(model.RolloutFile, "at least 9 Web\nat most 1 Cache",
		"commands/a.commands", "replicate /h1 as b")
	if got != "1 INSTANCES warning, 2 INSTANCES" {
		t.Error(got)
	}
}

func TestRolloutFilesThatAreNotRead(t *testing.T) {
	for name, meant := range map[string]string{
		".roboconf/environments/prd.rollout": prodRollout,
		"descriptor/application.rollout.txt": model.RolloutFile,
		"descriptor/shop.rollouts":           model.RolloutFile,
	} {
		if got, found := rolloutFindings(name, ""); got != "1 FILE warning" || found[0].Fixes[0].Moves[0].To != meant {
			t.Errorf("%s: %v", name, found)
		}
	}

	_, found := rolloutFindings(prodRollout+".txt", "")
	if len(found) != 1 || found[0].Related[0].Message.String() != "the nearest name is prod.rollout" {
		t.Error(found)
	}
}
