package scaffold

import (
	"os"
	"path"
	"path/filepath"
	"strings"
	"testing"

	"github.com/roboconf/workbench/catalogue/edit"
	"github.com/roboconf/workbench/editor/merge"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/check"
	"github.com/roboconf/workbench/model/load"
)

const profileCompose = `services:
  web: {image: nginx}
  tool: {image: busybox, profiles: [tools], depends_on: [cache]}
  cache: {image: redis, profiles: [tools]}
  mail: {image: mail, profiles: [mail]}
`

// wantServices checks the machines that the lab and an environment get.
func (p project) wantServices(lab, environment string) {
	p.Helper()
	result, problems := check.Dir(os.DirFS(filepath.Join(p.root, "roboconf")), load.Options{})
	if check.Blocked(problems) {
		p.Fatal(problems)
	}

	names := func(app *model.Application) string {
		var list []string
		for _, i := range app.Instances {
			list = append(list, i.Name)
		}
		return strings.Join(union(list), " ")
	}

	if got := names(result.App); got != lab {
		p.Errorf("the lab has %q, want %q", got, lab)
	}
	if got := names(result.App.WithoutLabInstances()); got != environment {
		p.Errorf("an environment has %q, want %q", got, environment)
	}
}

func TestAProfileStaysInTheLab(t *testing.T) {
	p := initProject(t, files{"compose.yaml": profileCompose}, InitOptions{})
	committed := p.snapshot()

	p.refresh(RefreshOptions{Profiles: []string{"mail"}})
	p.wantServices("mail web", "web")
	for _, name := range merge.Changed(committed, p.snapshot()) {
		if p.read(path.Join(path.Dir(name), ".gitignore")) != "*\n" {
			t.Errorf("git sees the change of %s", name)
		}
	}

	p.wantQuiet(forLab)
	p.wantQuiet(forProd)

	p.edit("roboconf", func(d *edit.Draft) error { return d.SetCount(t.Context(), "mail", 2) })
	p.refresh(RefreshOptions{Services: []string{"tool", "web", "unknown"}})
	p.wantServices("cache mail mail2 tool web", "web")

	p.refresh(RefreshOptions{NewLab: true})
	if changed := merge.Changed(committed, p.snapshot()); len(changed) > 0 {
		t.Errorf("a new lab keeps %v", changed)
	}
}

func TestTheLabFollowsItsServices(t *testing.T) {
	p := initProject(t, files{"compose.yaml": profileCompose}, InitOptions{})
	p.refresh(RefreshOptions{Profiles: []string{"*"}})

	p.replace("compose.yaml", ", profiles: [mail]", "")
	p.refresh(forProd)
	p.wantServices("cache mail tool web", "mail web")

	p.replace("compose.yaml", "  tool:", "  #")
	p.init(InitOptions{})
	p.wantServices("cache mail web", "mail web")

	p.write(files{"compose.yaml": "services: {mail: {image: mail, profiles: [mail]}}"})
	p.refresh(RefreshOptions{Profiles: []string{"mail"}})
	p.wantServices("mail", "")
}

func TestComposeProfilesVariable(t *testing.T) {
	p := initProject(t, files{"compose.yaml": profileCompose}, InitOptions{})
	shell := shellWith(variables{"COMPOSE_PROFILES": "tools"})

	p.write(files{".env": "COMPOSE_PROFILES=mail\n"})
	p.wantQuiet(RefreshOptions{Environment: "prod", LookupEnv: shell})

	p.refresh(RefreshOptions{LookupEnv: shell})
	p.wantServices("cache tool web", "web")

	p.refresh(RefreshOptions{NewLab: true})
	p.wantServices("mail web", "web")
}

func TestInitEnablesAProfileEverywhere(t *testing.T) {
	for _, o := range []InitOptions{
		{Profiles: []string{"mail"}},
		{LookupEnv: shellWith(variables{"COMPOSE_PROFILES": "mail"})},
	} {
		p := initProject(t, files{"compose.yaml": profileCompose}, o)
		p.replace("compose.yaml", "nginx", "httpd")
		p.refresh(RefreshOptions{NewLab: true})
		p.wantServices("mail web", "mail web")
	}
}

func TestUnknownProfile(t *testing.T) {
	p := initProject(t, files{"compose.yaml": profileCompose}, InitOptions{})
	p.wantRefusal(RefreshOptions{Profiles: []string{"tool"}}, `unknown profile "tool"`, "mail, tools")
	p.wantRefusal(RefreshOptions{Profiles: []string{"mail"}, Environment: "prod"}, "roboconf init --profile mail")
}
