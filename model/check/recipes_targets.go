package check

import (
	"path"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/config"
	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/near"
	"github.com/roboconf/workbench/model/source"
)

// Handlers are the valid handlers of target definitions. Letter case does not matter.
var Handlers = handlerNames()

func handlerNames() (names []string) {
	for _, h := range targetkeys.Handlers {
		names = append(names, h.Name)
	}
	return names
}

var knownHandlers = near.Among(Handlers, nil)

// These are the special file names of target definitions.
const (
	targetFile       = "target.properties"
	legacyTargetFile = "iaas.properties"
)

// checkTargets checks the properties files directly in the folder of a machine, which define how it is created
// (MOD-56).
func (r *recipeChecker) checkTargets(c *model.Component, dir string) (found []diag.Problem) {
	some := false
	var direct []string
	for _, f := range r.files[dir] {
		if isTargetScript(path.Base(f)) {
			if script := r.open(dir, f); script.err == nil {
				found = append(found, checkShebangLineEnd(c, script)...)
			}
		}

		if strings.EqualFold(path.Ext(f), ".properties") {
			some = true
			if !strings.Contains(f, "/") {
				direct = append(direct, f)
			}
		}
	}

	switch {
	case some && len(direct) == 0:
		return append(found,
			problemOnType(diag.RecTargetNoProperties, c.Name, c.Origin,
				detail(diag.KindDirectory, path.Join(r.root, dir))))
	case !some:
		return append(found, problemOnType(diag.XMissingTarget, c.Name, c.Origin, detail(diag.KindComponent, c.Name)))
	}

	ids := make(map[string]source.Place)
	for _, f := range direct {
		found = append(found, r.checkTarget(c, dir, f, ids)...)
		if f == legacyTargetFile && !slices.Contains(direct, targetFile) {
			found = append(found, r.legacyTargetProblem(dir))
		}
	}

	return found
}

// isTargetScript reports whether a file is run when a machine is created.
func isTargetScript(name string) bool {
	name = strings.ToLower(name)
	return strings.Contains(name, "agent.script.") || strings.Contains(name, "dm.configure.script.") ||
		strings.Contains(name, "dm.unconfigure.script.")
}

// legacyTargetProblem returns the finding for a target definition that has the file name of the first Roboconf version.
func (r *recipeChecker) legacyTargetProblem(dir string) diag.Problem {
	f := r.open(dir, legacyTargetFile)
	p := diag.Problem{Code: diag.XLegacySyntax, Place: f.place(f.firstLine())}
	move := source.Move{From: f.name, To: r.path(dir, targetFile)}
	p.Fixes = []diag.Fix{{Title: diag.Say("Rename it to %s", targetFile), Moves: []source.Move{move}}}
	return p
}

// checkTarget checks one target definition. ids holds the ids of the definitions that were checked before it.
func (r *recipeChecker) checkTarget(
	c *model.Component, dir, file string, ids map[string]source.Place,
) (found []diag.Problem) {
	f := r.open(dir, file)
	report := func(code diag.Code, d diag.Detail, at source.Span, text diag.Phrase) *diag.Problem {
		p := problemOnType(code, c.Name, c.Origin, d)
		p.Related = relatedPlace(f.place(at), text)
		found = append(found, p)
		return &found[len(found)-1]
	}

	here := diag.Say("defined here")

	if f.err != nil {
		return append(found,
			problemOnType(diag.RecTargetInvalidFileOrContent, c.Name, c.Origin, detail(diag.KindFile, file)))
	}

	keys := f.parsedProperties()
	if len(keys.Faults) > 0 {
		report(diag.RecTargetInvalidFileOrContent, detail(diag.KindFile, file),
			keys.Faults[0].Span, diag.Say("this is not a valid escape sequence"))
		return found
	}

	found = slices.Concat(found, r.checkRecipeFileBytes(f), config.CheckDefinition(f.name, keys))
	switch id, _ := keys.Find("id"); {
	case id.Value == "":
		p := report(diag.RecTargetNoID, detail(diag.KindFile, file), f.firstLine(), here)
		p.Fixes = r.setKeyFix(f, "id",
			model.TargetID(strings.ToLower(dir+"-"+strings.TrimSuffix(file, path.Ext(file)))))
	case !model.IsTargetID(id.Value):
		found = append(found, invalidTargetIDProblem(f, id))
	default:
		if other, taken := ids[id.Value]; taken {
			p := report(diag.RecTargetConflictingID, detail(diag.KindName, id.Value), id.ValueSpan, here)
			p.Related = append(p.Related, relatedPlace(other, diag.Say("first used here"))...)
		} else {
			ids[id.Value] = f.place(id.ValueSpan)
		}
	}

	if handler, _ := keys.Find("handler"); handler.Value == "" {
		report(diag.RecTargetNoHandler, detail(diag.KindFile, file), f.firstLine(), here)
	} else if !isHandler(handler.Value) {
		found = append(found, unknownHandlerProblem(f, handler))
	}

	for _, key := range [...]string{"machine.ports", model.DockerPorts} {
		if ports, there := keys.Find(key); there {
			found = append(found, checkPublishedPorts(f, ports)...)
		}
	}

	if keys.Value("name") == "" {
		p := report(diag.RecTargetNoName, detail(diag.KindFile, file), f.firstLine(), here)
		p.Fixes = r.setKeyFix(f, "name", c.Name)
	}

	return found
}

// invalidTargetIDProblem returns the finding for an id that the manager refuses.
func invalidTargetIDProblem(f *recipeFile, id load.Entry) diag.Problem {
	p := problemOnWord(diag.XTargetID, "", f.place(id.ValueSpan), detail(diag.KindName, id.Value))
	p.Reason = diag.Say(
		"use up to 64 letters without accents, digits, dots, dashes or underscores; start with a letter or a digit")
	if model.IsTargetID(strings.TrimRight(id.Value, ".")) {
		p.Reason = diag.Say("remove the dot at its end")
	}

	valid := model.TargetID(id.Value)
	p.Fixes = replaceFix(diag.Say("Replace %s by %s", id.Value, valid), p.Place, valid)
	return p
}

// checkSharedTargetIDs reports ids that are defined in the folders of several machines. It runs after the component
// rules, which have read the files that changed.
func checkSharedTargetIDs(s *checker) (found []diag.Problem) {
	if s.fsys == nil || s.result.GraphFile == "" {
		return nil
	}

	r := getRecipeChecker(s)
	first := map[string]source.Place{}
	for c, installer := range s.graph.Installers() {
		if !strings.EqualFold(installer, model.MachineInstaller) {
			continue
		}

		for _, file := range r.files[c.Name] {
			f := r.memo.files[r.path(c.Name, file)]
			if f == nil || f.err != nil || strings.Contains(file, "/") || path.Ext(file) != ".properties" {
				continue
			}

			id, _ := f.parsedProperties().Find("id")
			switch other, taken := first[id.Value]; {
			case !taken:
				first[id.Value] = f.place(id.ValueSpan)
			case id.Value != "" && path.Dir(other.File) != path.Dir(f.name):
				p := problemOnWord(diag.XTargetID, "", f.place(id.ValueSpan), detail(diag.KindName, id.Value))
				p.Reason = diag.Say("a target of another machine has it too; change one of them")
				p.Related = relatedPlace(other, diag.Say("first used here"))
				found = append(found, p)
			}
		}
	}

	return r.setRanges(found)
}

// checkPublishedPorts reports invalid ports, because the machine cannot be created with them.
func checkPublishedPorts(f *recipeFile, ports load.Entry) (found []diag.Problem) {
	whole := ports.ValueSpan
	for _, problem := range invalidPortItems(ports.Value) {
		at := whole

		// This is not possible if the value is written with escapes.
		if i := strings.Index(f.text[whole.Start:whole.End], problem); i >= 0 {
			at = source.Span{Start: whole.Start + i, End: whole.Start + i + len(problem)}
		}

		found = append(found, diag.Problem{
			Code:    diag.XPublishedPort,
			Place:   f.place(at),
			Details: []diag.Detail{detail(diag.KindValue, problem)},
		})
	}

	return found
}

// invalidPortItems returns the invalid items of a list of ports.
func invalidPortItems(list string) (problems []string) {
	for item := range strings.SplitSeq(list, ",") {
		item = strings.TrimSpace(item)
		// the value of a reference is not known yet
		if _, err := model.ParsePublishedPort(item); err != nil && item != "" && !strings.Contains(item, "${") {
			problems = append(problems, item)
		}
	}

	return problems
}

func isHandler(name string) bool {
	_, known := targetkeys.Find(name)
	return known
}

// unknownHandlerProblem returns the finding for a handler that does not exist (TG-1).
func unknownHandlerProblem(f *recipeFile, handler load.Entry) diag.Problem {
	at := f.place(handler.ValueSpan)
	p := diag.Problem{
		Code:    diag.XUnknownTargetHandler,
		Place:   at,
		Details: []diag.Detail{detail(diag.KindName, handler.Value)},
	}

	load.Suggest(&p, handler.Value, knownHandlers, at)
	return p
}

// setKeyFix returns the fix that sets a missing or empty key.
func (r *recipeChecker) setKeyFix(f *recipeFile, key, value string) []diag.Fix {
	title := diag.Say("Add %s", key)

	if e, there := f.parsedProperties().Find(key); there {
		if e.Separator.Len() == 0 {
			value = " = " + value
		}
		return []diag.Fix{load.Replacement(title, f.place(e.ValueSpan), value)}
	}

	at, text := f.parsedProperties().Room(key, value)
	return []diag.Fix{load.Replacement(title, f.place(source.Span{Start: at, End: at}), text)}
}
