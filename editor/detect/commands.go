package detect

import (
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"
)

// Commands returns the commands that the user named, starting with the command of the web process.
func (p *Project) Commands() (lines []string) {
	if p.Start != "" {
		lines = append(lines, p.Start)
	} else if web := p.Processes[WebProcess]; web != "" {
		lines = append(lines, web)
	}

	for _, name := range slices.Sorted(maps.Keys(p.Processes)) {
		if name != WebProcess {
			lines = append(lines, p.Processes[name])
		}
	}

	return lines
}

// HasProcess reports whether the user named the main process, so that Description.Start is not used.
func (p *Project) HasProcess() bool {
	return p.Start != "" || p.Processes[WebProcess] != "" || (p.hasWorkers() && !p.keepsWeb)
}

// Code is like Text, but for a file that the build may not need. It returns "" for a large or binary file, and never
// fails the project.
func (p *Project) Code(name string) string {
	if info, err := fs.Stat(p.fsys, name); err != nil || info.Size() > maxFileSize {
		return ""
	}
	text, _ := p.readText(name)
	return text
}

// Interpreter returns the name of the program in the #! line of a script, or "" if the file is not a script.
func (p *Project) Interpreter(name string) string {
	first, _, _ := strings.Cut(p.Code(name), "\n")
	if line, ok := strings.CutPrefix(first, "#!"); ok {
		for word := range strings.FieldsSeq(line) {
			if path.Base(word) != "env" && !strings.HasPrefix(word, "-") {
				return path.Base(word)
			}
		}
	}

	return ""
}

// CopyInPlace copies files of the project to the same relative paths in the image.
func CopyInPlace(names ...string) (all Step) {
	byDir := map[string][]string{}
	for _, name := range slices.Compact(slices.Sorted(slices.Values(names))) {
		byDir[path.Dir(name)] = append(byDir[path.Dir(name)], name)
	}

	for _, dir := range slices.Sorted(maps.Keys(byDir)) {
		all = Steps(all, Copy(append(byDir[dir], dir+"/")...))
	}

	return all
}

// NeedOneDatabase is like Need, but for a program that may have drivers for several SQL databases and uses only one. It
// proposes the first of them, or none if the program also has an embedded database.
func (d *Description) NeedOneDatabase(n Need, embedded bool) {
	if n.Service.IsSQL() && (embedded || d.needsSQL()) {
		d.alternatives = append(d.alternatives, n)
	} else {
		d.Need(n.Service, n.Driver, n.At)
	}
}

// noteAlternatives adds a finding for each database that NeedOneDatabase left out, and that nothing else proposed.
func (p *Project) noteAlternatives(d *Description) {
	for _, n := range d.alternatives {
		if p.Needs == nil &&
			!slices.ContainsFunc(d.Needs, func(other Need) bool { return other.Service == n.Service }) {
			p.Note(n.At, "%s is taken for an alternative to another database; to use it: roboconf init --needs %s",
				n.Driver, n.Service)
		}
	}
}
