package edit

import (
	"regexp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/refactor"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/image"
)

// moreDatabases is the export of a binding that lists the suffixes of its other databases.
const moreDatabases = "more_databases"

// otherDatabase matches a database whose name is that of a binding with a suffix, as Rails has for its queue.
var otherDatabase = regexp.MustCompile(`\{\{(\w+)_0_database\}\}_(\w+)`)

// provideDatabases makes the binding at path create each database that the variables of its consumer name.
func (b binder) provideDatabases(path, consumer string) error {
	suffixes := strings.Fields(refactor.Property(b.Model(), path, moreDatabases))
	known := len(suffixes)

	g := b.graph()
	for name, spec := range b.Model().Images { // the order does not matter, because the result is sorted
		if !isA(g, g.Component(name), consumer) {
			continue
		}

		for _, value := range spec.Family(image.KeyEnv) {
			m := otherDatabase.FindStringSubmatch(value)
			if m != nil && slices.Contains(b.prefixes, m[1]) && !slices.Contains(suffixes, m[2]) {
				suffixes = append(suffixes, m[2])
			}
		}
	}

	if len(suffixes) == known {
		return nil
	}

	if _, ok := b.findExport(model.Find(b.Model().App.Instances, path).Component, moreDatabases); !ok {
		b.caution("%s names several databases, but this version of the package creates only one; "+
			"run roboconf packages upgrade, and then this command again", consumer)
		return nil
	}

	slices.Sort(suffixes)
	return b.apply(refactor.SetProperty(b.Model(), path, moreDatabases, strings.Join(suffixes, " ")))
}
