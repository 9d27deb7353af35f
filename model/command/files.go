package command

import (
	"errors"
	"path"
	"slices"
	"strings"

	"github.com/roboconf/workbench/model/diag"
)

// Temporary stands for the temporary folder at the start of the name of a file (AU-44).
const Temporary = "%TMP%"

// ErrForbiddenFile says that commands may not write a file.
var ErrForbiddenFile = errors.New("commands write below " + Temporary + " or output/ only")

// Written is a file that a script writes, with the instruction that writes it directly or through another command.
type Written struct {
	File string
	By   *Instruction
}

// Writable reports whether commands may write a file on a host whose temporary folder is /tmp.
func Writable(file string) bool {
	if rest, ok := strings.CutPrefix(file, Temporary); ok {
		file = "/tmp" + rest
	}
	file = path.Clean(file)
	return strings.HasPrefix(file, "/tmp/") || strings.HasPrefix(file, "output/")
}

// Forbidden returns a finding for each instruction that writes a file that commands may not write. A repeated
// instruction is reported once.
func Forbidden(results []*Result) (found []diag.Problem) {
	for _, r := range results {
		last := -1
		for _, in := range r.Instructions {
			if !in.writesFile() || in.Line.Start == last || in.mayBeWritable() {
				continue
			}

			last = in.Line.Start
			file := in.File.Text
			if in.Later || in.Disabled {
				file = strings.ToValidUTF8(in.File.Span.Of(r.File.source), "?")
			}

			at := runner{Result: &Result{File: r.File}, line: logicalLine{first: in.Line}}
			found = append(found, *at.report(diag.XCmdForbiddenFile, in.File, detail(diag.KindFile, file)))
		}
	}

	return found
}

func (in *Instruction) writesFile() bool {
	return (in.Kind == Write || in.Kind == Append) && in.File.Text != ""
}

// mayBeWritable reports whether the file of an instruction may be allowed. If the name contains a variable that has no
// value yet, only the folder before that variable is known.
func (in *Instruction) mayBeWritable() bool {
	before := in.File.Text
	open := false
	if in.Later {
		before, _, open = strings.Cut(before, deferredPlaceholder)
	}

	if in.Disabled {
		if i := strings.Index(before, disabledPlaceholder); i >= 0 {
			before = before[:i]
			open = true
		}
	}

	if !open {
		return Writable(before)
	}

	folder, _ := path.Split(before)
	return folder == "" || folder == "/" || folder == "./" || Writable(folder+"file")
}

// isWritableOnEveryHost reports whether every host lets commands write a file, wherever its folders are.
func isWritableOnEveryHost(file string) bool {
	return Writable(file) && !path.IsAbs(file) && !strings.Contains(file, "..")
}

// recordDoubtfulFile adds a file that needs the permission of the host to Result.Doubtful, unless it is already listed.
func (r *runner) recordDoubtfulFile(file string, by *Instruction) {
	if !slices.ContainsFunc(r.Doubtful, func(w Written) bool { return w.File == file }) {
		r.Doubtful = append(r.Doubtful, Written{file, by})
	}
}
