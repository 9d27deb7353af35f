package build

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/roboconf/workbench/internal/config"
	"github.com/roboconf/workbench/internal/secret"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/managerd/template"
	"github.com/roboconf/workbench/runtime/plugin/environ"
)

const privateDotenv = "MODE=development\nAPI_KEY=hunter2-hunter2\nPORT=1\n"

// configured returns what the agent makes of the variables of web. All stored secrets have one value.
func (f *fixture) configured() map[string]string {
	env := f.Template.WithVariables(f.Variables).WithImages(f.lock()).App.Graph.Policy("web").Variables
	return environ.Configured(env.WithSecrets(func(ref model.SecretRef) string {
		if !ref.Sealed {
			return "stored"
		}
		value, _, _ := secret.Resolve(ref.String(), f.store.Value)
		return value
	}))
}

func TestOnlyTheLabReadsDotenv(t *testing.T) {
	f := newFixture(t, texts{"web": "image = a\nenv.PORT = 80\nenv-files = lab:.env"}, texts{".env": privateDotenv})
	p, _ := f.program()
	same(t, "the lab", p.Env, []string{"API_KEY=hunter2-hunter2", "MODE=development", "PORT=80"})
	f.Environment = "prod"
	f.Variables = config.Variables{{Name: "MODE"}: "production"}
	p, _ = f.program()
	same(t, "an environment", p.Env, []string{"PORT=80"})
	same(t, "its own", f.configured(), texts{"MODE": "production"})
	same(t, "its plan", f.lock().EnvFiles, map[string]template.EnvFile{".env": {Lacking: []string{"API_KEY"}}})
}

func TestThePlanSaysWhereDotenvGoes(t *testing.T) {
	const at = "roboconf/graph/web/recipe.properties:2"
	for recipe, want := range map[string]template.EnvFile{
		"env-files = .env":                        {ReadAt: at, CopiedBy: "web", IgnoreFile: ".dockerignore"},
		"env-files = .env\nbuild.files = git":     {ReadAt: at, CopiedBy: "web", IgnoreFile: ".rbcignore"},
		"env-files = lab:.env\nbuild.files = git": {Lacking: []string{"API_KEY", "MODE", "PORT"}},
	} {
		f := newFixture(t, texts{"web": "build = .\n" + recipe}, texts{".env": privateDotenv})
		f.Environment = "prod"
		f.track(".env")
		same(t, recipe, f.lock().EnvFiles[".env"], want)
	}
}

func TestASourceGetsTheVariablesButNotTheFile(t *testing.T) {
	f := newFixture(t, texts{"web": "run = x\nsource = ..\nenv-files = lab:optional:.env"}, texts{
		".env": privateDotenv + "TEXT='${secret:a}\n'\n", "app.json": `{"env": {"A": {"value": "a"}, "MODE": "lost"}}`,
	})
	f.Variables = config.Variables{{Name: "PORT"}: "2", {Component: "web", Name: "PORT"}: "3"}
	same(t, "variables", f.configured(),
		texts{"A": "a", "API_KEY": "hunter2-hunter2", "MODE": "development", "PORT": "3", "TEXT": "${secret:a}\n"})
	if all := fmt.Sprint(f.lock(), f.Template.Recipes[0].Files); strings.Contains(all, "hunter2") ||
		strings.Contains(all, "development") || strings.Contains(all, ".env") || !strings.Contains(all, "app.json") {
		t.Errorf("a release has %s", all)
	}
}

func TestAPulledImageOnlyGetsWhatItAsksFor(t *testing.T) {
	f := newFixture(t, texts{"web": "image = a\ncommand = db --password $PW\nenv.URL = ${HOST:?}/${PW:?}"}, nil)
	f.Environment = "prod"
	f.shell["HOST"] = "shell"
	f.Variables = config.Variables{{Name: "PW"}: "${secret:PW}", {Name: "HOST"}: "h", {Name: "OTHER"}: "${secret:o}"}

	p, _ := f.program()
	given := f.configured()
	same(t, "variables", given, texts{model.EnvInterpolated + "PW": "stored"})
	p.Configure(given, model.EnvInterpolated)
	same(t, "command", p.Args, []string{"db", "--password", "stored"})

	env := p.Environ(nil, "", func(name string) (string, bool) { return given[name], true })
	same(t, "URL", slices.Contains(env, "URL=h/stored"), true)
}

func TestAFolderNamedDotenvHasNoVariables(t *testing.T) {
	newFixture(t, texts{"web": "image = a\nenv-files = lab:optional:.env"}, texts{".env/bin/python": ""}).lock()
}

func TestMistakesInDotenvShowNoValue(t *testing.T) {
	for _, text := range []string{`A="hunter2`, "A=x\nhunter2/+=\n", "A=hunter2${", "hunter2 b=c"} {
		_, err := ParseDotenv(text, func(string) (string, bool) { return "", false })
		if err == nil || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%q: %v", text, err)
		}
	}
}
