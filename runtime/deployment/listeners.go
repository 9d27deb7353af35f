package deployment

import (
	"cmp"
	"io"
	"os"
	"regexp"
	"slices"
	"strconv"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/packages"
	"github.com/roboconf/workbench/model/recipe"
	"github.com/roboconf/workbench/runtime/managerd/template"
	"github.com/roboconf/workbench/runtime/plugin/listen"
)

// listeningPort is a port that an instance exports.
type listeningPort struct {
	path string
	port uint16 // 0 for a random port
	// confined is true if the recipe listens only on the address that package listen chooses.
	confined bool
}

// portVariable matches the names of exported variables that hold a port.
var portVariable = regexp.MustCompile(`[._-](port|PORT)([^a-z.][^.]*)?$|Port$`)

// listenersOn returns the ports of the instances on a machine. If several instances export a port, it belongs to the
// first of them.
func listenersOn(t *template.Template, machine string) (list []listeningPort) {
	g := t.App.Graph
	find := model.FinderOf(t.App.Instances)
	for below, i := range model.Walk(find(machine).Children) {
		if g.Policy(i.Component).Job || model.IsStandIn(i) {
			continue
		}

		path := machine + below
		names := listenNames(t, i.Component)
		exports := model.ResolvedExports(g, path, i, "", find)
		if names != nil && !processIsConfined(t, i.Component, exports) {
			names = nil
		}

		for _, v := range exports {
			n, err := strconv.ParseUint(v.Value.Text, 10, 16)
			random := err != nil && slices.ContainsFunc(exports, model.Variable.RandomPort)
			if !v.RandomPort() && (!portVariable.MatchString(v.Name) || (!random && (err != nil || n == 0))) {
				continue
			}

			at := slices.IndexFunc(list, func(l listeningPort) bool {
				return l.port == uint16(n) &&
					(n != 0 || l.path == path)
			})

			if at < 0 {
				at = len(list)
				list = append(list, listeningPort{path: path, port: uint16(n)})
			}

			prefix, local := model.SplitName(v.Name)
			named := (prefix == i.Component && slices.Contains(names, recipe.Mangle(local))) ||
				slices.Contains(names, recipe.Mangle(v.Name))
			list[at].confined = list[at].confined || (named && list[at].path == path)
		}
	}

	return list
}

// listenNames returns the result of listen.Names for the recipe of a component.
func listenNames(t *template.Template, component string) []string {
	return listen.Names(recipeText(t, component, listen.Searched))
}

// recipeText returns the concatenated contents of the wanted files of a component's recipe.
func recipeText(t *template.Template, component string, wanted func(file string) bool) (all []byte) {
	r := recipeOf(t, component)
	for n, f := range r.Files {
		if !wanted(f.Name) {
			continue
		}

		if file, err := r.Open(os.DirFS(t.Dir), n); err == nil {
			text, _ := io.ReadAll(file) // The template was just read.
			all = append(append(all, text...), '\n')
			_ = file.Close()
		}
	}

	return all
}

var (
	gunicorn   = regexp.MustCompile(`\bgunicorn\s`)
	bindOption = regexp.MustCompile(`(^|[\s"'=])(-b|--bind)`)
)

// processIsConfined reports whether the Procfile line that an instance runs takes its address from the recipe. The
// package app passes that address to gunicorn. The result is true for an instance that runs no Procfile line.
func processIsConfined(t *template.Template, component string, exports []model.Variable) bool {
	values := map[string]string{}
	for _, v := range exports {
		values[v.Name] = v.Value.Text
	}

	process := values[component+".process"]
	if process == "" {
		return true
	}

	procfile := recipeText(t, component, func(file string) bool { return file == "files/"+packages.Procfile })
	lines := regexp.MustCompile(`(?m)^\s*`+regexp.QuoteMeta(process)+`\s*:.*`).FindAll(procfile, -1)
	if lines == nil {
		return false
	}

	const options = "GUNICORN_CMD_ARGS"
	line := lines[len(lines)-1]
	own := cmp.Or(t.App.Graph.Policy(component).Variables.Values()[options], values[component+"."+options])

	return listen.Names(line) != nil || (gunicorn.Match(line) && !bindOption.MatchString(string(line)+" "+own))
}
