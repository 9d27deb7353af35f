package check

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/near"
	"github.com/roboconf/workbench/model/source"
)

// KnownInstallers returns the installers of the platform: the plug-ins, and the one that marks a machine (PL-4).
func KnownInstallers() []string {
	return model.BuiltinInstallers()
}

// UsualInstaller returns the installer that does what a word such as bash stands for; "" if there is none.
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

// installerSpelling checks the installer that a component sets itself.
func installerSpelling(s *subject, c *model.Component) []diag.Problem {
	found := s.installer(c.Name, c.Installer.Name, c.Place(c.Installer.Span))
	if len(found) > 0 && !s.result.Recipe {
		if s.again = true; len(rootInstaller(s, c)) > 0 {
			return nil // a root that is not a machine is reported elsewhere
		}
	}
	return found
}

func facetInstallerSpelling(s *subject, f *model.Facet) []diag.Problem {
	return s.installer(f.Name, f.Installer.Name, f.Place(f.Installer.Span))
}

func (s *subject) installer(owner, name string, at source.Place) []diag.Problem {
	switch {
	case name == "" || name == "script" || name == model.MachineInstaller:
		return nil
	case strings.EqualFold(name, model.MachineInstaller):
		p := onWord(diag.XTargetLetterCase, owner, at, detail(diag.KindValue, name))
		p.Fixes = replace(diag.Say("Replace %s by %s", name, model.MachineInstaller), at, model.MachineInstaller)
		return []diag.Problem{p}
	}
	known := slices.Concat(KnownInstallers(), s.settings.Installers)
	if slices.ContainsFunc(known, func(k string) bool { return strings.EqualFold(k, name) }) {
		return nil
	}
	p := onWord(diag.XUnknownInstaller, owner, at, detail(diag.KindName, name))
	if usual := UsualInstaller(name); usual != "" {
		p.Fixes = replace(diag.Say("Replace %s by %s", name, usual), at, usual)
	} else if !at.IsZero() {
		load.Suggest(&p, name, near.Among(known, nil), at)
	}
	return []diag.Problem{p}
}
