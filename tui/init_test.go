package tui_test

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/roboconf/workbench/catalogue/scaffold"
	"github.com/roboconf/workbench/editor/detect"
	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/tui"
)

// sitAtProject starts the program in a project that has a Dockerfile and no model.
func sitAtProject(t *testing.T, lang diag.Language) *driver {
	t.Helper()
	return sitAtFiles(t, lang, map[string]string{"Dockerfile": "FROM node\nEXPOSE 3000\n"})
}

func sitAtFiles(t *testing.T, lang diag.Language, files map[string]string) *driver {
	t.Helper()

	p := &driver{t: t, dir: filepath.Join(t.TempDir(), "shop")}
	if err := os.Mkdir(p.dir, 0o777); err != nil {
		t.Fatal(err)
	}

	for name, text := range files {
		if err := os.WriteFile(filepath.Join(p.dir, name), []byte(text), 0o666); err != nil {
			t.Fatal(err)
		}
	}

	projects := &tui.Projects{
		Offered:    p.dir,
		LacksModel: func(dir string) bool { return workspace.ModelOf(dir) == dir },
		Plan: func(ctx context.Context, _ string, chosen tui.InitChoices) (tui.InitPlan, error) {
			plan, err := scaffold.PlanInit(ctx, p.dir, scaffold.InitOptions{Apps: chosen.Apps(), Start: chosen.Start})
			if err != nil {
				_, unknown := errors.AsType[*detect.NoStartError](err)
				return tui.InitPlan{LacksStart: unknown}, err
			}

			return tui.InitPlan{
				Root: p.dir, New: plan.New, Changed: plan.Changed(), Report: plan.Report(), Apps: plan.App.Apps,
				Apply: func() error { return plan.Apply(ctx) },
			}, nil
		},
	}

	p.Driver = drive(t, 80, 24, tui.Config{Seed: 1, Getenv: getenv(), Language: lang, Projects: projects}, &p.m)
	return p
}

func (p *driver) setDockerfile(text string) {
	p.t.Helper()
	if err := os.WriteFile(filepath.Join(p.dir, "Dockerfile"), []byte(text), 0o666); err != nil {
		p.t.Fatal(err)
	}
}

func TestInitIsOfferedInAProjectWithoutAModel(t *testing.T) {
	sitAtProject(t, diag.French).See("Créer le modèle de ce projet")

	p := sitAtProject(t, diag.English)
	p.See("Create the model of this project in roboconf/?", "3000-3099:3000")
	p.Keys("n")
	if len(p.files()) != 1 {
		t.Errorf("no means no file: %v", p.files())
	}
	p.Keys("o")
	p.Type(p.dir + "\n")
	p.See("Create the model")
	p.Keys("esc", "i", "enter", "enter")
	p.See("wrote the model", "F5 simulate or run")
	p.Keys("ctrl+k", "e")
	p.See("extends: Container;", "No problems found.")

	p.Keys("ctrl+k", "I")
	p.See("The model needs no change")
	p.setDockerfile("FROM node\nEXPOSE 4000\n")
	p.Keys("esc", "ctrl+k", "I")
	p.See("Update the model", "web  build .  4000-4099:4000")
	p.Keys("enter")
	p.See("port = 4000;") // the open file follows
	if recipe := p.read("roboconf/graph/Web/recipe.properties"); !strings.Contains(recipe, "4000-4099:4000") {
		t.Errorf("the recipe is not updated:\n%s", recipe)
	}

	p.setDockerfile("EXPOSE 4000\n")
	p.Keys("ctrl+k", "I")
	p.Miss("Update the model")
}

func TestInitAsksWhatTheFilesDoNotSay(t *testing.T) {
	p := sitAtFiles(t, diag.English, map[string]string{"requirements.txt": "requests\n"})
	p.See("How does the program start?")
	p.Type("serve --port $PORT\n")
	p.See("Create the model", "web  serve --port $PORT")

	const script = "if __name__ == '__main__': pass\n"
	p = sitAtFiles(t, diag.English, map[string]string{"requirements.txt": "", "one.py": script, "two.py": script})
	p.See("Which program should run?", "one.py", "two.py")
	p.Keys("down", "enter", "enter")
	if dockerfile := p.read("roboconf/Dockerfile"); !strings.Contains(dockerfile, `CMD ["python", "two.py"]`) {
		t.Errorf("the chosen program does not run:\n%s", dockerfile)
	}
}
