package edit

import (
	"context"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/catalogue"
	"github.com/roboconf/workbench/editor/compose"
	"github.com/roboconf/workbench/internal/gitfiles"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/packages"
	"github.com/roboconf/workbench/model/source"
)

// declareCommand declares a service that runs a command within the application's program, either in its image or in its
// source folder. If the application has no program yet, the application folder becomes one.
func (ed *serviceEditor) declareCommand(ctx context.Context, component string, o Own) {
	if like := ed.findBuiltComponent(scriptOf(o.Command)); like != nil {
		ed.declareLike(component, like, o)
		return
	}

	program := ""
	dir := "."
	for _, c := range slices.Backward(ed.graph().Components()) {
		if from := ed.Sources()[c.Name]; ed.formOf(c.Name) == SourceForm && from != "" {
			program = c.Name
			dir = from
		}
	}

	if script := scriptOf(o.Command); program == "" && ed.inProject(script) {
		dir = ed.projectDir()
	}

	if fs.ValidPath(dir) {
		program = ed.declareProcess(ctx, component, program, dir, o)
	} else { // nothing is written outside the model, so the command gets no line in a Procfile
		program = component
		ed.declareOwn(component, "installer: script", o.Port)
		ed.setSource(component, dir)
		if o.Port != 0 {
			o.Command = exportPort + o.Command
		}
		ed.setKey(recipeOf(component), load.KeyRun, o.Command)
	}

	ed.addPackages(program, slices.Concat(packagesFor(o.Command), o.Packages))
}

// addPackages adds Debian packages to the recipe of a program.
func (ed *serviceEditor) addPackages(program string, names []string) {
	have := ed.declaredPackages(program)
	all := slices.Compact(slices.Sorted(slices.Values(slices.Concat(have, names))))
	if len(all) > len(have) {
		ed.setKey(recipeOf(program), load.KeyPackages, strings.Join(all, ", "))
	}
	if len(all) > 0 {
		ed.note("it gets the Debian packages %s", strings.Join(all, ", "))
	}
}

// exportPort begins the run key of a web service, so that its command gets the variable PORT.
const exportPort = `export PORT="$port"; `

// inProject reports whether the project has a file.
func (d *Draft) inProject(name string) bool {
	return isFile(os.DirFS(filepath.Join(d.dir, d.projectDir())), name)
}

// findBuiltComponent returns a component whose image is built from the project, or nil if there is none. It prefers a
// component whose build folder contains script, and then one that is not a job.
func (d *Draft) findBuiltComponent(script string) (found *model.Component) {
	best := 0
	for _, c := range d.graph().Components() {
		spec := d.Model().Images[c.Name]
		rank := 1
		if spec == nil || spec.Values[image.KeyBuild] == "" {
			continue
		}

		if !d.graph().Policy(c.Name).Job {
			rank++
		}
		if d.inProject(path.Join(spec.Values[image.KeyBuild], script)) {
			rank += 2
		}

		if rank > best {
			found = c
			best = rank
		}
	}

	return found
}

// sharedKey matches the keys that all processes of an image have in common.
var sharedKey = regexp.MustCompile(
	`^(build|env|file|watch|network)|^(image|platform|user|workdir|volumes|variable-files|localhost|start-after|cap-drop)$`)

// declareLike declares a service that has the same image, variables and connections as the component like, but runs its
// own command.
func (ed *serviceEditor) declareLike(component string, like *model.Component, o Own) {
	if len(o.Packages) > 0 {
		ed.refuse("it runs in the image of %s, which gets Debian packages from its Dockerfile", like.Name)
	}

	basis := "installer: script"
	spec := ed.Model().Images[like.Name]
	file := recipeOf(component)

	if like.Extends.Name != "" {
		basis = "extends: " + like.Extends.Name
	}

	ed.declareOwn(component, basis, o.Port)

	for _, i := range like.Imports {
		ed.addEntries(component, "imports", importText(i))
	}

	for at := range model.Walk(ed.Model().App.Instances) {
		if consumers := ed.consumersOf(at); slices.Contains(consumers, like.Name) {
			ed.setProperty(at, catalogue.KeyFor, strings.Join(append(consumers, component), ", "))
		}
	}

	others := slices.DeleteFunc(slices.Collect(maps.Keys(spec.Values)), sharedKey.MatchString)
	ed.setText(file, withoutKeys(ed.text(spec.File), append(others, image.KeyEnv+"PORT")...))

	ed.dropNetworkIdentity(file, spec)

	ed.setKey(file, image.KeyCommand, throughShell(o.Command))
	ed.setKey(file, image.KeyHealth, image.NoHealth)

	if o.Port != 0 { // the image's health check only applies to the image's own command
		ed.setKey(file, image.KeyEnv+"PORT", fmt.Sprint(o.Port))
		ed.setKey(file, image.KeyWeb, fmt.Sprint(o.Port))
	}

	ed.setKey(file, image.KeyAliases, kebabCase(o.Name))
	ed.setKey(file, image.KeyRestart, image.RestartAlways)
	ed.note("it has the image, the variables and the connections of %s", like.Name)
	ed.createStarterScript(path.Join(ed.projectDir(), spec.Values[image.KeyBuild]), o.Command, o.role())
}

// dropNetworkIdentity removes from a copy of a recipe the aliases and addresses, which belong to the original.
func (ed *serviceEditor) dropNetworkIdentity(file string, original *image.Spec) {
	isIdentity := func(item string) bool {
		return strings.HasPrefix(item, "alias=") || strings.HasPrefix(item, "address=")
	}

	for _, name := range original.List(image.KeyNetworks) {
		key := image.KeyNetwork + name
		if items := slices.DeleteFunc(original.List(key), isIdentity); len(items) > 0 {
			ed.setKey(file, key, strings.Join(items, ", "))
		} else {
			ed.setText(file, withoutKeys(ed.text(file), key))
		}
	}
}

// throughShell returns the value of image.KeyCommand for a command line. A shell runs it if it has any shell syntax.
func throughShell(command string) string {
	if !strings.ContainsAny(command, "$;&|<>*=`#~(") {
		return command
	}
	return "sh -c '" + strings.NewReplacer("'", `'"'"'`, "$", "$$").Replace(command) + "'"
}

// declareProcess adds a line to the Procfile of a program, and declares the component for that process. If program is
// empty, it first declares a new program. It returns the name of the program's component.
func (ed *serviceEditor) declareProcess(ctx context.Context, component, program, dir string, o Own) string {
	if program == "" {
		_, err := ed.ensurePackage(ctx, catalogue.Ref{Location: AppPackage})
		ed.recordError(err)

		request := pascalCase(ed.Model().App.Descriptor.Name)
		if !model.IsTypeName(request) {
			request = compose.ProgramComponent
		}

		program = model.FreeName(request, func(name string) bool { return ed.nameTaken(name) || name == component })
		ed.recordError(ed.declare(programTemplate, program, "extends", "App"))
		ed.setSource(program, dir)

		if !ed.inProject(".gitignore") {
			ed.createIfMissing(path.Join(dir, gitfiles.IgnoreFile), localIgnores)
		}
	}

	file := path.Join(dir, procfile)
	text := ed.text(file)
	process := model.FreeName(strings.ToLower(o.Name), func(name string) bool {
		return slices.ContainsFunc(packages.ParseProcfile(text), func(e packages.Entry) bool { return e.Name == name })
	})
	if text != "" && !strings.HasSuffix(text, "\n") {
		text += source.LineEnd(text)
	}

	ed.setText(file, text+process+": "+o.Command+source.LineEnd(text))
	ed.declareOwn(component, "extends: "+program, o.Port, "process = "+process)

	if job := ed.processComponent(program, releaseProcess); ed.graph().Policy(job).Job {
		ed.addEntries(component, "imports", job+".process")
	}

	ed.createStarterScript(dir, o.Command, o.role())
	return program
}

// setSource sets dir as the source folder in the recipe of a component. Machines receive the files that git would
// track, and only the lab reads .env.
func (d *Draft) setSource(component, dir string) {
	d.setKey(recipeOf(component), load.KeySource, dir)
	d.setKey(recipeOf(component), load.KeySourceFiles, load.GitFiles)
	d.setKey(recipeOf(component), image.KeyEnvFiles, labDotenv)
}

// interpreterCommand matches a command that runs a script with an interpreter, and captures the path of the script.
var interpreterCommand = regexp.MustCompile(
	`^(?:python3?|node|ruby|php|perl|bash|sh)(?: +-\w)* +(?:\./)?((?:[\w-]+/)*[\w-]+\.(?:py|[cm]?js|rb|php|pl|sh))(?: |$)`)

// scriptOf returns the script that a command passes to an interpreter, or "" for any other command.
func scriptOf(command string) string {
	if m := interpreterCommand.FindStringSubmatch(command); m != nil {
		return m[1]
	}
	return ""
}

// createStarterScript creates the script of a command in dir with starter code, unless the script exists. If dir is
// outside the model, it only adds a caution.
func (d *Draft) createStarterScript(dir, command string, role Role) {
	script := scriptOf(command)
	file := path.Join(dir, script)

	text := starterScripts[path.Ext(script)][role]

	switch {
	case script == "" || isFile(os.DirFS(filepath.Join(d.dir, dir)), script):
	case !fs.ValidPath(file):
		d.caution("the project has no file %s yet", script)
	case d.createIfMissing(file, text):
		d.code = file
		d.note("%s will be created for your code", file)
	}
}

// isStarterScript reports whether the text of a script is still as createStarterScript wrote it.
func isStarterScript(script, text string) bool {
	starters := starterScripts[path.Ext(script)]
	return slices.ContainsFunc(Roles, func(r Role) bool { return starters[r] == text })
}

// starterScripts holds the initial code of new scripts, keyed by file extension. Scripts with other extensions start
// empty.
var starterScripts = map[string]map[Role]string{
	".py": {WebRole: `import os
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer


class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        body = f"Hello from {os.path.basename(__file__)}\n".encode()
        self.send_response(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


ThreadingHTTPServer(("", int(os.environ["PORT"])), Handler).serve_forever()
`, WorkerRole: `import time

while True:
    print("waiting for work")
    time.sleep(60)
`, JobRole: `print("done")
`},
	".js": {WebRole: `import("node:http").then((http) => {
  http.createServer((request, response) => response.end("Hello\n")).listen(process.env.PORT);
});
`, WorkerRole: `setInterval(() => console.log("waiting for work"), 60000);
`, JobRole: `console.log("done");
`},
}
