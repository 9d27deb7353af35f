package build

import (
	"slices"
	"strings"
	"testing"

	"github.com/roboconf/workbench/runtime/build/route"
	"github.com/roboconf/workbench/runtime/plugin/program"
)

func TestOnlyTheBaseOfAnotherBuildNeedsABuildForEachSave(t *testing.T) {
	for text, isBase := range map[string]bool{
		"FROM nginx\nWORKDIR /app":          false,
		"FROM shop/app":                     true,
		"ARG BASE=shop/app\nFROM $BASE":     true,
		"FROM x\nCOPY --from=shop/app /a /": true,
	} {
		f := newFixture(t, texts{
			"app":   "build = .\nimage = shop/app:latest",
			"proxy": "build = proxy\nbuild.after = app",
		},
			texts{"Dockerfile": "FROM x\nCOPY . /app", "proxy/Dockerfile": text})
		same(t, text, Routes(f.Request)[0].Of(f.Project+"/app.py").Rebuild, isBase)
	}
}

// builtRoutes is an Observer that keeps the routes of the last build.
type builtRoutes []*route.Route

func (*builtRoutes) Building([]*route.Route)     {}
func (b *builtRoutes) Built(list []*route.Route) { *b = list }

func TestABaseWithOnbuildNeedsABuildForEachSave(t *testing.T) {
	for _, hasTriggers := range []bool{false, true} {
		var routes builtRoutes
		f := newFixture(t, texts{"app": "build = ."}, texts{"Dockerfile": "FROM company/python"})
		f.Observer = &routes
		f.engine.config.OnBuild = hasTriggers

		f.lock()
		same(t, "a save needs a build", routes[0].Of(f.Project+"/app.py").Rebuild, hasTriggers)
	}
}

func TestPortsAreHeldWhereASaveRestarts(t *testing.T) {
	for keys, want := range map[string]struct{ held, warned bool }{
		"build = .": {held: true},
		"image = a": {},
		"build = .\ncommand = ./manage.py runserver":          {},
		"build = .\ncommand = sh wipe.sh":                     {warned: true},
		"build = .\ncommand = sh wipe.sh\nwatch-setup = true": {held: true},
	} {
		lock := newFixture(t, texts{"web": keys + "\nports = 80:8000"}, texts{"wipe.sh": "dropdb shop"}).lock()
		held := lock.Components["web"].Properties[variablePrefix+program.HeldVariable]
		same(t, keys, held == "61001:8000", want.held)
		same(t, keys, slices.ContainsFunc(lock.Notes, func(n string) bool { return strings.Contains(n, "wipe.sh") }),
			want.warned)
	}
}
