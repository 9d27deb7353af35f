package archtest

import (
	"fmt"
	"go/ast"
	"go/constant"
	"go/parser"
	"go/types"
	"maps"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/roboconf/workbench/internal/testing/golden"
	"github.com/roboconf/workbench/runtime/api"
)

// An act is a command, or a method that the terminal calls on a deployment. The tests of this file find the acts in the
// source, and follow their calls to the routes of package api.

// withoutRoute are the acts that send no request, with the reason.
var withoutRoute = map[string]string{
	"check: check": onFiles, "explain: explain": onFiles, "fmt: fmt": onFiles, "graph: graph": onFiles,
	"inspect: inspect": onFiles, "lsp: lsp": onFiles, "new: new": onFiles, "sim: sim": onFiles,
	"add: add": onFiles, "add: app": onFiles, "packages: packages": onFiles, "packages: show": onFiles,
	"packages: upgrade": onFiles, "packages: restore": onFiles, "packages: remove": onFiles,
	"learn: check": onFiles, "learn: list": onFiles, "learn: pack": onFiles, "learn: unpack": onFiles,

	"cron_files: add": onFiles, "cron_files: remove": onFiles, "compare: compare": onFiles,

	"init: init": onFiles, "list: list": onFiles, "get: get": onFiles, "set: unset": onFiles,

	"login: logout": onHost, "class: class": onHost, "class: show": onFiles,
	"kit: kit": onHost, "kit: load": onHost, "kit: make": onHost, "kit: remove": onHost,
	"help: help": onHost, "help: tutorial": onHost,

	"image: image": onHost, "image: build": onHost, "image: list": onHost, "image: load": onHost,
	"image_push: push": onHost,
	"image: remove":    onHost, "image: save": onHost, "trust: list": onHost, "version: version": onHost,

	"agent: __agent": isPart, "broker: __broker": isPart, "manage: __manage": isPart, "manage: __serve": isPart,

	"terminal: Kind": isLocal, "terminal: Busy": isLocal,
	"terminal: Compare": isLocal, "terminal: News": isLocal, "terminal: View": isLocal,
	"terminal: Leave":   "(it ends the requests of the terminal)",
	"terminal: Confirm": "(it keeps the name of the environment for the next requests)",
	"terminal: Shell":   "(it returns the command roboconf shell)",
}

const (
	onFiles = "(it needs files, and no deployment)"
	onHost  = "(it needs this host, and no deployment)"
	isPart  = "(it runs a part of a deployment or a gateway)"
	isLocal = "(it uses what the terminal has received)"
)

// forScripts are the routes that neither an act nor a gateway sends, with the reason.
var forScripts = map[string]string{
	"GetPicture": "the console draws it", "GetConsoleUpdates": "for browsers", "GetConsolePage": "for browsers",
	"PostSession": "for browsers", "PostSessionRemoval": "for browsers",
	"GetOpenAPI": "for generators of clients",
	"GetMetrics": "for Prometheus", "GetHealth": "for monitors",
}

// wiring is what commands may call in package deployment: it names and finds deployments, and acts on none.
var wiring = []string{
	"Host.Find", "Host.Identify", "Host.List", "Host.Uses", "In", "Options.Host", "Record.Reference", "Root",
	"SplitReference", "TrustIn", "ClusterDomain", "DisplayName", "NotRunningError",
	"CheckKubeconfigs", "KubeconfigUses", "TargetUses", // the command itself reads the kubeconfig to reach a pod
	"OwnerOf", "Owner.Secrets", // the command itself fetches the prices of a cloud
	"CheckSystem",               // it only compares the name of a system
	"ReadBuilt", "ReadTemplate", // they only read the files of a folder
	"LockPath", "Planned", "ProjectOf", "Handle.ForPlatform", // a build finds its project, its engine and its result
}

// inProcess are the files of commands that may call more, with the reason.
var inProcess = map[string]string{
	"cmd/roboconf/internal/up/story.go": "a scenario needs the manager in its own process",
}

// The packages that send requests.
const (
	commandsPackage = "cmd/roboconf"
	labPackage      = "tui/lab"
	movePackage     = "workflow/move"
	clientPackage   = "runtime/api/client"
)

// forwarders send requests for a gateway.
var forwarders = []string{"server", "runtime/deployment"}

// checked is a package with its types.
type checked struct {
	*types.Package
	files []*ast.File
	info  *types.Info
}

// program has the packages that send requests.
type program struct {
	t        *testing.T
	exports  types.Importer
	packages map[string]checked
	uses     map[string][]types.Object // of each function, method and variable, by nameOf
}

func loadProgram(t *testing.T) *program {
	p := &program{t, exportsOf(t, "./"+commandsPackage), map[string]checked{}, map[string][]types.Object{}}
	for _, one := range ours(t) {
		sends := hasCommands(one.Name) || slices.Contains(one.Imports, module+"/"+clientPackage)
		if one.Name == clientPackage || one.Name == movePackage || (sends && !isForTests(one)) {
			p.packages[one.Name] = p.check(one)
		}
	}

	for name, c := range p.packages {
		if slices.Contains(forwarders, name) {
			continue
		}

		for _, f := range c.files {
			ast.Inspect(f, func(n ast.Node) bool {
				switch n := n.(type) {
				case *ast.FuncDecl:
					p.addFunction(c.info.Defs[n.Name], c.usedIn(n))
					return false
				case *ast.ValueSpec:
					p.uses[nameOf(c.info.Defs[n.Names[0]])] = c.usedIn(n)
				}

				return true
			})
		}
	}

	return p
}

// calledThrough has the types whose methods are only called through an interface, each with that interface.
var calledThrough = map[string]string{
	"cmd/roboconf/internal/flow.project":   "workflow.Project",
	"cmd/roboconf/internal/moves.job":      movePackage + ".Job",
	"cmd/roboconf/internal/moves.places":   movePackage + ".Places",
	"cmd/roboconf/internal/up.eventLog":    "cmd/roboconf/internal/up.view",
	"cmd/roboconf/internal/up.serviceView": "cmd/roboconf/internal/up.view",
}

// addFunction records what a function or a method uses.
func (p *program) addFunction(f types.Object, used []types.Object) {
	p.uses[nameOf(f)] = used

	for receiver, contract := range calledThrough {
		if method, found := strings.CutPrefix(nameOf(f), "(*"+module+"/"+receiver+")."); found {
			name := "(" + module + "/" + contract + ")." + method
			p.uses[name] = append(p.uses[name], f)
		}
	}
}

func hasCommands(name string) bool { return strings.HasPrefix(name+"/", commandsPackage+"/") }

func isForTests(p pkg) bool { return slices.Contains(p.Imports, "testing") }

func (p *program) check(one pkg) (c checked) {
	for _, name := range one.GoFiles {
		f, err := parser.ParseFile(positions, filepath.Join(one.Dir, name), nil, 0)
		if err != nil {
			p.t.Fatal(err)
		}
		c.files = append(c.files, f)
	}

	c.info = &types.Info{Uses: map[*ast.Ident]types.Object{}, Defs: map[*ast.Ident]types.Object{}}
	c.info.Types = map[ast.Expr]types.TypeAndValue{}

	var err error
	config := types.Config{Importer: p.exports}
	c.Package, err = config.Check(module+"/"+one.Name, positions, c.files, c.info)
	if err != nil {
		p.t.Fatal(err)
	}

	return c
}

// usedIn returns the functions, methods and variables of packages that a piece of source names.
func (c checked) usedIn(n ast.Node) (used []types.Object) {
	for n := range ast.Preorder(n) {
		name, _ := n.(*ast.Ident)
		switch o := c.info.Uses[name].(type) {
		case *types.Func:
			used = append(used, o.Origin())
		case *types.Var:
			if o.Kind() == types.PackageVar {
				used = append(used, o)
			}
		}
	}

	return used
}

// nameOf returns a name that is the same in the source of a package and in its importers.
func nameOf(o types.Object) string {
	if f, ok := o.(*types.Func); ok {
		return f.FullName()
	}
	return o.Pkg().Path() + "." + o.Name()
}

func isRoute(o types.Object) bool {
	named, ok := o.Type().(*types.Named)
	return ok && named.Obj().Name() == "Route" && o.Pkg().Path() == module+"/runtime/api"
}

// routes returns the names of the routes that objects lead to.
func (p *program) routes(from []types.Object) []string {
	seen := map[string]bool{}
	found := map[string]bool{}
	for from = slices.Clone(from); len(from) > 0; from = from[1:] {
		if name := nameOf(from[0]); isRoute(from[0]) {
			found[from[0].Name()] = true
		} else if !seen[name] {
			seen[name] = true
			from = append(from, p.uses[name]...)
		}
	}

	return slices.Sorted(maps.Keys(found))
}

// acts returns the routes of each act.
func (p *program) acts() map[string][]string {
	acts := map[string][]string{}
	add := func(name string, from []types.Object) {
		if _, twice := acts[name]; twice {
			p.t.Errorf("two acts have the name %s", name)
		}
		acts[name] = p.routes(from)
	}

	for _, c := range p.packages {
		for _, f := range c.files {
			file := strings.TrimSuffix(filepath.Base(positions.File(f.Pos()).Name()), ".go")
			for _, decl := range f.Decls {
				c.eachCommand(decl, func(name string, run ast.Node) { add(file+": "+name, c.usedIn(run)) })
			}
		}
	}

	live, err := p.exports.Import(module + "/tui/live")
	if err != nil {
		p.t.Fatal(err)
	}

	for _, name := range []string{"Lab", "Watched"} { // Lab includes Run
		contract := live.Scope().Lookup(name).Type().Underlying().(*types.Interface)
		for method := range contract.Methods() {
			add("terminal: "+method.Name(), p.packages[labPackage].implementations(contract, method.Name()))
		}
	}

	return acts
}

// implementations returns a method of each type that implements an interface.
func (c checked) implementations(contract *types.Interface, method string) (list []types.Object) {
	for _, name := range c.Scope().Names() {
		if o, ok := c.Scope().Lookup(name).(*types.TypeName); ok &&
			types.Implements(types.NewPointer(o.Type()), contract) {
			found, _, _ := types.LookupFieldOrMethod(o.Type(), true, c.Package, method)
			list = append(list, found)
		}
	}

	return list
}

// eachCommand finds the literals of cobra.Command in a declaration. run is what executes the command: its RunE, or the
// whole declaration if that sets RunE later.
func (c checked) eachCommand(decl ast.Decl, found func(name string, run ast.Node)) {
	for n := range ast.Preorder(decl) {
		literal, ok := n.(*ast.CompositeLit)
		if !ok || literal.Type == nil || types.ExprString(literal.Type) != "cobra.Command" {
			continue
		}

		name := ""
		run := ast.Node(decl)
		for _, e := range literal.Elts {
			switch field := e.(*ast.KeyValueExpr); types.ExprString(field.Key) {
			case "Use":
				name = types.ExprString(field.Value)
				if text := c.info.Types[field.Value].Value; text != nil {
					name = constant.StringVal(text)
				}
				name, _, _ = strings.Cut(name, " ")
			case "RunE":
				run = field.Value
			}
		}

		found(name, run)
	}
}

// forwarded returns the routes that gateways send to managers for a purpose of their own.
func (p *program) forwarded() (routes []string) {
	for _, name := range forwarders {
		c := p.packages[name]
		for _, f := range c.files {
			for n := range ast.Preorder(f) {
				call, ok := n.(*ast.CallExpr)
				if ok && strings.HasPrefix(types.ExprString(call.Fun), path.Base(clientPackage)+".") {
					routes = append(routes, p.routes(c.usedIn(call))...)
				}
			}
		}
	}

	return routes
}

// testdata/acts.txt lists the routes of each act. make generate writes it again.
func TestFreshActsAreRoutes(t *testing.T) {
	p := loadProgram(t)
	acts := p.acts()
	used := p.forwarded()
	var list strings.Builder
	for _, name := range slices.Sorted(maps.Keys(acts)) {
		reason, stated := withoutRoute[name]
		if stated == (len(acts[name]) > 0) {
			t.Errorf("%s has the routes %v: an act needs either routes or a reason in withoutRoute", name, acts[name])
		}
		fmt.Fprintf(&list, "%-28s %s%s\n", name, strings.Join(acts[name], " "), reason)
		used = append(used, acts[name]...)
	}
	for name := range withoutRoute {
		if _, there := acts[name]; !there {
			t.Errorf("withoutRoute has %s, which is no act", name)
		}
	}
	golden.Equal(t, "acts.txt", []byte(list.String()))

	table, err := p.exports.Import(module + "/runtime/api")
	if err != nil {
		t.Fatal(err)
	}
	count := 0
	for _, name := range table.Scope().Names() {
		if o, ok := table.Scope().Lookup(name).(*types.Var); ok && isRoute(o) {
			count++
			if slices.Contains(used, name) == (forScripts[name] != "") {
				t.Errorf("%s needs either a client that sends it or a reason in forScripts", name)
			}
		}
	}
	if count != len(api.Routes()) {
		t.Errorf("the table has %d routes, but %d are exported", len(api.Routes()), count)
	}
	p.checkWiring()
}

// checkWiring fails the test if a client acts on a deployment without a route.
func (p *program) checkWiring() {
	called := map[string]bool{}
	for name, c := range p.packages {
		if !hasCommands(name) && name != labPackage {
			continue
		}

		for _, f := range c.files {
			file := name + "/" + filepath.Base(positions.File(f.Pos()).Name())
			for _, o := range c.usedIn(f) {
				if o.Pkg() == nil || o.Pkg().Path() != module+"/runtime/deployment" || inProcess[file] != "" {
					continue
				}

				callee := strings.NewReplacer(o.Pkg().Path()+".", "", "(", "", ")", "", "*", "").Replace(nameOf(o))
				called[callee] = true
				if name == labPackage || !slices.Contains(wiring, callee) {
					p.t.Errorf("%s calls deployment.%s: send a request instead", file, callee)
				}
			}
		}
	}

	for _, callee := range wiring {
		if !called[callee] {
			p.t.Errorf("no command calls deployment.%s: remove it from wiring", callee)
		}
	}
}
