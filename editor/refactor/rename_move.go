package refactor

import (
	"io/fs"
	"path"
	"strings"

	"github.com/roboconf/workbench/editor/names"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/command"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/source"
)

// The extensions of files that have the name of a component, command or rule.
const (
	commandExt    = ".commands"
	ruleExt       = ".drl"
	measuresExt   = ".measures"
	parametersExt = ".measures.properties"
)

// addMoves adds the moves of the files and folders that have the old name.
func (r *renamer) addMoves() error {
	switch r.name.Kind {
	case names.Component:
		return r.moveComponent()
	case names.Command:
		return r.moveFiles("commands", commandExt)
	case names.Rule:
		return r.moveFiles("rules.autonomic", ruleExt)
	case names.File:
		return r.addMove(r.name.Text, r.newFilePath())
	}

	return nil
}

// moveComponent moves the recipe folder of a component and its probe files (MOD-55, PRB-1).
func (r *renamer) moveComponent() error {
	for _, ext := range []string{measuresExt, parametersExt} {
		if from := projectPath(r.Result, "probes", r.name.Text+ext); r.exists(from) {
			if err := r.addMove(from, projectPath(r.Result, "probes", r.newName+ext)); err != nil {
				return err
			}
		}
	}

	from := projectPath(r.Result, "graph", r.name.Text)

	to := projectPath(r.Result, "graph", r.newName)
	if r.exists(to) {
		return i18n.Errorf("there is a folder %s already: it would become the recipe of this", to)
	}

	if !r.exists(from) {
		return nil
	}

	r.updateImportLocations(from, to)
	return r.addMove(from, to)
}

// updateImportLocations corrects the references to the graph files in a folder that moves.
func (r *renamer) updateImportLocations(from, to string) {
	for _, file := range r.loadedFiles() {
		if r.Result.Files[file].Tree == nil || !strings.HasPrefix(file, from+"/") {
			continue
		}

		for _, u := range names.Uses(r.Snapshot, names.Name{Kind: names.File, Text: file}) {
			if u.Place.Span.Len() > 0 {
				r.out.Edits = append(r.out.Edits, r.relocate(u.Place, file, to+file[len(from):]))
			}
		}
	}
}

// moveFiles renames the files of a command or a rule in a folder.
func (r *renamer) moveFiles(folder, ext string) error {
	below := projectPath(r.Result, folder) + "/"
	for _, file := range r.Result.All {
		if strings.HasPrefix(file, below) && path.Base(file) == r.name.Text+ext {
			if err := r.addMove(file, path.Join(path.Dir(file), r.newName+ext)); err != nil {
				return err
			}
		}
	}

	return nil
}

// hasRuleFile reports whether a rule file has the name.
func (r *renamer) hasRuleFile(name string) bool {
	for _, file := range r.Result.All {
		if path.Base(file) == name+ruleExt {
			return true
		}
	}
	return false
}

func (r *renamer) addMove(from, to string) error {
	if r.exists(to) {
		return i18n.Errorf("there is a file %s already", to)
	}
	r.out.Moves = append(r.out.Moves, source.Move{From: from, To: to})
	return nil
}

func (r *renamer) exists(name string) bool {
	if r.FS != nil {
		_, err := fs.Stat(r.FS, name)
		return err == nil
	}

	for _, f := range r.Result.All {
		if f == name || strings.HasPrefix(f, name+"/") {
			return true
		}
	}

	return false
}

// checkCommandsStillRun returns an error if a command file would not work with the new name, because it builds the name
// from variables and indexes.
func (r *renamer) checkCommandsStillRun() error {
	if r.name.Kind != names.Instance && r.name.Kind != names.Script {
		return nil
	}

	byFile := make(map[string][]source.Edit)
	for _, e := range r.out.Edits {
		byFile[e.Place.File] = append(byFile[e.Place.File], e)
	}

	before := command.Context{
		Graph:     r.Result.App.Graph,
		Instances: command.Of(r.Result.App.Instances),
		Commands:  r.commandNames(),
	}

	after := before
	after.Instances = r.renamedInstances()
	for _, file := range r.Result.All {
		if !strings.HasSuffix(file, commandExt) || (r.name.Owner != "" && file != r.name.Owner) {
			continue
		}

		text, _ := r.Text(file)
		called := strings.TrimSuffix(path.Base(file), commandExt)
		was := severeProblems(command.Run(command.Parse(file, called, text), before).Problems)
		now := severeProblems(command.Run(command.Parse(file, called, source.Apply(text, byFile[file])),
			after).Problems)
		if len(now) > len(was) {
			return i18n.Errorf("%s would no longer run: %s", r.formatPlace(now[0].Place), now[0].Message(r.Language))
		}
	}

	return nil
}

func (r *renamer) commandNames() (list []string) {
	for _, file := range r.Result.All {
		if strings.HasSuffix(file, commandExt) {
			list = append(list, strings.TrimSuffix(path.Base(file), commandExt))
		}
	}
	return list
}

func severeProblems(found []diag.Problem) (list []diag.Problem) {
	for _, p := range found {
		if p.Level() == diag.Severe {
			list = append(list, p)
		}
	}
	return list
}

// renamedInstances returns the instances after the renaming.
func (r *renamer) renamedInstances() command.Instances {
	if r.name.Owner != "" || r.name.Kind != names.Instance {
		return command.Of(r.Result.App.Instances)
	}

	first := model.Find(r.Result.App.Instances, r.name.Text)
	all := make(command.Instances)
	var list func(above string, instances []*model.Instance)
	list = func(above string, instances []*model.Instance) {
		for _, i := range instances {
			name := i.Name
			if first != nil && i.File == first.File && i.Base == first.Base && i.Header == first.Header {
				name = r.newName + replicaIndex(i)
			}
			all[above+"/"+name] = i.Component
			list(above+"/"+name, i.Children)
		}
	}

	list("", r.Result.App.Instances)
	return all
}
