package command

import "strings"

// Effect says how a script changes the number of instances.
type Effect struct {
	Adds, Removes bool
	// Machines means that some of these instances are machines.
	Machines bool
}

func (e Effect) merge(other Effect) Effect {
	return Effect{e.Adds || other.Adds, e.Removes || other.Removes, e.Machines || other.Machines}
}

// EffectOf returns the effect of a script and of the commands that it executes. It looks only at the text, so it is the
// same for each application.
func EffectOf(f *File, commands map[string]*File) (e Effect) {
	visitInstructions(f, commands, map[*File]bool{}, func(in *Instruction) { e = e.merge(in.effect()) })
	return e
}

// Starts reports whether a script, or a command that it executes, starts instances.
func Starts(f *File, commands map[string]*File) (starts bool) {
	visitInstructions(f, commands, map[*File]bool{}, func(in *Instruction) {
		starts = starts || in.Verb == "deploy and start all" ||
			(in.Kind == Change && formalStatusName(in.Status.Text) == "DEPLOYED_STARTED")
	})
	return starts
}

// visitInstructions calls each for every instruction of a script and of the commands that it executes, as they are
// written.
func visitInstructions(f *File, commands map[string]*File, done map[*File]bool, each func(*Instruction)) {
	if f == nil || done[f] {
		return
	}

	done[f] = true
	for i := range f.lines {
		switch in, _, known := parseInstruction(f.lines[i].mappedText); {
		case !known:
		case in.Kind == Execute:
			visitInstructions(commands[in.Command.Text], commands, done, each)
		default:
			each(in)
		}
	}
}

// effect returns the effect of an instruction that executes no other command.
func (in *Instruction) effect() Effect {
	switch {
	case in.Kind == Create:
		return Effect{Adds: true, Machines: in.Under.Text == ""}
	case in.Kind == Replicate:
		return Effect{Adds: true, Machines: true}
	case in.Kind == Bulk && in.Verb == "delete":
		return Effect{Removes: true, Machines: in.Path.Text != "" && strings.LastIndexByte(in.Path.Text, '/') <= 0}
	}

	return Effect{}
}
