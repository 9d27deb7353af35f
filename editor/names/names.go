// Package names finds all occurrences of a name in an application.
package names

import (
	"cmp"
	"slices"

	"github.com/roboconf/workbench/editor/langquery"
	"github.com/roboconf/workbench/model/source"
)

// Kind is the kind of a named object.
type Kind uint8

// The kinds of named objects.
const (
	Component Kind = iota
	Facet
	Variable // Owner is the declaring type; the first by name if a redeclaration joins several
	// Instance has its path as Text, which is the path of the first replica if there are several. If a command file
	// creates the instance, that file is the Owner.
	Instance
	Command
	Rule
	Event    // an event of probes or rules
	Target   // the id of a target definition
	Script   // a variable of a command file: Owner is the file
	Alias    // the alias of an external export: Owner is the prefix
	File     // a graph or instances file that is imported: Text is its path
	Prefix   // the external prefix of this application's exports, or of another application's
	Quantity // a value that probes measure
)

// Name identifies a named object of an application.
type Name struct {
	Kind        Kind
	Owner, Text string
}

// Role is the role of an occurrence.
type Role uint8

// The roles of occurrences.
const (
	Declaration Role = iota
	Reference
	// Recipe is a mention in a script, a template or a manifest. It is probably the same object, but the user should
	// check it.
	Recipe
)

// Use is one occurrence of a name.
type Use struct {
	Name Name
	// Place covers exactly the name: in Tomcat.ip the prefix is one occurrence, the variable another. It is empty at
	// the start of a file that has the same name.
	Place source.Place
	Role  Role
	// Dir is the folder of the other open application that contains the occurrence, or "" for this application.
	Dir string
}

// At returns the occurrence at an offset of a file, or false if there is none. The offset after the last letter belongs
// to the name.
func At(snap langquery.Snapshot, file string, at int) (Use, bool) {
	if snap.Result == nil || snap.Result.App == nil {
		return Use{}, false
	}

	col := newCollector(snap)
	col.position = &source.Place{File: file, Span: source.Span{Start: at, End: at}}
	col.visitOffset(file, at)

	var touched *Use
	for i := range col.uses {
		u := &col.uses[i]
		switch s := u.Place.Span; {
		case u.Dir != "" || u.Place.File != file || s.Len() == 0 || !s.Contains(at):
		case at < s.End:
			return *u, true
		default:
			touched = u
		}
	}

	if touched != nil {
		return *touched, true
	}

	return Use{}, false
}

// Uses returns all occurrences of a name: declarations, references, then mentions in recipes, each sorted by file and
// place. Occurrences in other applications come last.
func Uses(snap langquery.Snapshot, n Name) []Use {
	if snap.Result == nil || snap.Result.App == nil {
		return nil
	}

	col := newCollector(snap)
	col.restrictTo(n)
	col.visitAll()
	slices.SortFunc(col.uses, compareUses)

	return slices.Compact(col.uses)
}

// Hidden returns the places in command files where a variable stands for the instance n. A rename cannot change these
// places.
func Hidden(snap langquery.Snapshot, n Name) []source.Place {
	if snap.Result == nil || snap.Result.App == nil || n.Kind != Instance {
		return nil
	}

	col := newCollector(snap)
	col.restrictTo(n)
	for _, file := range snap.Result.All {
		if col.classifyFile(file) == commandFile {
			col.visitCommandFile(file)
		}
	}

	return col.hidden
}

func compareUses(a, b Use) int {
	return cmp.Or(
		cmp.Compare(a.Dir, b.Dir), cmp.Compare(a.Role, b.Role), cmp.Compare(a.Place.File, b.Place.File),
		cmp.Compare(a.Place.Span.Start, b.Place.Span.Start), cmp.Compare(a.Place.Span.End, b.Place.Span.End),
	)
}

// NonModelDeclarations returns the declarations outside of graph and instances files: commands, rules, events, targets,
// external names, in the order of the files.
func NonModelDeclarations(snap langquery.Snapshot) []Use {
	if snap.Result == nil || snap.Result.App == nil {
		return nil
	}

	col := newCollector(snap)
	col.visitDescriptor()
	for _, file := range snap.Result.All {
		switch col.classifyFile(file) {
		case commandFile, ruleFile, probeFile, targetFile:
			col.visitPlainFile(file)
		}
	}

	return slices.DeleteFunc(col.uses, func(u Use) bool { return u.Role != Declaration })
}
