package names_test

import (
	"strings"
	"testing"
	"testing/fstest"

	"github.com/roboconf/workbench/editor/langquery"
	"github.com/roboconf/workbench/editor/names"
	"github.com/roboconf/workbench/internal/testing/gen"
	"github.com/roboconf/workbench/model/load"
)

// large returns an application with the given number of components and instances.
func large(components, instances int) langquery.Snapshot {
	fsys := fstest.MapFS{}
	for name, text := range gen.Application(components, instances) {
		fsys[name] = &fstest.MapFile{Data: []byte(text)}
	}
	return langquery.Snapshot{Result: load.Dir(fsys, load.Options{}, nil), FS: fsys}
}

// Finding the name at a place, and all its occurrences, takes at most 10 ms with 10,000 components and 9,000
// instances.
func BenchmarkAtAndUses(b *testing.B) {
	snap := large(10_000, 9_000)
	const graph, instances = "graph/part25.graph", "instances/model.instances"
	for _, c := range []struct{ name, file, word string }{
		{"component", graph, "Software5003 {"},
		{"facet", graph, "OnMachine500 {"},
		{"variable", graph, "port = 6027"},
		{"wide variable", graph, "zone = \"north, 501"},
		{"instance", instances, "software 5003;"},
	} {
		at := strings.Index(snap.Result.Files[c.file].Text, c.word)
		b.Run(c.name, func(b *testing.B) {
			for b.Loop() {
				u, ok := names.At(snap, c.file, at)
				if !ok || len(names.Uses(snap, u.Name)) == 0 {
					b.Fatal("there is no name")
				}
			}
		})
	}
}
