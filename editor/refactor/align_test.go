package refactor_test

import (
	"testing"
	"unicode/utf8"

	"github.com/roboconf/workbench/editor/refactor"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/source"
)

// Several findings are about a value in typographic quotes. Each of their fixes must leave valid text, and all of them
// together the text that was meant.
func TestFixesDoNotSplitTypographicQuotes(t *testing.T) {
	const graphFile, instancesFile = "graph/main.graph", "instances/main.instances"
	project := func(installer, name string) folder {
		return folder{
			"descriptor/application.properties": "name = shop\nversion = 1.0\ndsl-id = roboconf-1.0\n" +
				"graph-entry-point = main.graph\ninstance-entry-point = main.instances\n",
			graphFile:     "VM {\n\tinstaller: " + installer + ";\n}\n",
			instancesFile: "instance of VM {\n\tname: " + name + ";\n}\n",
		}
	}

	want := project("target", "vm")
	for _, quotes := range [][2]string{
		{"«", "»"}, {"« ", " »"}, {"«\u00a0", "\u00a0»"}, {"“", "”"}, {"„", "“"}, {"«", "»\u00a0"},
	} {
		for _, files := range []folder{
			project("target", quotes[0]+"vm"+quotes[1]),
			project(quotes[0]+"target"+quotes[1], "vm"),
		} {
			snap := snapshotOf(files, load.Options{})
			for _, p := range snap.Problems {
				for _, fix := range refactor.Fixes(snap, p) {
					if text := source.Apply(files[p.Place.File], fix.Edits); !utf8.ValidString(text) {
						t.Errorf("%q: the fix of %v gives %q", quotes, p.Code, text)
					}
				}
			}

			got := settled(t, quotes[0], files, load.Options{}, "")
			for _, file := range []string{graphFile, instancesFile} {
				if got[file] != want[file] {
					t.Errorf("%q became %q, want %q", files[file], got[file], want[file])
				}
			}
		}
	}
}
