package recipe

import (
	"maps"
	"slices"
	"strings"
)

// ConfigTemplates is the folder of a recipe whose files are rendered into $ROBOCONF_CONFIG_DIR.
const ConfigTemplates = "templates"

// IsConfig reports whether a file, relative to the folder of its recipe, is in ConfigTemplates.
func IsConfig(file string) bool { return strings.HasPrefix(file, ConfigTemplates+"/") }

// LoopNames are the names that the section of an imported prefix has beside the imported variables.
var LoopNames = []string{"instancePath", "instanceName", "cleanPath", "index", "first", "last"}

// contextNames are the names at the top of the templates of scripts (PL-45). ConfigTemplates have them too.
var contextNames = []string{"importLists", "instance", "exports", "ancestors", "update"}

// Loop returns the imported prefix that the innermost such section iterates over, or "" if no section names an imported
// prefix.
func (n Names) Loop(sections []string) string {
	for _, name := range slices.Backward(sections) {
		if _, imported := n.Imports[name]; imported {
			return name
		}
	}
	return ""
}

// DecodeTag returns the meaning of a name in a template of ConfigTemplates. sections are the enclosing sections.
func (n Names) DecodeTag(name string, sections []string) Meaning {
	loop := n.Loop(sections)
	prefix, local, dotted := strings.Cut(name, ".")
	locals, imported := n.Imports[prefix]

	inContext := func(section string) bool {
		first, _, _ := strings.Cut(section, ".")
		return slices.Contains(contextNames, first)
	}

	switch {
	case name == "." || inContext(name) || (loop != "" && slices.Contains(LoopNames, name)):
		return Meaning{Role: Context, Local: name, Known: true}
	case slices.Contains(n.Imports[loop], name):
		return Meaning{Role: Imported, Prefix: loop, Index: Any, Local: name, Known: true}
	case imported && !dotted:
		return Meaning{Role: Section, Prefix: prefix, Known: true}
	case dotted && prefix != loop && slices.Contains(n.Prefixes, prefix) && slices.Contains(n.Own, local):
		return Meaning{Role: Own, Prefix: prefix, Local: local, Known: true}
	case imported:
		m := Meaning{Role: Imported, Prefix: prefix, Index: "0", Local: local, Known: slices.Contains(locals, local)}
		if prefix == loop {
			m.Index = Any
		}
		return m
	case slices.ContainsFunc(sections, inContext):
		return Meaning{Role: Context, Local: name, Known: true}
	}

	return n.Decode(name)
}

// Variables returns the environment variables that a start script gets, including the variables of the first instance
// of each import.
func (n Names) Variables() (list []string) {
	for _, local := range n.Own {
		list = append(list, Mangle(local))
	}

	for _, prefix := range slices.Sorted(maps.Keys(n.Imports)) {
		list = append(list, Mangle(prefix)+"_size", Mangle(prefix)+"_0_name")
		for _, local := range n.Imports[prefix] {
			list = append(list, Mangle(prefix)+"_0_"+Mangle(local))
		}
	}

	for _, above := range slices.Sorted(maps.Keys(n.Ancestors)) {
		for _, local := range n.Ancestors[above] {
			list = append(list, ancestorPrefix+Mangle(above)+"_"+Mangle(local))
		}
	}

	return append(list, Constants()...)
}

// TagNames returns the names that a template of ConfigTemplates can use inside the given sections, the nearest first.
func (n Names) TagNames(sections []string) (list []string) {
	if loop := n.Loop(sections); loop != "" {
		list = slices.Concat(n.Imports[loop], LoopNames)
	}

	for _, prefix := range slices.Sorted(maps.Keys(n.Imports)) {
		list = append(list, prefix)
		for _, local := range n.Imports[prefix] {
			list = append(list, prefix+"."+local)
		}
	}

	for _, name := range n.Variables() {
		if !slices.Contains(list, name) {
			list = append(list, name)
		}
	}

	return list
}
