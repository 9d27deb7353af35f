package python

import (
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/detect"
)

// findProgram sets the start command. It looks for Django, the application object of another framework, a script, and
// finally a file with a usual name.
func (p *project) findProgram(m manifest) {
	if p.findDjango() || p.findApplication() {
		return
	}

	mains := p.mainFiles()
	if p.usesLibrary("streamlit") && len(mains) > 0 {
		p.desc.Summary = append(p.desc.Summary, "Streamlit")
		p.desc.Start = detect.Line("streamlit run %s --server.address 0.0.0.0 --server.port $PORT --server.headless true",
			p.chooseProgram(mains))
		return
	}

	p.desc.Worker = !p.usesLibrary(webLibraries...) && len(p.Search(listenCall, ".py")) == 0

	switch scripts := p.installedScripts(m); {
	case len(scripts) > 0 && p.installer.projectCommand != "":
		p.desc.Start = detect.Line("%s", p.chooseProgram(scripts))
	case len(mains) > 0:
		p.desc.Start = detect.Line("python %s", p.chooseProgram(mains))
	default:
		if packages := p.Glob("*/__main__.py"); len(packages) > 0 {
			p.desc.Start = detect.Line("python -m %s", path.Dir(p.chooseProgram(packages)))
		}
	}
}

var (
	webLibraries = strings.Fields("flask fastapi django bottle tornado sanic cherrypy pyramid " +
		"gradio dash nicegui waitress uvicorn web-py")
	listenCall = regexp.MustCompile(`serve_forever|run_app\(|\.listen\(|start_server\(|websockets\.serve|["']PORT["']`)
)

// chooseProgram returns one of several programs. If the user wrote the command, there is nothing to choose.
func (p *project) chooseProgram(names []string) string {
	usesProcfile := len(p.Processes) > 0 && p.App == ""
	if p.Start != "" || usesProcfile {
		return names[0]
	}
	return p.ChooseApp(detect.Place{File: p.Manifest}, names)
}

// installedScripts returns the commands that a package installs.
func (p *project) installedScripts(m manifest) []string {
	names := slices.Collect(maps.Keys(m.Project.Scripts))
	if m.Tool.Poetry != nil {
		names = slices.AppendSeq(names, maps.Keys(m.Tool.Poetry.Scripts))
	}

	slices.Sort(names)
	return slices.Compact(names)
}

var (
	usualNames = strings.Fields("main app application server streamlit_app run wsgi asgi index bot start web api")
	mainGuard  = regexp.MustCompile(`__name__\s*==\s*["']__main__`)
)

// mainFiles returns the files that may be the program: the first file with a usual name, or else the scripts at the
// root.
func (p *project) mainFiles() (files []string) {
	for _, dir := range []string{"", "src/", "app/"} {
		for _, name := range usualNames {
			if p.Has(dir + name + ".py") {
				return []string{dir + name + ".py"}
			}
		}
	}

	all := slices.DeleteFunc(p.Glob("*.py"), func(name string) bool {
		return slices.Contains([]string{"setup.py", "conftest.py", "noxfile.py", "__init__.py"}, name) ||
			strings.HasPrefix(name, "test")
	})

	for _, name := range all {
		if len(all) == 1 || mainGuard.MatchString(p.Text(name)) {
			files = append(files, name)
		}
	}

	return files
}

// frameworks maps application classes to the name of their framework, and whether it speaks ASGI.
var frameworks = map[string]struct {
	name string
	asgi bool
}{
	"Flask":     {"Flask", false},
	"Bottle":    {"Bottle", false},
	"FastAPI":   {"FastAPI", true},
	"Starlette": {"Starlette", true},
	"Litestar":  {"Litestar", true},
	"Quart":     {"Quart", true},
	"FastHTML":  {"FastHTML", true},
	"fast_app":  {"FastHTML", true},
	"FlaskAPI":  {"Flask", false},
	"APIFlask":  {"Flask", false},
}

var (
	// appCreation matches the statement that creates an application. The first group is its indentation.
	appCreation = regexp.MustCompile(`(?m)^([ \t]*)(\w+)(?:, *\w+)*(?: *: *[\w.]+)? *= *(?:\w+\.)?(` +
		strings.Join(slices.Sorted(maps.Keys(frameworks)), "|") + `)\(`)
	// fromFactory matches an application that a module gets from a function or from another module.
	fromFactory = regexp.MustCompile(`(?m)^(app|application)(?: *: *[\w.]+)? *= *[\w.]*(?:create|make|get|init|build)_\w*app\w*\(|` +
		`^from +[\w.]+ +import +(?:\w+ *, *)*(?:\w+ as )?(app|application)\b *(?:,|$)`)
	// appFactory matches a function that creates an application without arguments (Flask's manual, "Application
	// Discovery").
	appFactory = regexp.MustCompile(`(?m)^def ((?:create|make|get)_app\w*)\((?:\s*\w+[^=,()]*=[^,()]*,?)*\s*\)`)
	runCall    = regexp.MustCompile(`\.run\(|\bserve\(`)
	// setupCall matches what a program often does only when it is run as a script.
	setupCall = regexp.MustCompile(`create_all\(|\b(?:init|setup|create|seed|migrate)\w*\(|socketio\.run\(`)
)

// findApplication looks for the application object of a framework, describes how to serve it, and reports whether it
// found one.
func (p *project) findApplication() bool {
	created := p.Search(appCreation, ".py")
	if len(created) == 0 {
		return false
	}

	framework := frameworks[created[0].Groups[3]]
	p.desc.Summary = append(p.desc.Summary, framework.name)

	targets := p.findAppTargets(created)
	if len(targets) == 0 {
		return false
	}

	file, object, _ := strings.Cut(p.chooseProgram(targets), ":")
	dir, module := p.importNameOf(file)
	script := p.Text(file)
	guard := mainGuard.FindStringIndex(script)
	setsUpAsScript := guard != nil && setupCall.MatchString(script[guard[1]:]) && runCall.MatchString(script[guard[1]:])
	object = p.outermostObject(script, object)
	if command := p.flaskSocketCommand(script, module+":"+object, dir); command != "" {
		p.desc.Start = command
	} else if setsUpAsScript || unguardedRun.MatchString(script) {
		p.desc.Start = detect.Line("python %s", file)
		if p.Start == "" && len(p.Processes) == 0 {
			p.Note(detect.Place{File: file},
				"it runs as a script, with the server that it starts itself, because an import would "+
					"skip its setup; to choose another: roboconf init --start COMMAND")
		}
	} else if name, isFactory := strings.CutSuffix(object, "()"); framework.asgi {
		p.desc.Start = detect.Line("uvicorn %s --host 0.0.0.0 --port $PORT", module+":"+name) +
			dirOption("--app-dir", dir)
		if isFactory {
			p.desc.Start += " --factory"
		}
	} else {
		p.desc.Start = gunicornCommand(module+":"+object, dir)
	}

	p.findTableSetup(file, object, created[0].At.File)
	return true
}

var unguardedRun = regexp.MustCompile(`(?m)^(app|application)\.run\(`)

// gunicornCommand returns the command that serves a WSGI application. With PORT, gunicorn binds to 0.0.0.0 (its setting
// "bind"). It uses threads, because one idle browser connection would block its only worker.
func gunicornCommand(target, dir string) string {
	return detect.Line("gunicorn %s --threads 4", target) + dirOption("--pythonpath", dir)
}

// dirOption returns a flag with a folder as its value, or "" for the current folder.
func dirOption(flag, value string) string {
	if value == "." {
		return ""
	}
	return detect.Line(" "+flag+" %s", value)
}

// findAppTargets returns the applications as FILE:OBJECT. A file that gets its application from elsewhere takes
// precedence, because that file adds the routes.
func (p *project) findAppTargets(created []detect.Match) (targets []string) {
	rank := func(target string) int {
		file, _, _ := strings.Cut(target, ":")
		at := slices.Index(usualNames, strings.TrimSuffix(path.Base(file), ".py"))
		return strings.Count(file, "/")*100 + (at+50)%50
	}

	for _, m := range p.Search(fromFactory, ".py") {
		name := strings.TrimSuffix(path.Base(m.At.File), ".py")
		callsFactory := m.Groups[1] != ""
		isEntryFile := slices.Contains(usualNames, name) ||
			(mainGuard.MatchString(p.Text(m.At.File)) && !strings.Contains(m.At.File, "/"))
		servesImportedApp := runCall.MatchString(p.Text(m.At.File)) || strings.HasSuffix(name, "sgi")
		if callsFactory || (isEntryFile && servesImportedApp) {
			targets = append(targets, m.At.File+":"+m.Groups[1]+m.Groups[2])
		}
	}

	if len(targets) > 0 {
		return []string{slices.MinFunc(targets, func(a, b string) int { return rank(a) - rank(b) })}
	}

	for _, m := range created {
		if f := appFactory.FindStringSubmatch(p.Text(m.At.File)); m.Groups[1] != "" && f != nil {
			targets = append(targets, m.At.File+":"+f[1]+"()")
		} else if m.Groups[1] == "" {
			targets = append(targets, m.At.File+":"+m.Groups[2])
		}
	}

	slices.SortStableFunc(targets, func(a, b string) int { return rank(a) - rank(b) })
	return slices.Compact(targets)
}

// importNameOf returns the name under which a file is imported, and the folder to which that name is relative.
func (p *project) importNameOf(file string) (dir, module string) {
	dir = path.Dir(file)
	ownImport := regexp.MustCompile(`(?m)^(?:from|import) +(?:\.|` + regexp.QuoteMeta(path.Base(dir)) + `\b)`)
	// The name __main__ belongs to the server, so that file can only be imported with the name of its folder.
	isInPackage := dir != "." && (path.Base(file) == "__main__.py" || ownImport.MatchString(p.Text(file)))
	if isInPackage && !p.Has(dir+"/__init__.py") && !p.Has(dir+"/"+path.Base(dir)+".py") {
		dir = path.Dir(dir) // a package without __init__.py
	}

	for dir != "." && p.Has(dir+"/__init__.py") {
		dir = path.Dir(dir)
	}

	if top, _, _ := strings.Cut(dir, "/"); dir != "." && strings.Contains(p.Text(file), "from "+top+".") {
		dir = "."
	}

	module = strings.TrimSuffix(strings.TrimSuffix(strings.TrimPrefix(file, dir+"/"), ".py"), "/__init__")
	return dir, strings.ReplaceAll(module, "/", ".")
}
