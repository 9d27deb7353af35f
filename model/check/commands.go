package check

import (
	"io/fs"
	"path"
	"slices"
	"strings"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/command"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/rule"
)

// checkCommandFiles checks every command script against the declared instances (CMD-51). It needs a graph (MOD-15).
func checkCommandFiles(s *checker) (found []diag.Problem) {
	files := s.filesWithExt("commands", commandsExt)
	if len(files) == 0 {
		return nil
	}

	results := s.commandResults()
	for _, r := range results {
		found = append(found, s.dropMissingGraphFindings(r.Problems)...)
	}

	found = slices.DeleteFunc(found, s.isCausedByModel)
	return slices.Concat(found, checkAcrossScripts(results))
}

// checkAcrossScripts returns the findings that command.Run leaves to its caller: cycles, missing parameters, oversized
// runs and forbidden files.
func checkAcrossScripts(results []*command.Result) []diag.Problem {
	return slices.Concat(command.Circles(results), command.Unpassed(results), command.Oversized(results),
		command.Forbidden(results))
}

// dropMissingGraphFindings removes the findings of a script that missing graph files may have caused: unknown
// components, and instances that could not be created because of them.
func (s *checker) dropMissingGraphFindings(found []diag.Problem) []diag.Problem {
	if !s.result.Holes {
		return found
	}

	asksGraph := func(p diag.Problem) bool {
		switch p.Code {
		case diag.CmdInexistingComponent, diag.CmdCannotHaveAnyParent,
			diag.CmdNotAnAcceptableParent, diag.CmdMissingParentInstance,
			diag.CmdNotAScopedInstance, diag.XCmdUnknownTarget:
			return true
		}
		return false
	}

	follows := slices.ContainsFunc(found, asksGraph)
	return slices.DeleteFunc(slices.Clone(found), func(p diag.Problem) bool {
		return asksGraph(p) || (follows && p.Code == diag.CmdNoMatchingInstance)
	})
}

// isCausedByModel reports whether a finding in a script results from a mistake that is already reported in the model,
// and that leaves the possible parents or the instances unknown.
func (s *checker) isCausedByModel(p diag.Problem) bool {
	switch p.Code {
	case diag.CmdCannotHaveAnyParent, diag.CmdNotAnAcceptableParent:
		return len(p.Details) > 0 && s.isProbablyIntended(p.Details[0].Text)
	case diag.CmdNoMatchingInstance:
		return s.result.Loose || (len(p.Details) > 0 && s.result.UnreadOfInstances(path.Base(p.Details[0].Text)))
	}
	return false
}

// commandResults returns the results of simulating every command on the declared instances. They are computed on first
// use.
func (s *checker) commandResults() []*command.Result {
	if s.scriptResults == nil {
		if files := s.filesWithExt("commands", commandsExt); len(files) > 0 {
			s.scriptResults = s.simulateCommands(files)
		}
	}
	return s.scriptResults
}

// simulateCommands parses the command files, and simulates each of them on the declared instances.
func (s *checker) simulateCommands(files []*load.File) (results []*command.Result) {
	c := command.Context{
		Graph:     s.graph,
		Instances: command.Of(s.app.Instances),
		Commands:  s.commandNames(),
		Targets:   s.targetIDs(),
	}

	parsed := make([]*command.File, len(files))
	c.Scripts = make(map[string]*command.File, len(files))
	for i, f := range files {
		parsed[i] = command.Parse(f.Name, bareName(f.Name, commandsExt), f.Text)
		c.Scripts[parsed[i].Command] = parsed[i]
	}

	later := rule.KnownLater(parsed, s.readRules())
	for _, f := range parsed {
		c.Later = later[f.Command]
		results = append(results, command.Run(f, c))
	}

	return results
}

// commandsRunByRules returns the names of the commands that rules run.
func (s *checker) commandsRunByRules() (names []string) {
	for _, f := range s.readRules() {
		for _, c := range f.Rule.Commands {
			names = append(names, c.Text)
		}
	}
	return names
}

// targetIDs returns the ids of the target definitions of all machines (MOD-56).
func (s *checker) targetIDs() (ids []string) {
	if s.fsys == nil {
		return nil
	}

	r := getRecipeChecker(s)
	for c, installer := range s.graph.Installers() {
		dir, ok := r.folderOf(c)
		if !ok || !strings.EqualFold(installer, model.MachineInstaller) {
			continue
		}

		for _, file := range r.files[dir] {
			if strings.Contains(file, "/") || !strings.EqualFold(path.Ext(file), ".properties") {
				continue
			}

			if f := r.open(dir, file); f.err == nil {
				if id := f.parsedProperties().Value("id"); id != "" && !slices.Contains(ids, id) {
					ids = append(ids, id)
				}
			}
		}
	}

	return ids
}

// checkDuplicateCommands reports commands that are defined in several files, because only one of the files can be run.
func checkDuplicateCommands(s *checker) (found []diag.Problem) {
	first := make(map[string]*load.File)
	for _, f := range s.filesWithExt("commands", commandsExt) {
		name := bareName(f.Name, commandsExt)
		other := first[name]
		if other == nil {
			first[name] = f
			continue
		}

		found = append(found, diag.Problem{
			Code:    diag.XDuplicateCommandName,
			Place:   s.result.FirstLine(f.Name),
			On:      name,
			Details: []diag.Detail{detail(diag.KindName, name)},
			Related: relatedPlace(s.result.FirstLine(other.Name), diag.Say("the other file")),
		})
	}

	return found
}

// Command checks the named command of a loaded application before it runs (CMD-15, CMD-51).
func Command(r *load.Result, fsys fs.FS, name string) []diag.Problem {
	s := newChecker(r, fsys)
	if !slices.Contains(s.commandNames(), name) {
		return []diag.Problem{command.Missing(name)}
	}

	results := s.commandResults()
	found := checkAcrossScripts(results)
	for _, one := range results {
		found = append(found, one.Problems...)
	}

	return r.Locate(slices.DeleteFunc(found, func(p diag.Problem) bool {
		return bareName(p.Place.File, commandsExt) != name
	}))
}
