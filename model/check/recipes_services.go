package check

import (
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/properties"
	"github.com/roboconf/workbench/model/recipe"
	"github.com/roboconf/workbench/model/source"
)

// checkServiceKeys checks the keys of a service against each other, the installer and the other files of the recipe.
func (r *recipeChecker) checkServiceKeys(c *model.Component, dir string, f *recipeFile) (found []diag.Problem) {
	report := func(code diag.Code, at source.Span, key string, reason diag.Phrase) *diag.Problem {
		p := diag.Problem{Code: code, Place: f.place(at), On: c.Name, Reason: reason}
		p.Details = []diag.Detail{detail(diag.KindName, key)}
		found = append(found, p)
		return &found[len(found)-1]
	}

	policy := r.graph.Policy(c.Name)
	run, _ := f.parsedProperties().Find(load.KeyRun)
	switch installer := r.graph.Installer(c); {
	case c.Name != dir, f.name != r.root+"/"+dir+"/"+load.RecipeFile:
		// A component that extends another may switch the service off, with its installer or as a job.
	case !slices.Contains(KnownInstallers(), strings.ToLower(installer)):
		// The installer is reported elsewhere, or is an extension.
	case run.Value != "" && policy.Job:
		reason := diag.Say("a job has no service; write its command into scripts/start.sh, or remove job")
		report(diag.XRunIgnored, run.KeySpan, run.Key, reason).Set = diag.SetTo(diag.Severe)
	case run.Value != "" && !policy.Service():
		reason := diag.Say("only the installer script runs services, and this one is %s", installer)
		report(diag.XRunIgnored, run.KeySpan, run.Key, reason)
	case !policy.Service() && !policy.Image:
		for _, key := range []string{
			load.KeyReady, load.KeyReload, load.KeyUser, model.KeyStopSignal, model.KeyStopOrder,
		} {
			if e, there := f.parsedProperties().Find(key); there {
				line, _ := f.parsedProperties().At(e.KeySpan.Start)
				p := report(diag.XKeyWithoutRun, e.KeySpan, key, diag.Phrase{})
				p.Fixes = replaceFix(diag.Say("Remove this line"), f.place(line.Span), "")
			}
		}
	case run.Value != "" && slices.Contains(r.files[dir], model.RunScript) && !r.callsRunScript(dir):
		p := report(diag.XRunIgnored, run.KeySpan, model.RunScript, diag.Say("the key run takes its place"))
		line, _ := f.parsedProperties().At(run.KeySpan.Start)
		p.Fixes = replaceFix(diag.Say("Remove this line"), f.place(line.Span), "")
	}

	if !policy.Service() {
		return found
	}

	for _, command := range load.Commands(f.parsedProperties()) {
		if err := recipe.SyntaxError(command.Text); err != nil && c.Name == dir {
			reason := diag.Say("a shell cannot read it: %s", err.Error())
			report(diag.XSuspiciousValue, command.ValueSpan, command.Key, reason)
		}

		if command.Key == load.KeyRun && c.Name == dir {
			found = append(found, r.checkBackgroundServer(c, dir, command.Text, func(s source.Span) source.Place {
				return f.place(command.Place(s))
			})...)
		}
	}

	return found
}

// callsRunScript reports whether another file of a recipe names its run script.
func (r *recipeChecker) callsRunScript(dir string) bool {
	return slices.ContainsFunc(r.files[dir], func(file string) bool {
		return file != model.RunScript && load.CallsRunScript(r.open(dir, file).text)
	})
}

// checkServiceVariables reports a readiness check without a port, and unknown variables in the commands of a service.
func (r *recipeChecker) checkServiceVariables(c *model.Component, dir string, f *recipeFile) (found []diag.Problem) {
	policy := r.graph.Policy(c.Name)
	if !policy.Service() {
		return nil
	}

	names, ok := r.recipeVariables(c)
	if !ok {
		return nil
	}

	ready := policy.Ready
	if (ready.Kind == model.ReadyHTTP || ready == model.Ready{Kind: model.ReadyTCP}) &&
		!slices.Contains(names.Own, "port") {
		e, _ := f.parsedProperties().Find(load.KeyReady)
		found = append(found, diag.Problem{Code: diag.XReadyWithoutPort, Place: f.place(e.ValueSpan), On: c.Name})
	}

	for _, command := range load.Commands(f.parsedProperties()) {
		script := recipe.Read(recipe.Shell, command.Text)
		for _, u := range script.Uses {
			if slices.Contains(script.Sets, u.Name) ||
				defaultExpansionPattern.MatchString(command.Text[u.Span.Start-1:]) ||
				r.isSetByScript(dir, u.Name) {
				continue
			}
			at := f.place(command.Place(u.Span))
			m := names.Decode(u.Name)
			found = append(found,
				r.checkVariableName(diag.XScriptUnknownVariable, c, u.Name, m, names.Variables(), at)...)
		}
	}

	return found
}

// defaultExpansionPattern matches the part after the dollar sign of an expansion that handles an unset variable, such
// as ${name:-default}.
var defaultExpansionPattern = regexp.MustCompile(`^\{\w+:?[-=+]`)

var (
	daemonOff    = regexp.MustCompile(`\bdaemon\s+off\b`)
	daemonizeYes = regexp.MustCompile(`--daemonize[ =]yes\b`)
)

// checkBackgroundServer reports a service whose last command leaves its server running in the background, so that the
// service seems to crash immediately.
func (r *recipeChecker) checkBackgroundServer(
	c *model.Component, dir, text string, place func(source.Span) source.Place,
) []diag.Problem {
	commands := recipe.Commands(text)
	if len(commands) == 0 {
		return nil
	}

	last := commands[len(commands)-1]
	if !last.Last || !last.Detaches() {
		return nil
	}

	p := diag.Problem{Code: diag.XRunInBackground, Place: place(last.Span), On: c.Name}
	title := diag.Say("Keep it in the foreground")
	switch yes := daemonizeYes.FindStringIndex(last.Span.Of(text)); {
	case last.Ampersand.Len() > 0:
		start := len(strings.TrimRight(text[:last.Ampersand.Start], " \t"))
		p.Fixes = replaceFix(title, place(source.Span{Start: start, End: last.Ampersand.End}), "")

	case yes != nil:
		end := last.Span.Start + yes[1]
		p.Fixes = replaceFix(title, place(source.Span{Start: end - len("yes"), End: end}), "no")

	case path.Base(last.Words[0]) == "nginx":
		if slices.ContainsFunc(r.files[dir], func(file string) bool {
			return path.Ext(file) == ".conf" && daemonOff.MatchString(r.open(dir, file).text)
		}) {
			return nil
		}

		if !slices.Contains(last.Words, "-g") {
			p.Fixes = replaceFix(title,
				place(source.Span{Start: last.Span.End, End: last.Span.End}), " -g 'daemon off;'")
		}
	}

	return []diag.Problem{p}
}

// checkForegroundScripts reports a run script that does not stay in the foreground, and a start script that does.
func (r *recipeChecker) checkForegroundScripts(c *model.Component, dir string) (found []diag.Problem) {
	policy := r.graph.Policy(c.Name)
	if policy.Run == model.RunScript {
		if f := r.open(dir, model.RunScript); f.language() == recipe.Shell {
			found = r.checkBackgroundServer(c, dir, f.text, f.place)
		}
	}

	start := recipe.Choose(r.files[dir], "start").File
	if start == "" || policy.Job {
		return found
	}

	f := r.open(dir, start)
	for _, command := range f.commands() {
		if command.Blocks() || (!command.Detaches() && r.hasServer(dir, command.Source())) {
			p := diag.Problem{Code: diag.XStartInForeground, Place: f.place(command.Span), On: c.Name}
			if !policy.Service() && !slices.Contains(r.files[dir], model.RunScript) {
				p.Fixes = r.convertToServiceFix(dir, f, command)
			}
			return append(found, p)
		}
	}

	return found
}

// hasServer reports whether a recipe has a program with this file name that is a server.
func (r *recipeChecker) hasServer(dir, name string) bool {
	return name != "" && slices.ContainsFunc(r.files[dir], func(file string) bool {
		return path.Base(file) == name && recipe.Serves(r.open(dir, file).text)
	})
}

// scriptContextPattern matches the constructs that make a command depend on earlier lines or on the folder of its
// script.
var scriptContextPattern = regexp.MustCompile(`(?m)^\s*(?:cd|\.|source|export|ulimit|umask)\s|\./|\$\{?0`)

// convertToServiceFix returns the fix that moves the server of a start script to the key run, if it can run there
// unchanged. Otherwise the script becomes the run script.
func (r *recipeChecker) convertToServiceFix(dir string, start *recipeFile, command recipe.Command) []diag.Fix {
	text := command.Span.Of(start.text)

	before := start.text[:command.Span.Start]
	after := start.text[command.Span.End:]
	ownLine := (before == "" || strings.HasSuffix(before, "\n")) && strings.TrimSpace(after) == ""
	inFiles := command.Source() == "" || strings.Contains(text, "$")
	if !ownLine || !inFiles || strings.ContainsAny(text, "\\\n") || scriptContextPattern.MatchString(start.text) ||
		len(recipe.Read(recipe.Shell, before).Sets) > 0 {
		move := source.Move{From: start.name, To: r.path(dir, model.RunScript)}
		return []diag.Fix{{Title: diag.Say("Make it a service: rename it to run.sh"), Moves: []source.Move{move}}}
	}

	text = strings.TrimPrefix(text, "exec ")
	fix := load.Replacement(diag.Say("Make it a service: move it to run in recipe.properties"),
		start.place(source.Span{Start: command.Span.Start, End: len(start.text)}), "")
	if slices.Contains(r.files[dir], load.RecipeFile) {
		f := r.open(dir, load.RecipeFile)
		at, line := f.parsedProperties().Room(load.KeyRun, text)
		fix.Edits = append(fix.Edits, source.Edit{Place: f.place(source.Span{Start: at, End: at}), With: line})
	} else {
		_, line := properties.Parse("").Room(load.KeyRun, text)
		fix.Files = []source.File{{Name: r.path(dir, load.RecipeFile), Text: line}}
	}

	return []diag.Fix{fix}
}
