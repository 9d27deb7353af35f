package build

import (
	"slices"
	"testing"

	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/runtime/managerd/template"
)

const developmentRecipe = `build = .
image = shop/web
build.target = final
dev.dockerfile = Dockerfile.dev
dev.command = vite --host
dev.env.MODE = development
dev.rebuild = lib
test.target = tests
test.command = npm test
test.env.CI = true
`

func newDevelopmentFixture(t *testing.T) *fixture {
	return newFixture(t,
		texts{"web": developmentRecipe, "worker": "build = .\ndev.dockerfile = Dockerfile.dev\ncommand = node worker.js"},
		texts{"Dockerfile.dev": "FROM node\nWORKDIR /app\nCOPY . .\nRUN npm install && npm run generate\n"})
}

func TestOnlyALabInDevelopmentModeGetsTheDevelopmentImage(t *testing.T) {
	for _, c := range []struct {
		environment string
		mode        image.Mode
		want        bool
	}{{"", image.Production, false}, {"", image.Development, true}, {"prod", image.Development, false}} {
		f := newDevelopmentFixture(t)
		f.Environment = c.environment
		f.Mode = c.mode

		lock := f.lock()
		same(t, "the digest of the recipe", lock.Components["web"].Recipe, template.SpecDigest(f.Template.Images["web"]))

		var targets []string
		for _, b := range f.engine.builds {
			same(t, "the development Dockerfile is built", b.Dockerfile == f.Project+"/Dockerfile.dev", c.want)
			targets = append(targets, b.Target)
		}

		same(t, "the production stage is built", slices.Contains(targets, "final"), !c.want)
	}
}

func TestOnlyDependenciesNeedABuildBesideADevelopmentServer(t *testing.T) {
	var routes builtRoutes
	f := newDevelopmentFixture(t)
	f.Mode = image.Development
	f.Observer = &routes
	f.lock()

	web, worker := routes[0], routes[1]
	for name, want := range map[string]bool{
		"src/App.tsx": false, "package.json": true, "prisma/schema.prisma": true, "lib/a.ts": true, "Dockerfile.dev": true,
	} {
		same(t, name+" needs a build", web.Of(f.Project+"/"+name).Rebuild, want)
	}

	same(t, "the development server is restarted", web.Of(f.Project+"/src/App.tsx").Restart, false)
	same(t, "the worker is restarted", worker.Of(f.Project+"/worker.js").Restart, true)
}

func TestTestsGetTheirOwnImageAndVariables(t *testing.T) {
	f := newDevelopmentFixture(t)
	images, err := BuildTests(t.Context(), f.engine, f.Request, []string{"web"})
	if err != nil {
		t.Fatal(err)
	}

	same(t, "the number of builds", len(f.engine.builds), 1)
	same(t, "the Dockerfile", f.lastBuild().Dockerfile, f.Project+"/Dockerfile.dev")
	same(t, "the stage", f.lastBuild().Target, "tests")
	same(t, "the command", images["web"].Command, []string{"npm", "test"})
	same(t, "the variables", images["web"].Variables, []string{"MODE=development", "CI=true"})
}
