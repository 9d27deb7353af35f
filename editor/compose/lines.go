package compose

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/tree"
	"go.yaml.in/yaml/v4"
)

// Position is a line of a file of the project.
type Position struct {
	File string
	Line int // starts at 1; 0 stands for the whole file
}

// String returns FILE:LINE.
func (p Position) String() string {
	if p.Line == 0 {
		return p.File
	}
	return fmt.Sprintf("%s:%d", p.File, p.Line)
}

// lineIndex finds the lines of keys in Compose files, because the library keeps no positions.
type lineIndex struct {
	base  string     // the folder to which names are relative
	files []yamlFile // in order of increasing precedence
}

type yamlFile struct {
	name     string
	root     *yaml.Node // nil if it is not YAML
	included bool
}

// displayName returns the name of a file as notes show it.
func (l *lineIndex) displayName(name string) string {
	abs, err := filepath.Abs(name)
	if name == "-" || err != nil {
		return "the standard input"
	}
	return relativePath(l.base, abs)
}

// addFile parses a file and adds it to the index, unless it is already there.
func (l *lineIndex) addFile(name, text string, included bool) {
	f := yamlFile{name: l.displayName(name), included: included}
	if slices.ContainsFunc(l.files, func(other yamlFile) bool { return other.name == f.name }) {
		return
	}

	var document yaml.Node
	if yaml.Unmarshal([]byte(text), &document) == nil && len(document.Content) > 0 {
		f.root = document.Content[0]
	}

	if included {
		l.files = slices.Insert(l.files, 0, f)
	} else {
		l.files = append(l.files, f)
	}
}

// findKey returns the position of a key of a service, or of a top-level key if service is "". If the key is not
// written, it returns the position of the nearest parent key.
func (l *lineIndex) findKey(service, key string) Position { return l.findItem(service, key, "") }

// findItem is like findKey, but returns the position of the key's first item that contains text.
func (l *lineIndex) findItem(service, key, text string) (at Position) {
	keys := strings.SplitN(key, ".", 2)
	if service != "" {
		keys = append([]string{"services", service}, strings.Split(key, ".")...)
	}

	best := 0
	for _, f := range l.files {
		if at.File == "" && !f.included {
			at.File = f.name
		}

		line, depth, node := followKeys(f.root, keys)
		if depth == len(keys) && text != "" {
			containsText := func(value string) bool { return strings.Contains(value, text) }
			if item := firstScalarLine(node, containsText); item > 0 {
				line = item
				depth++
			}
		}

		if depth > 0 && depth >= best {
			at = Position{f.name, line}
			best = depth
		}
	}

	return at
}

// followKeys follows a path of keys as far as it exists. It returns the line of the last key found, the number of keys
// found, and the value of the last one.
func followKeys(node *yaml.Node, keys []string) (line, depth int, value *yaml.Node) {
	for _, name := range keys {
		key, value := lookupKey(node, name, 0)
		if key == nil {
			break
		}
		line = key.Line
		depth++
		node = value
	}

	return line, depth, node
}

// maxMerges limits how deep merge keys are followed, because they can form a cycle.
const maxMerges = 4

// lookupKey returns a key of a mapping with its value, or nil. It also searches the mappings merged into it.
func lookupKey(node *yaml.Node, name string, merges int) (key, value *yaml.Node) {
	if node != nil && node.Alias != nil {
		node = node.Alias
	}

	if node == nil || node.Kind != yaml.MappingNode || merges > maxMerges {
		return nil, nil
	}

	var merged []*yaml.Node
	for pair := range slices.Chunk(node.Content, 2) {
		switch {
		case pair[0].Value == name:
			return pair[0], pair[1]
		case pair[0].Value == "<<" && pair[1].Kind == yaml.SequenceNode:
			merged = pair[1].Content
		case pair[0].Value == "<<":
			merged = pair[1:]
		}
	}

	for _, other := range merged {
		if key, value := lookupKey(other, name, merges+1); key != nil {
			return key, value
		}
	}

	return nil, nil
}

// firstScalarLine returns the line of the first matching scalar at or below a node, or 0 if there is none.
func firstScalarLine(node *yaml.Node, matches func(string) bool) (line int) {
	if node != nil && node.Alias != nil {
		node = node.Alias
	}

	walkScalars(node, "", func(_ tree.Path, scalar *yaml.Node) {
		if line == 0 && matches(scalar.Value) {
			line = scalar.Line
		}
	})

	return line
}

// walkScalars calls visit for each scalar value at or below a node. It does not follow aliases.
func walkScalars(node *yaml.Node, at tree.Path, visit func(tree.Path, *yaml.Node)) {
	switch {
	case node == nil:
		// There is nothing to visit.
	case node.Kind == yaml.ScalarNode:
		visit(at, node)
	case node.Kind == yaml.SequenceNode:
		for _, item := range node.Content {
			walkScalars(item, at.Next(tree.PathMatchList), visit)
		}
	case node.Kind == yaml.MappingNode:
		for pair := range slices.Chunk(node.Content, 2) {
			walkScalars(pair[1], at.Next(pair[0].Value), visit)
		}
	}
}

// findVariable returns the position of the first line that uses a variable.
func (l *lineIndex) findVariable(name string) Position {
	for _, f := range slices.Backward(l.files) {
		line := firstScalarLine(f.root, func(value string) bool {
			return strings.Contains(value, "${"+name) || strings.Contains(value, "$"+name)
		})
		if line > 0 {
			return Position{f.name, line}
		}
	}

	return l.findKey("", "include")
}
