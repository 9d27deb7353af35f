package check

import (
	"io"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/near"
	"github.com/roboconf/workbench/model/source"
)

// KnownInstallers returns the installers of the platform: the plug-ins, and the installer that marks a machine (PL-4).
func KnownInstallers() []string {
	return model.BuiltinInstallers()
}

// UsualInstaller returns the installer that a user probably means by a word such as "bash", or "" if there is none.
func UsualInstaller(word string) string {
	switch strings.ToLower(word) {
	case "bash", "sh", "shell", "zsh", "dash", "python", "python3", "perl", "ruby", "exec", "command":
		return "script"
	case "copy", "download":
		return "file"
	case "none", "noop", "log":
		return "logger"
	}

	return ""
}

// checkInstallerSpelling checks the installer that a component sets itself.
func checkInstallerSpelling(s *checker, c *model.Component) []diag.Problem {
	found := s.checkInstallerName(c.Name, c.Installer.Name, c.Place(c.Installer.Span))
	if len(found) > 0 && !s.result.Recipe {
		s.mustRecheck = true
		if len(checkRootInstaller(s, c)) > 0 {
			return nil // a root that is not a machine is reported elsewhere
		}
	}

	return found
}

func checkFacetInstallerSpelling(s *checker, f *model.Facet) []diag.Problem {
	return s.checkInstallerName(f.Name, f.Installer.Name, f.Place(f.Installer.Span))
}

// checkInstallerName reports an installer name that is unknown, or that names the machine installer in the wrong letter
// case.
func (s *checker) checkInstallerName(owner, name string, at source.Place) []diag.Problem {
	switch {
	case name == "" || name == "script" || name == model.MachineInstaller:
		return nil
	case strings.EqualFold(name, model.MachineInstaller):
		p := problemOnWord(diag.XTargetLetterCase, owner, at, detail(diag.KindValue, name))
		p.Fixes = replaceFix(diag.Say("Replace %s by %s", name, model.MachineInstaller), at, model.MachineInstaller)
		return []diag.Problem{p}
	}

	known := slices.Concat(KnownInstallers(), s.settings.Installers, slices.Sorted(maps.Keys(s.result.Installers)))
	if slices.ContainsFunc(known, func(k string) bool { return strings.EqualFold(k, name) }) {
		return nil
	}

	p := problemOnWord(diag.XUnknownInstaller, owner, at, detail(diag.KindName, name))
	if file := s.installerWithSuffix(name); file != "" {
		move := source.Move{From: file, To: path.Join(path.Dir(file), name)}
		p.Fixes = []diag.Fix{{Title: diag.Say("Rename it to %s", name), Moves: []source.Move{move}}}
	} else if usual := UsualInstaller(name); usual != "" {
		p.Fixes = replaceFix(diag.Say("Replace %s by %s", name, usual), at, usual)
	} else if !at.IsZero() {
		load.Suggest(&p, name, near.Among(known, nil), at)
	}

	return []diag.Problem{p}
}

// installerWithSuffix returns a file of the application such as installers/NAME.sh, or "" if there is none. It may set
// mustRecheck as a side effect.
func (s *checker) installerWithSuffix(name string) string {
	s.mustRecheck = true
	prefix := path.Join(s.result.Base, model.InstallerFile(name)) + "."
	for _, file := range s.result.All {
		if suffix, ok := strings.CutPrefix(file, prefix); ok &&
			slices.Contains([]string{"sh", "py", "rb", "pl"}, suffix) {
			return file
		}
	}

	return ""
}

// checkExternalInstallers checks the files of external installers (PL-66). A file that no component names may be a
// README.
func checkExternalInstallers(s *checker) (found []diag.Problem) {
	if s.fsys == nil || len(s.result.Installers) == 0 {
		return nil
	}

	users := map[string]*model.Component{}
	for c, installer := range s.graph.Installers() {
		users[strings.ToLower(installer)] = c
	}

	for _, name := range slices.Sorted(maps.Keys(s.result.Installers)) {
		f := getRecipeChecker(s).memo.readFile(s.fsys, s.result.Installers[name])
		p := diag.Problem{Place: f.place(f.firstLine()), Range: f.rangeOf(f.firstLine())}
		p.Details = []diag.Detail{detail(diag.KindName, name)}
		switch {
		case slices.Contains(KnownInstallers(), name):
			p.Code = diag.XInstallerBuiltIn
			found = append(found, p)
		case users[name] == nil || f.err != nil || isELFBinary(s.fsys, f.name):
		case !fileStartsWith(s.fsys, f.name, "#!"):
			p.Code = diag.XInstallerInterpreter
			found = append(found, p)
		default:
			found = append(found, getRecipeChecker(s).setRanges(checkShebangLineEnd(users[name], f))...)
		}
	}

	return found
}

// isELFBinary reports whether a file is compiled for Linux, so that it needs no interpreter (elf(5)).
func isELFBinary(fsys fs.FS, name string) bool { return fileStartsWith(fsys, name, "\x7fELF") }

// fileStartsWith reports whether the first bytes of a file are prefix. As for the operating system, a byte order mark
// counts as content.
func fileStartsWith(fsys fs.FS, name, prefix string) bool {
	f, err := fsys.Open(name)
	if err != nil {
		return false
	}
	defer f.Close()

	start := make([]byte, len(prefix))
	_, err = io.ReadFull(f, start)
	return err == nil && string(start) == prefix
}
