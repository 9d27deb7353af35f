package tui_test

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/internal/scaffold"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/tui"
)

// sitAtProject starts the program in a project that has a Dockerfile and no model.
func sitAtProject(t *testing.T, lang diag.Language) *driver {
	t.Helper()
	p := &driver{t: t, dir: filepath.Join(t.TempDir(), "shop")}
	if err := os.Mkdir(p.dir, 0o777); err != nil {
		t.Fatal(err)
	}
	p.setDockerfile("FROM node\nEXPOSE 3000\n")
	projects := &tui.Projects{
		Offered:    p.dir,
		LacksModel: func(dir string) bool { return workspace.ModelOf(dir) == dir },
		Plan: func(ctx context.Context, _ string) (tui.InitPlan, error) {
			plan, err := scaffold.PlanInit(ctx, p.dir, scaffold.InitOptions{})
			if err != nil {
				return tui.InitPlan{}, err
			}
			changed := len(plan.Changes) > 0
			return tui.InitPlan{Root: p.dir, New: plan.New, Changed: changed, Report: plan.Report(), Apply: plan.Apply}, nil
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
	p.See("Create the model of this project in roboconf/?", "3000:3000")
	p.Keys("n")
	if len(p.files()) != 1 {
		t.Errorf("no means no file: %v", p.files())
	}
	p.Keys("o")
	p.Type(p.dir + "\n")
	p.See("Create the model")
	p.Keys("esc", "i", "enter", "enter")
	p.See("wrote the model", "extends: Container;", "No problems found.")

	p.Keys("ctrl+k", "I")
	p.See("The model needs no change")
	p.setDockerfile("FROM node\nEXPOSE 4000\n")
	p.Keys("esc", "ctrl+k", "I")
	p.See("Update the model", "web  build .  4000:4000")
	p.Keys("enter")
	p.See("port = 4000;") // the open file follows
	if recipe := p.read("roboconf/graph/Web/recipe.properties"); !strings.Contains(recipe, "4000:4000") {
		t.Errorf("the recipe is not updated:\n%s", recipe)
	}

	p.setDockerfile("EXPOSE 4000\n")
	p.Keys("ctrl+k", "I")
	p.Miss("Update the model")
}
