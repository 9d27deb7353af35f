package diag

import (
	"iter"
	"strings"
)

// Info is the entry of a code in the catalogue.
type Info struct {
	Category Category
	// Level is the default level of the code, which the project can change (DIA-41).
	Level Level
	// Number is the position of the code in its category, from 0.
	Number int
}

//go:generate go test -run FreshCatalogue . -update

// entry is a code of the catalogue with its sentences. The catalogue lists all codes in the order of DIA-4.
type entry struct {
	code Code
	Info
	en, fr string
}

var entryByCode = indexCatalogue()

// indexCatalogue returns the entries of the catalogue by code. It also numbers the codes of each family, so that adding
// a code changes only one line of the generated table.
func indexCatalogue() map[Code]*entry {
	m := make(map[Code]*entry, len(catalogue))
	for i := range catalogue {
		e := &catalogue[i]
		if i > 0 && catalogue[i-1].Category == e.Category {
			e.Number = catalogue[i-1].Number + 1
		}
		m[e.code] = e
	}

	return m
}

// Lookup returns the entry of a code. An unknown code counts as a severe code of this tool, and sorts after all others.
func Lookup(c Code) Info {
	if e, ok := entryByCode[c]; ok {
		return e.Info
	}
	return Info{Category: Extra, Level: Severe, Number: len(catalogue)}
}

// Known reports whether the catalogue has the code.
func Known(c Code) bool { return entryByCode[c] != nil }

// Codes yields every code in the order of DIA-4.
func Codes() iter.Seq[Code] {
	return func(yield func(Code) bool) {
		for i := range catalogue {
			if !yield(catalogue[i].code) {
				return
			}
		}
	}
}

// String returns the name of the category in machine-readable output.
func (c Category) String() string {
	return [...]string{
		"PARSING", "PARSING_MODEL", "CONVERSION", "RUNTIME_MODEL", "PROJECT", "RECIPES",
		"COMMANDS", "RULES", "EXECUTION", "REST", "EXTRA",
	}[c]
}

// Ours reports whether only this tool has the code (DIA-40).
func (c Code) Ours() bool { return strings.HasPrefix(string(c), "X_") }

// Level returns how serious the problem is.
func (p Problem) Level() Level {
	if p.Set != 0 {
		return Level(p.Set - 1)
	}
	return Lookup(p.Code).Level
}

// Category returns the family of the problem's code.
func (p Problem) Category() Category { return Lookup(p.Code).Category }

// Category returns the family of the code.
func (c Code) Category() Category { return Lookup(c).Category }
