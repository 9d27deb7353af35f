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
type script struct {
	*book
	file, text string
	// created holds the instances that instructions have created, renamed or replicated, by their path in the script.
	made map[string]made
	// defined holds the variables that the file defines.
	defined map[string]bool
	// expanded holds the instructions with their variables replaced, by start offset. It is nil for a file without
	// variables.
	meant map[int]*command.Instruction
}

// createdInstance is an instance that got its path from an instruction.
type made struct {
	name Name
	// base is the original path under which its children are found.
	base string
}

// command collects the occurrences in a command file, which has the name of its command (MOD-15).
func (b *book) command(file string) {
	text, ok := b.Text(file)
	if !ok {
		return
	}

	called := bare(file, commandExt)
	if b.may(Command, called) {
		b.note(Name{Kind: Command, Text: called}, source.Place{File: file}, Declaration)
	}

	if b.cannotHold(text) {
		return
	}

	f := command.Parse(file, called, text)
	s := &script{book: b, file: file, text: text, made: make(map[string]made), defined: make(map[string]bool)}
	s.resolve(f)
	for _, l := range f.Lines() {
		s.line(l)
	}
}

// cannotContainName reports whether a text certainly does not contain the name that is searched for. Continued lines
// are ignored, because their words cannot be replaced one by one.
func (b *book) cannotHold(text string) bool {
	if !b.only {
		return false
	}

	word := b.name.Text

	if b.name.Kind == Instance {
		word = word[strings.LastIndexByte(word, '/')+1:]
		word = strings.TrimRight(word, "0123456789") // the index of a replica
		return !strings.Contains(text, word) && !strings.Contains(text, "$(")
	}

	return !strings.Contains(text, word)
}

// resolve computes the values of the variables of the file.
func (s *script) resolve(f *command.File) {
	if !strings.Contains(s.text, "$(") || !s.about(Instance, Script) {
		return
	}

	c := command.Context{Graph: s.types, Instances: command.Of(s.Result.App.Instances)}
	s.meant = make(map[int]*command.Instruction)
	for _, in := range command.Run(f, c).Instructions {
		s.meant[in.Line.Start] = in
		if in.Kind == command.Define {
			s.defined[in.Variable.Text] = true
		}
	}
}

// line collects the occurrences in an instruction, then applies its changes.
func (s *script) line(l command.Line) {
	for _, v := range l.Variables {
		raw := v.Of(s.text)
		if name := strings.TrimSuffix(strings.TrimPrefix(raw, "$("), ")"); len(name) == len(raw)-3 && s.defined[name] {
			at := source.Span{Start: v.Start + 2, End: v.End - 1}
			s.note(Name{Kind: Script, Owner: s.file, Text: name}, source.Place{File: s.file, Span: at}, Reference)
		}
	}

	in := l.Instruction
	if in == nil {
		return
	}

	s.word(Name{Kind: Script, Owner: s.file}, in.Variable, Declaration)
	s.word(Name{Kind: Component}, in.Component, Reference)
	s.word(Name{Kind: Target}, in.Target, Reference)
	s.word(Name{Kind: Command}, in.Command, Reference)

	if !s.about(Instance) {
		return
	}

	meant := s.meant[in.Line.Start]
	if meant == nil {
		meant = in
	}

	for i, path := range in.Exists {
		if i < len(meant.Exists) {
			s.path(path, meant.Exists[i].Text)
		}
	}

	s.path(in.Path, meant.Path.Text)
	s.path(in.Under, meant.Under.Text)
	s.follow(in, meant)
}

// addWord adds a part of an instruction as an occurrence, if it is written literally and not through a variable.
func (s *script) word(n Name, p command.Part, role Role) {
	n.Text = p.Text

	if p.Text == "" || strings.Contains(p.Text, "$(") {
		return
	}

	at := source.Span{Start: p.Span.Start, End: p.Span.Start + len(p.Text)} // without the extension of a command
	if at.Of(s.text) == p.Text {
		s.note(n, source.Place{File: s.file, Span: at}, role)
	}
}

// addPath adds the names in a path. expanded is the path with its variables replaced.
func (s *script) path(p command.Part, meant string) {
	if p.Text == "" || p.Span.Of(s.text) != p.Text {
		return
	}

	written := strings.Split(p.Text, "/")

	means := strings.Split(meant, "/")
	at := ""
	base := ""
	start := p.Span.Start
	for k := 1; k < len(written) && k < len(means); k++ {
		start += len(written[k-1]) + 1
		name, stem, below := s.step(at, base, means[k])
		at = at + "/" + means[k]
		base = below

		place := source.Place{File: s.file, Span: source.Span{Start: start, End: start + stem}}
		switch {
		case written[k] == means[k]:
			s.note(name, place, Reference)
		case len(written) != len(means):
			return // a variable that contains several names
		default:
			place.Span.End = start + len(written[k])
			s.hide(name, place)
		}
	}
}

// resolveChild resolves the next name of a path. It returns the instance, the length of the name without the index of a
// replica, and the original path of the instance.
func (s *script) step(at, base, name string) (n Name, stem int, below string) {
	if m, ok := s.made[at+"/"+name]; ok {
		return m.name, len(name), m.base
	}

	below = base + "/" + name
	if canonical, stem, ok := s.canonicalPath(below); ok {
		return Name{Kind: Instance, Text: canonical}, stem, below
	}

	return Name{Kind: Instance, Text: below}, len(name), below
}

// originalPath returns the path that an instance had before the script changed it.
func (s *script) origin(path string) string {
	at := ""
	base := ""
	for name := range strings.SplitSeq(strings.TrimPrefix(path, "/"), "/") {
		_, _, base = s.step(at, base, name)
		at += "/" + name
	}

	return base
}

// trackInstruction records the instance that an instruction creates, replicates or renames, and adds its new name as a
// declaration.
func (s *script) follow(in, meant *command.Instruction) {
	name := meant.Name.Text
	path := meant.Path.Text
	if name == "" || strings.Contains(name, "/") {
		return
	}

	var now string
	m := made{}
	switch in.Kind {
	case command.Create:
		now = meant.Under.Text + "/" + name
		m.base = now
	case command.Replicate:
		now = "/" + name
		m.base = s.origin(path)
		s.below(path, now, false)
	case command.Rename:
		now = model.Parent(path) + "/" + name
		m.base = s.origin(path)
		s.below(path, now, true)
	default:
		return
	}

	m.name = Name{Kind: Instance, Owner: s.file, Text: now}
	s.made[now] = m

	if p := in.Name; p.Text == name && p.Span.Of(s.text) == name {
		s.note(m.name, source.Place{File: s.file, Span: p.Span}, Declaration)
	}
}

// trackSubtree records that the instances at and below the path from were copied to the path to, or moved there if
// moved is set.
func (s *script) below(from, to string, moved bool) {
	for _, path := range slices.Sorted(maps.Keys(s.made)) {
		if strings.HasPrefix(path, from+"/") || path == from {
			m := s.made[path]
			if moved {
				delete(s.made, path)
			}
			s.made[to+path[len(from):]] = m
		}
	}
}
