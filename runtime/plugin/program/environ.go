package program

import (
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
)

// defaultPath is what an engine sets if an image has no PATH (moby, oci/defaults.go).
const defaultPath = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

// KeepTags records which {{name}} tags in the value of a variable are literal text. See Program.TextTags.
func (p *Program) KeepTags(variable string, indexes []int) {
	if len(indexes) == 0 {
		return
	}

	if p.TextTags == nil {
		p.TextTags = map[string][]int{}
	}

	p.TextTags[variable] = indexes
}

// references returns the tags in the value of a variable that stand for variables of the instance.
func (p Program) references(variable, value string) (tags []model.VariableTag) {
	for index, tag := range model.VariableTags(value) {
		if !slices.Contains(p.TextTags[variable], index) {
			tags = append(tags, tag)
		}
	}

	return tags
}

// UsesOwnVariables reports whether a variable of the program refers to one of those that describe the instance itself,
// such as ROBOCONF_INSTANCE_PATH.
func (p Program) UsesOwnVariables() bool {
	isOwn := func(tag model.VariableTag) bool {
		return strings.HasPrefix(tag.Name, "ROBOCONF_") && !slices.Contains(publicTags, tag.Name)
	}

	return slices.ContainsFunc(p.Env, func(variable string) bool {
		name, value, _ := strings.Cut(variable, "=")
		return slices.ContainsFunc(p.references(name, value), isOwn)
	})
}

// expandReferences replaces the references in the value of a variable. A reference that the instance does not know
// stays as it is.
func (p Program) expandReferences(variable, value string, instance func(name string) (string, bool)) string {
	for _, tag := range slices.Backward(p.references(variable, value)) {
		if known, ok := instance(tag.Name); ok {
			value = value[:tag.Start] + known + value[tag.End:]
		}
	}

	return value
}

// Environ returns the sorted environment of the program. machine holds the variables of the container, and instance
// looks up the variables that a script of the instance gets.
func (p Program) Environ(machine []string, home string, instance func(name string) (string, bool)) []string {
	// tini warns unless it is process 1 or has this variable (its README, "Subreaping").
	vars := map[string]string{"PATH": defaultPath, "TINI_SUBREAPER": "1"}
	for _, v := range machine {
		if name, value, _ := strings.Cut(v, "="); !strings.HasPrefix(name, "ROBOCONF_") && name != "AGENT_PARAMETERS" {
			vars[name] = value
		}
	}

	vars["HOME"] = home // the engine has set the home of root
	if p.TTY {
		vars["TERM"] = "xterm"
	}

	public := p.publicValues(machine)
	lookUp := func(name string) (string, bool) {
		if value, isPublic := public[name]; isPublic {
			return value, true
		}
		return instance(name)
	}

	for _, v := range p.Env {
		name, value, _ := strings.Cut(v, "=")
		if value, applies := p.applyPublic(name, value, public); applies {
			vars[name] = p.expandReferences(name, value, lookUp)
		}
	}

	for _, name := range p.Unset {
		delete(vars, name)
	}

	maps.Copy(vars, p.Configured)
	var list []string
	for _, name := range slices.Sorted(maps.Keys(vars)) {
		list = append(list, name+"="+vars[name])
	}

	return list
}

// Configure gives a program the variables that the user has set, which override all others. A variable whose name
// begins with secretPrefix is not added to the environment. It only replaces its {{name}} in the command, the health
// check and the files, which are changed in place.
func (p *Program) Configure(variables map[string]string, secretPrefix string) {
	p.Configured = map[string]string{}
	var pairs []string
	for _, name := range slices.Sorted(maps.Keys(variables)) {
		if strings.HasPrefix(name, secretPrefix) {
			pairs = append(pairs, "{{"+name+"}}", variables[name])
		} else {
			p.Configured[name] = variables[name]
		}
	}

	secrets := strings.NewReplacer(pairs...)
	commands := [][]string{p.Args}
	if p.Health != nil {
		commands = append(commands, p.Health.Args)
	}

	for _, words := range commands {
		for k := range words {
			words[k] = secrets.Replace(words[k])
		}
	}

	for k, f := range p.Files {
		p.Files[k].Content = []byte(secrets.Replace(string(f.Content)))
	}
}

// EnvOf returns the Env of the program that the variables of a machine describe, or nil unless they describe exactly
// one program. Values that refer to the instance are left out, because only the agent knows them.
func EnvOf(machine []string) []string {
	programs := slices.DeleteFunc(slices.Clone(machine), func(v string) bool {
		return !strings.HasPrefix(v, VariablePrefix)
	})
	if len(programs) != 1 {
		return nil
	}

	_, value, _ := strings.Cut(programs[0], "=")
	p, _ := Decode(value) // the agent reports a damaged value
	return slices.DeleteFunc(p.Env, func(variable string) bool {
		name, value, _ := strings.Cut(variable, "=")
		return len(p.references(name, value)) > 0 || proxiedSection.MatchString(value) || labSection.MatchString(value)
	})
}

// LookPath finds a program as a container runtime does: in the PATH of env, unless its name has a slash. dir is the
// working folder.
func LookPath(name, dir string, env []string) (string, error) {
	folders := []string{""}
	for _, v := range env {
		if path, ok := strings.CutPrefix(v, "PATH="); ok && !strings.Contains(name, "/") {
			folders = filepath.SplitList(path)
		}
	}

	problem := "the image has no such program"
	for _, folder := range folders {
		file := filepath.Join(folder, name)
		if !filepath.IsAbs(file) {
			file = filepath.Join(dir, file)
		}

		if info, err := os.Stat(file); err == nil && !info.IsDir() && info.Mode()&0o111 != 0 {
			return file, nil
		} else if err == nil {
			problem = file + " is not an executable file"
		}
	}

	return "", i18n.Errorf("run %s: %s", name, problem)
}
