package command

import (
	"slices"

	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/source"
)

// Line is a logical line as written, with variables not replaced (CMD-2, CMD-3).
type Line struct {
	// Whole is the span of all physical lines without the last line end, Text that of the instruction, Comment that
	// of the text from the # on. Text and Comment may be empty.
	Whole, Text, Comment source.Span
	// Instruction is the recognised instruction. It is nil if there is none. Formed reports whether its form is valid.
	Instruction *Instruction
	Formed      bool
	// Variables are the places of $(name), without those inside others.
	Variables []source.Span
}

// Keywords returns the keywords of an instruction, the equals sign included, in order.
func (in *Instruction) Keywords() []source.Span {
	words := slices.Clone(in.keywords)
	slices.SortFunc(words, func(a, b source.Span) int { return a.Start - b.Start })
	return words
}

// Parts returns the pieces of an instruction that are neither keywords nor empty, in order.
func (in *Instruction) Parts() (parts []Part) {
	all := []Part{
		in.Path, in.Under, in.Target, in.Status, in.Component, in.Name,
		in.Variable, in.Value, in.Content, in.File, in.Message, in.Command,
		in.length, in.times,
	}

	for _, p := range in.parameters {
		all = append(all, p.whole)
	}

	for _, p := range slices.Concat(all, in.To, in.Exists) {
		if p.Span.Len() > 0 {
			parts = append(parts, p)
		}
	}

	slices.SortStableFunc(parts, func(a, b Part) int { return a.Span.Start - b.Span.Start })
	return parts
}

// Lines returns the logical lines of the script, including blank ones and comments. Joined with their line ends, they
// are equal to its text, except for a byte-order mark.
func (f *File) Lines() []Line {
	out := make([]Line, len(f.lines))
	for i, l := range f.lines {
		out[i] = l.tree()
	}
	return out
}

// LineAt returns the logical line that contains an offset; false before the first and after the last one.
func (f *File) LineAt(offset int) (Line, bool) {
	i, _ := slices.BinarySearchFunc(f.lines, offset, func(l logicalLine, at int) int { return l.whole.End - at })
	if i == len(f.lines) || f.lines[i].whole.Start > offset {
		return Line{}, false
	}
	return f.lines[i].tree(), true
}

// tree parses the logical line, and returns it as a Line with the spans of its text, comment and variables. The Line
// has an instruction only if the instruction is known.
func (l logicalLine) tree() Line {
	out := Line{Whole: l.whole, Text: l.span(), Comment: l.comment}

	if l.s == "" {
		return out
	}

	for _, v := range outermostSpans(l.variableSpans()) {
		out.Variables = append(out.Variables, l.slice(v.Start, v.End).span())
	}

	if in, formed, known := parseInstruction(l.mappedText); known {
		in.Text = l.part().Text
		in.Line = l.first
		out.Instruction = in
		out.Formed = formed
	}

	return out
}

// Variable is the value of a name at one place of a script.
type Variable struct {
	Name, Value string
	// Disabled means that no instance gives it a value (CMD-43).
	Disabled bool
	// Later means that the value is known when the command runs.
	Later bool
	// Place is the first definition; it is empty if the variable exists before the first line.
	Place source.Place
}

// State is the state before an instruction: the instances and the variables after the previous instructions.
type State struct {
	Instances Instances
	// Paths are the paths of the instances, sorted.
	Paths []string
	// Variables are in the order of their first definitions.
	Variables []Variable

	vague bool
}

// Before executes a script up to the line that contains an offset, without that line.
func Before(f *File, c Context, offset int) State {
	r := newRunner(f, c)
	end := offset
	if i, found := slices.BinarySearchFunc(f.lines, offset,
		func(l logicalLine, at int) int { return l.whole.End - at }); i < len(f.lines) || found {
		end = f.lines[i].whole.Start - 1
	}

	r.runLines(end)
	s := State{
		Instances: r.model.componentByPath,
		Paths:     slices.Clone(r.model.sortedPaths()),
		vague:     r.instancesUncertain,
	}
	for _, v := range r.defined {
		s.Variables = append(s.Variables,
			Variable{Name: v.name, Value: v.value.raw, Disabled: v.disabled, Later: v.isDeferred, Place: v.place})
	}

	return s
}

// Allows returns the severe findings that an instruction would have in this state. It returns nothing if it is valid.
func (s State) Allows(file *File, c Context, instruction string) []diag.Code {
	r := newRunner(file, c)
	r.model = simulatedApp{componentByPath: s.Instances, originalPaths: s.Paths}
	r.instancesUncertain = s.vague

	for _, v := range s.Variables {
		r.variables[v.Name] = &variable{
			name:       v.Name,
			value:      literalValue(v.Value),
			disabled:   v.Disabled,
			isDeferred: v.Later,
			place:      v.Place,
		}
		r.longestName = max(r.longestName, len(v.Name))
	}

	r.codesOnly = true
	line := Parse(file.Name, file.Command, instruction)
	r.Result = &Result{File: line}
	var codes []diag.Code

	for _, l := range line.lines {
		if l.s == "" {
			continue
		}
		r.line = l
		r.hasSevereProblem = false
		r.runCurrentLine()
	}

	for _, p := range r.Problems {
		if p.Level() == diag.Severe {
			codes = append(codes, p.Code)
		}
	}

	return codes
}
