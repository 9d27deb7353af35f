package names

import (
	"maps"
	"slices"
	"strings"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/command"
	"github.com/roboconf/workbench/model/source"
)

// scriptScanner collects the occurrences in a command file, and tracks how its instructions change the instances.
type scriptScanner struct {
	*collector
	file, text string
	// created holds the instances that instructions have created, renamed or replicated, by their path in the script.
	created map[string]createdInstance
	// defined holds the variables that the file defines.
	defined map[string]bool
	// expanded holds the instructions with their variables replaced, by start offset. It is nil for a file without
	// variables.
	expanded map[int]*command.Instruction
}

// createdInstance is an instance that got its path from an instruction.
type createdInstance struct {
	name Name
	// base is the original path under which its children are found.
	base string
}

// visitCommandFile collects the occurrences in a command file, which has the name of its command (MOD-15).
func (col *collector) visitCommandFile(file string) {
	text, ok := col.Text(file)
	if !ok {
		return
	}

	called := baseName(file, commandExt)
	if col.mayMatch(Command, called) {
		col.addUse(Name{Kind: Command, Text: called}, source.Place{File: file}, Declaration)
	}

	if col.cannotContainName(text) {
		return
	}

	f := command.Parse(file, called, text)
	s := &scriptScanner{
		collector: col,
		file:      file,
		text:      text,
		created:   make(map[string]createdInstance),
		defined:   make(map[string]bool),
	}
	s.expandVariables(f)
	for _, l := range f.Lines() {
		s.visitLine(l)
	}
}

// cannotContainName reports whether a text certainly does not contain the name that is searched for. Continued lines
// are ignored, because their words cannot be replaced one by one.
func (col *collector) cannotContainName(text string) bool {
	if !col.restricted {
		return false
	}

	word := col.name.Text

	if col.name.Kind == Instance {
		word = word[strings.LastIndexByte(word, '/')+1:]
		word = strings.TrimRight(word, "0123456789") // the index of a replica
		return !strings.Contains(text, word) && !strings.Contains(text, "$(")
	}

	return !strings.Contains(text, word)
}

// expandVariables computes the values of the variables of the file.
func (s *scriptScanner) expandVariables(f *command.File) {
	if !strings.Contains(s.text, "$(") || !s.wantsKind(Instance, Script) {
		return
	}

	c := command.Context{Graph: s.types, Instances: command.Of(s.Result.App.Instances)}
	s.expanded = make(map[int]*command.Instruction)
	for _, in := range command.Run(f, c).Instructions {
		s.expanded[in.Line.Start] = in
		if in.Kind == command.Define {
			s.defined[in.Variable.Text] = true
		}
	}
}

// visitLine collects the occurrences in an instruction, then applies its changes.
func (s *scriptScanner) visitLine(l command.Line) {
	for _, v := range l.Variables {
		raw := v.Of(s.text)
		if name := strings.TrimSuffix(strings.TrimPrefix(raw, "$("), ")"); len(name) == len(raw)-3 && s.defined[name] {
			at := source.Span{Start: v.Start + 2, End: v.End - 1}
			s.addUse(Name{Kind: Script, Owner: s.file, Text: name}, source.Place{File: s.file, Span: at}, Reference)
		}
	}

	in := l.Instruction
	if in == nil {
		return
	}

	s.addWord(Name{Kind: Script, Owner: s.file}, in.Variable, Declaration)
	s.addWord(Name{Kind: Component}, in.Component, Reference)
	s.addWord(Name{Kind: Target}, in.Target, Reference)
	s.addWord(Name{Kind: Command}, in.Command, Reference)

	if !s.wantsKind(Instance) {
		return
	}

	expanded := s.expanded[in.Line.Start]
	if expanded == nil {
		expanded = in
	}

	for i, path := range in.Exists {
		if i < len(expanded.Exists) {
			s.addPath(path, expanded.Exists[i].Text)
		}
	}

	s.addPath(in.Path, expanded.Path.Text)
	s.addPath(in.Under, expanded.Under.Text)
	s.trackInstruction(in, expanded)
}

// addWord adds a part of an instruction as an occurrence, if it is written literally and not through a variable.
func (s *scriptScanner) addWord(n Name, p command.Part, role Role) {
	n.Text = p.Text

	if p.Text == "" || strings.Contains(p.Text, "$(") {
		return
	}

	at := source.Span{Start: p.Span.Start, End: p.Span.Start + len(p.Text)} // without the extension of a command
	if at.Of(s.text) == p.Text {
		s.addUse(n, source.Place{File: s.file, Span: at}, role)
	}
}

// addPath adds the names in a path. expanded is the path with its variables replaced.
func (s *scriptScanner) addPath(p command.Part, expanded string) {
	if p.Text == "" || p.Span.Of(s.text) != p.Text {
		return
	}

	written := strings.Split(p.Text, "/")

	means := strings.Split(expanded, "/")
	at := ""
	base := ""
	start := p.Span.Start
	for k := 1; k < len(written) && k < len(means); k++ {
		start += len(written[k-1]) + 1
		name, stem, below := s.resolveChild(at, base, means[k])
		at = at + "/" + means[k]
		base = below

		place := source.Place{File: s.file, Span: source.Span{Start: start, End: start + stem}}
		switch {
		case written[k] == means[k]:
			s.addUse(name, place, Reference)
		case len(written) != len(means):
			return // a variable that contains several names
		default:
			place.Span.End = start + len(written[k])
			s.addHiddenUse(name, place)
		}
	}
}

// resolveChild resolves the next name of a path. It returns the instance, the length of the name without the index of a
// replica, and the original path of the instance.
func (s *scriptScanner) resolveChild(at, base, name string) (n Name, stem int, below string) {
	if m, ok := s.created[at+"/"+name]; ok {
		return m.name, len(name), m.base
	}

	below = base + "/" + name
	if canonical, stem, ok := s.canonicalPath(below); ok {
		return Name{Kind: Instance, Text: canonical}, stem, below
	}

	return Name{Kind: Instance, Text: below}, len(name), below
}

// originalPath returns the path that an instance had before the script changed it.
func (s *scriptScanner) originalPath(path string) string {
	at := ""
	base := ""
	for name := range strings.SplitSeq(strings.TrimPrefix(path, "/"), "/") {
		_, _, base = s.resolveChild(at, base, name)
		at += "/" + name
	}

	return base
}

// trackInstruction records the instance that an instruction creates, replicates or renames, and adds its new name as a
// declaration.
func (s *scriptScanner) trackInstruction(in, expanded *command.Instruction) {
	name := expanded.Name.Text
	path := expanded.Path.Text
	if name == "" || strings.Contains(name, "/") {
		return
	}

	var newPath string
	m := createdInstance{}
	switch in.Kind {
	case command.Create:
		newPath = expanded.Under.Text + "/" + name
		m.base = newPath
	case command.Replicate:
		newPath = "/" + name
		m.base = s.originalPath(path)
		s.trackSubtree(path, newPath, false)
	case command.Rename:
		newPath = model.Parent(path) + "/" + name
		m.base = s.originalPath(path)
		s.trackSubtree(path, newPath, true)
	default:
		return
	}

	m.name = Name{Kind: Instance, Owner: s.file, Text: newPath}
	s.created[newPath] = m

	if p := in.Name; p.Text == name && p.Span.Of(s.text) == name {
		s.addUse(m.name, source.Place{File: s.file, Span: p.Span}, Declaration)
	}
}

// trackSubtree records that the instances at and below the path from were copied to the path to, or moved there if
// moved is set.
func (s *scriptScanner) trackSubtree(from, to string, moved bool) {
	for _, path := range slices.Sorted(maps.Keys(s.created)) {
		if strings.HasPrefix(path, from+"/") || path == from {
			m := s.created[path]
			if moved {
				delete(s.created, path)
			}
			s.created[to+path[len(from):]] = m
		}
	}
}
