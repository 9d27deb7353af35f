package recipe

import (
	"slices"
	"strings"
)

// Mangle converts a name to its form in the environment: each run of characters that a shell does not accept becomes
// one underscore, and the first character is not a digit (PL-38).
func Mangle(name string) string {
	if isName(name) {
		return name
	}

	var b strings.Builder
	for i := 0; i < len(name); i++ {
		switch {
		case isWordByte(name[i]):
			if b.Len() == 0 && isDigit(name[i]) {
				b.WriteByte('_')
			}
			b.WriteByte(name[i])
		case i == 0 || isWordByte(name[i-1]):
			b.WriteByte('_')
		}
	}

	return b.String()
}

// Role is the role of an environment variable (PL-35).
type Role uint8

// The roles of variables.
const (
	Foreign  Role = iota // not set by the agent: PATH
	Own                  // an exported variable of the instance
	Ancestor             // an exported variable of an ancestor of the instance
	Size                 // the number of imported instances with a prefix
	Path                 // the path of an imported instance
	Imported             // an exported variable of an imported instance
	Constant             // set for every recipe: the instance, the request, the change
	Changed              // a variable of the changed import
	Section              // in a template, an imported prefix: the section is repeated for each instance
	Context              // in a template, a name that no script has, such as instancePath
)

// Meaning is the meaning of the name of a variable.
type Meaning struct {
	Role Role
	// Prefix is the prefix of the import, or the component of an ancestor, as written in the model.
	Prefix string
	// Index is the number of the imported instance; Any if the script computes it.
	Index string
	// Local is the local name of the variable as written in the model, or as in the script if it is not exported.
	Local string
	// Known reports whether Local is exported.
	Known bool
}

// Any is the index of a name that a script computes.
const Any = "*"

// Names are the variables that the recipes of a component can get. Their order does not matter.
type Names struct {
	// Own are the local names of the exports.
	Own []string
	// Prefixes are the names under which the component exports.
	Prefixes []string
	// Imports maps prefixes to the exported local names; a prefix without an exporter has none.
	Imports map[string][]string
	// Ancestors maps components to the local names of their exports.
	Ancestors map[string][]string
}

const (
	ancestorPrefix = "ANCESTOR_"
	changedPrefix  = "ROBOCONF_IMPORT_CHANGED_"
	listenPrefix   = "ROBOCONF_LISTEN_"
)

// constantVariables are set for every recipe, or for every update.
var constantVariables = []string{
	"ROBOCONF_INSTANCE_NAME", "ROBOCONF_INSTANCE_PATH", "ROBOCONF_COMPONENT_NAME",
	"ROBOCONF_CLEAN_INSTANCE_PATH", "ROBOCONF_CLEAN_REVERSED_INSTANCE_PATH", "ROBOCONF_FILES_DIR",
	"ROBOCONF_UPDATE_STATUS", changedPrefix + "INSTANCE_PATH", changedPrefix + "COMPONENT",
	"ROBOCONF_APPLICATION_NAME", "ROBOCONF_SCOPED_INSTANCE_PATH",
	"ROBOCONF_DOMAIN", "ROBOCONF_ACTION", "ROBOCONF_REQUEST_ID",
	"ROBOCONF_CONTEXT_FILE", "ROBOCONF_SECRETS_DIR", "ROBOCONF_OUTPUT", "TRACEPARENT",
	"ROBOCONF_CONFIG_DIR", "ROBOCONF_DATA_DIR",
}

// Constants returns the variables that are set for every recipe, sorted.
func Constants() []string { return slices.Sorted(slices.Values(constantVariables)) }

// Decode returns the meaning of a variable name in a recipe. If several prefixes match, the longest is used.
func (n Names) Decode(name string) Meaning {
	if slices.Contains(constantVariables, name) {
		return Meaning{Role: Constant, Local: name, Known: true}
	}

	if port, ok := strings.CutPrefix(name, listenPrefix); ok && n.isExport(port) {
		return Meaning{Role: Constant, Local: listenPrefix + "port", Known: true}
	}

	if m, ok := n.decodeImported(name); ok {
		return m
	}

	if local, ok := findModelName(n.Own, name); ok {
		return Meaning{Role: Own, Local: local, Known: true}
	}

	if rest, ok := strings.CutPrefix(name, ancestorPrefix); ok {
		return n.decodeAncestor(rest)
	}

	if rest, ok := strings.CutPrefix(name, changedPrefix); ok {
		return n.decodeChanged(rest)
	}

	return Meaning{Local: name}
}

// isExport reports whether a variable is an export, by its local name or with a prefix.
func (n Names) isExport(name string) bool {
	own := func(local string) bool {
		_, ok := findModelName(n.Own, local)
		return ok
	}
	return own(name) || slices.ContainsFunc(n.Prefixes, func(prefix string) bool {
		return own(strings.TrimPrefix(name, Mangle(prefix)+"_"))
	})
}

// decodeImported returns the meaning of a name that starts with an imported prefix. found is false for other names.
func (n Names) decodeImported(name string) (best Meaning, found bool) {
	// The longest match wins, then the first by name, so the order does not matter.
	for prefix, locals := range n.Imports {
		rest, ok := strings.CutPrefix(name, Mangle(prefix)+"_")
		if !ok || (found &&
			(len(prefix) < len(best.Prefix) || (len(prefix) == len(best.Prefix) && prefix > best.Prefix))) {
			continue
		}

		if m, ok := decodeImportSuffix(rest, locals); ok {
			m.Prefix = prefix
			best = m
			found = true
		}
	}

	return best, found
}

// decodeImportSuffix decodes the part of a name after an imported prefix, such as size, 0_name, 0_ip or *_ip.
func decodeImportSuffix(rest string, locals []string) (Meaning, bool) {
	if rest == "size" {
		return Meaning{Role: Size, Known: true}, true
	}

	index, local, ok := strings.Cut(rest, "_")
	if !ok || local == "" || (index != Any && (index == "" || strings.Trim(index, "0123456789") != "")) {
		return Meaning{}, false
	}
	if local == "name" {
		return Meaning{Role: Path, Index: index, Known: true}, true
	}

	m := Meaning{Role: Imported, Index: index, Local: local}
	if exported, ok := findModelName(locals, local); ok {
		m.Local = exported
		m.Known = true
	}

	return m, true
}

// decodeAncestor returns the meaning of the part of a name after ANCESTOR_.
func (n Names) decodeAncestor(rest string) Meaning {
	best := Meaning{Role: Ancestor, Local: rest}
	// The longest match wins, then the first by name, so the order does not matter.
	for component, locals := range n.Ancestors {
		written, ok := strings.CutPrefix(rest, Mangle(component)+"_")
		if !ok || len(component) < len(best.Prefix) || (len(component) == len(best.Prefix) && component > best.Prefix) {
			continue
		}
		local, known := findModelName(locals, written)
		best = Meaning{Role: Ancestor, Prefix: component, Local: local, Known: known}
	}

	return best
}

// decodeChanged returns the meaning of the part of a name after ROBOCONF_IMPORT_CHANGED_.
func (n Names) decodeChanged(rest string) Meaning {
	m := Meaning{Role: Changed, Local: rest}
	for _, locals := range n.Imports { // any order: the smallest name is used
		if local, ok := findModelName(locals, rest); ok && (!m.Known || local < m.Local) {
			m.Local = local
			m.Known = true
		}
	}

	return m
}

// findModelName returns the name in the model for a name in the environment. If there is none, it returns the
// environment name and false. A name that needs no conversion is preferred.
func findModelName(locals []string, written string) (local string, ok bool) {
	if slices.Contains(locals, written) {
		return written, true
	}

	i := slices.IndexFunc(locals, func(l string) bool { return Mangle(l) == written })
	if i < 0 {
		return written, false
	}

	return locals[i], true
}
