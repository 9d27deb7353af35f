package command

import "slices"

// AsWritten returns the instructions of a script and of the commands that it executes, with variables as they are
// written.
func AsWritten(f *File, commands map[string]*File) (list []*Instruction) {
	visitInstructions(f, commands, map[*File]bool{}, func(in *Instruction) { list = append(list, in) })
	return list
}

// Changes reports whether a script, or a command that it executes, can change instances.
func Changes(f *File, commands map[string]*File) bool {
	return slices.ContainsFunc(AsWritten(f, commands), func(in *Instruction) bool {
		return slices.Contains([]Kind{Change, Bulk, Create, Replicate, Rename}, in.Kind)
	})
}
