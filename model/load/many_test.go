package load_test

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/decl"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/load"
)

// DIA-2: a thousand equal mistakes cause a thousand problems, not a million related places.
func TestManyOfOneMistake(t *testing.T) {
	const n = 1000
	var misspelt, imports strings.Builder
	for k := range n {
		fmt.Fprintf(&misspelt, "\nt%d {\n\textends: vn%d;\n}\n", k, k)
		fmt.Fprintf(&imports, "import parts/lst%d.graph;\n", k)
	}

	for _, c := range []struct {
		name, graph, instances string
		code                   diag.Code
	}{
		{"types", strings.Repeat(vm, n), "", diag.COAlreadyDefinedComponent},
		{"facets", vm + strings.Repeat("facet f {\n}\n", n), "", diag.COAlreadyDefinedFacet},
		{"instances", vm, strings.Repeat("instance of vm {\n\tname: a;\n}\n", n), diag.COAlreadyDefinedInstance},
		{"names", vm + misspelt.String(), "", diag.COInexistingComponent},
		{"files", imports.String() + vm, "", diag.COUnreachableFile},
	} {
		t.Run(c.name, func(t *testing.T) {
			found := 0
			places := 0
			for _, p := range load.Dir(project("graph/main.graph", c.graph, "instances/model.instances", c.instances),
				load.Options{}, nil).Problems {
				if p.Code == c.code {
					found++
					places += len(p.Related)
				}
			}

			if found != n || places > 20*n {
				t.Errorf("%d findings with %d places beside them", found, places)
			}
		})
	}
}

// DIA-45: the suggestions for a missing file are other files, also with another letter case.
func TestMisspeltFiles(t *testing.T) {
	graph := "import mein.graph;\n" + vm
	for _, c := range []struct {
		name  string
		other string
		want  []string
	}{
		{"not the importing file", "graph/zzz/elsewhere.graph", nil},
		{"another one", "graph/mean.graph", []string{"mean.graph"}},
		{"another letter case", "graph/Mein.graph", []string{"Mein.graph"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := load.Dir(project("graph/main.graph", graph, c.other, "b {\n\tinstaller: script;\n}\n"),
				load.Options{}, nil)
			at := slices.IndexFunc(r.Problems, func(p diag.Problem) bool { return p.Code == diag.COUnreachableFile })
			if at < 0 {
				t.Fatalf("not told: %q", listed(r))
			}

			var got []string
			for _, fix := range r.Problems[at].Fixes {
				got = append(got, fix.Edits[0].With)
			}

			if !slices.Equal(got, c.want) {
				t.Errorf("offered %q, want %q", got, c.want)
			}
		})
	}
}

// DSL-75: if an imported file is of another kind, missing types are not reported, because they may belong there.
func TestAnotherKindIsAHole(t *testing.T) {
	r := load.Dir(project("graph/main.graph", "import a.graph;\nvm {\n\tinstaller: target;\n\tchildren: app;\n}\n",
		"graph/a.graph", "instance of vm {\n\tname: a;\n}\n"), load.Options{}, nil)
	r.Problems = slices.DeleteFunc(r.Problems, func(p diag.Problem) bool { return p.Code == diag.PEmptyFile })
	want(t, r, "graph/a.graph:1:1 CO_NOT_A_GRAPH (instances)")
}

// Instances are read down to a maximum depth. The first one below it is reported with the limit.
func TestDeepInstances(t *testing.T) {
	nested := func(levels int) string {
		return strings.Repeat("instance of vm {\n\tname: a;\n", levels) + strings.Repeat("}\n", levels)
	}
	for levels, want := range map[int]int{decl.MaxDepth: 0, decl.MaxDepth + 1: 1, 50 * decl.MaxDepth: 1} {
		r := load.Dir(project("graph/main.graph", vm, "instances/model.instances", nested(levels)), load.Options{}, nil)
		read := 0
		for range model.Walk(r.App.Instances) {
			read++
		}

		if read != decl.MaxDepth {
			t.Errorf("%d levels: %d instances are read, want %d", levels, read, decl.MaxDepth)
		}

		found := 0
		for _, p := range r.Problems {
			if p.Code != diag.XInstanceTooDeep {
				continue
			}

			found++
			line := r.Files[p.Place.File].Lines.Line(p.Place.Span.Start)
			if line != 2*decl.MaxDepth+1 || len(p.Details) != 1 || p.Details[0].Text != strconv.Itoa(decl.MaxDepth) {
				t.Errorf("%d levels: found on line %d with %v", levels, line, p.Details)
			}
		}

		if found != want {
			t.Errorf("%d levels: %d findings, want %d", levels, found, want)
		}
	}
}
