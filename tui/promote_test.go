package tui_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/testing/golden"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/present"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/planline"
	envfile "github.com/roboconf/workbench/runtime/environment"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/tui"
	"github.com/roboconf/workbench/tui/live"
)

// looks returns two destinations, one of which lacks a requirement.
func looks() live.Preflight {
	steps := []planline.Line{
		planline.Additionf("image for the machines of VM: haproxy, tomcat10-common").With("it is not there yet"),
		planline.Additionf("create machine %s (%s)", "/front", "VM").With("new").At("/front"),
		planline.Additionf("add instance %s (%s)", "/front/haproxy", "HAProxy").With("new").At("/front/haproxy"),
		planline.Additionf("create machine %s (%s)", "/back", "VM").With("new").At("/back"),
		planline.Additionf("add instance %s (%s)", "/back/mysql", "MySQL").With("new").At("/back/mysql"),
	}

	engine := api.Requirement{
		Name: "container engine", Problem: "no container engine answers: Docker and Podman were tried",
		Fix: "install and start Docker or Podman, or set DOCKER_HOST; otherwise, machines are processes",
	}

	return live.Preflight{
		Destinations: []live.Destination{
			{
				Lab: "bench", Title: "Processes of this host, simulated recipes",
				Needs: []api.Requirement{{Name: "this host", Found: "nothing else is needed"}},
				Steps: steps, Rehearsal: present.Rehearsal(api.Rehearsal{Lasts: 17e9, New: true, Profiled: true}),
			},
			{Lab: "containers", Title: "Containers of this host", Needs: []api.Requirement{engine}},
		},
		Targets: []api.Requirement{
			{Name: "VM lamp-docker", Found: i18n.Textf("handler %s", "docker")},
			{
				Name: "VM cloud", Problem: i18n.Textf("the secret %s does not exist", "cloud.key"),
				Fix: i18n.Textf("run: roboconf secret set %s", "cloud.key"),
			},
		},
	}
}

// The plan for each destination is shown before anything is created. Enter executes it and shows the progress.
func TestPromote(t *testing.T) {
	for _, size := range append([][2]int{{60, 15}}, sizes...) {
		t.Run(fmt.Sprintf("%dx%d", size[0], size[1]), func(t *testing.T) {
			p := sitInLab(t, size[0], size[1])
			keep := func(name string) {
				name = fmt.Sprintf("promote-%s-%dx%d", name, size[0], size[1])
				golden.Equal(t, "screens/"+name+".txt", []byte(p.Screen()))
				p.frame(name)
			}

			p.foresees = func(context.Context, string) (live.Preflight, error) {
				return live.Preflight{}, errors.New("read the folder: no permission")
			}
			p.Keys("ctrl+k", "3")
			p.See("Cannot list the environments", "Press r to retry")
			p.foresees = func(context.Context, string) (live.Preflight, error) { return looks(), nil }
			p.Keys("r")
			keep("places")
			p.Keys("down")
			keep("lacks")
			p.Keys("enter")
			p.See("some requirements are missing")
			p.first = strings.Join(planline.Strings(looks().Destinations[0].Steps[1:]), "\n")
			p.Keys("up", "enter")
			p.See("Do this in the lab?") // the lab computes another plan than the one that was shown, so it asks again
			p.Keys("enter")
			p.WaitRest()
			keep("done")
		})
	}
}

// For a French user, everything is in French except for names and commands.
func TestPromoteInFrench(t *testing.T) {
	var m *tui.Model
	d := drive(t, 120, 36, tui.Config{
		Workspace: sit(t, "lamp", 80, 24).ws, Getenv: getenv(), Language: diag.French,
		Preflight: func(context.Context, string) (live.Preflight, error) { return looks(), nil },
	}, &m)

	d.Keys("ctrl+k", "3")
	d.See("Environnements", "Plan : 5 étapes",
		"+ créer la machine /front (VM)  nouvelle", "le secret cloud.key n'existe pas")

	for _, english := range []string{"wanted", "there", "Enter", "handler"} {
		d.Miss(english)
	}
}

// The mistakes in the files of an environment are French too.
func TestWrongEnvironmentsInFrench(t *testing.T) {
	dir := t.TempDir()
	if err := os.CopyFS(dir, fstest.MapFS{
		".roboconf/environments/recette.properties": {Data: []byte("target = recette")},
		".roboconf/targets/ici.properties":          {Data: []byte("handler = local")},
	}); err != nil {
		t.Fatal(err)
	}

	_, problem := envfile.Read(dir, "recette")

	hosts, _ := targetkeys.Find("embedded")
	about := target.Description{Properties: []target.Property{
		{Key: hosts.Keys[0].Name, Help: string(hosts.Keys[0].Does), Required: true},
	}}
	lacks := target.Read(about, nil).Err("look at the hosts", "")
	var m *tui.Model
	d := drive(t, 80, 24, tui.Config{
		Workspace: sit(t, "lamp", 80, 24).ws, Getenv: getenv(), Language: diag.French,
		Preflight: func(context.Context, string) (live.Preflight, error) {
			return live.Preflight{Destinations: []live.Destination{
				{Lab: "recette", Title: "recette", Off: i18n.FromError(problem), Invalid: problem},
				{
					Lab: "new",
					Needs: []api.Requirement{
						{Name: "target", Problem: i18n.FromError(lacks), Fix: "check .roboconf/targets"},
					},
				},
			}}, nil
		},
	}, &m)

	d.Keys("ctrl+k", "3")
	d.See("recette est inconnu ici", "il existe")
	d.Keys("down")
	d.See("cible : vérification des hôtes : la propriété embedded.ip est obligatoire", "séparés", "corrigez")
}

// What others changed at the machines is shown beside the plan, with what can be done about it.
func TestDriftInPromote(t *testing.T) {
	p := sitInLab(t, 120, 40)
	p.opensTheLab()
	p.lab.Changed = []live.Drift{
		{Path: "/back", What: "size", Want: "t3.large", Has: "t3.nano", Choices: []string{live.Replace, live.Accept}},
		{
			Path:    "/front",
			What:    "machine",
			Want:    "running",
			Has:     "stopped",
			Choices: []string{live.Repair, live.Replace, live.Accept},
		},
	}

	p.Keys("ctrl+k", "3")
	p.WaitRest()
	p.See("Changed outside Roboconf", "/back: size is t3.nano, not t3.large",
		"/front: machine is stopped, not running", "Press d")
	p.Keys("d")
	p.See("Which change?")
	p.Keys("2")
	p.See("Repair the machine", "Replace the machine with a new one", "Ignore it for now")
	p.Keys("r")
	p.WaitRest()
	p.Miss("/front: machine is stopped")
	p.Keys("d", "n")
	p.See("Replace the machine /back?", "Everything on it is undeployed")
	p.Keys("esc", "d", "a")
	p.WaitRest()
	p.Miss("Changed outside Roboconf")
	if want := []string{"repair /front", "accept /back"}; !slices.Equal(p.lab.Choices, want) {
		t.Errorf("done: %q, want %q", p.lab.Choices, want)
	}
}

// Enter does not confirm a plan that appeared by itself, however often it is pressed.
func TestEnterAsksForAPlanThatAppeared(t *testing.T) {
	grow := func(p *labour) { p.countApps("2", "3") }
	for name, before := range map[string]func(p *labour){
		"destroyed": func(p *labour) { p.Type("xstaging\n") },
		"closed":    func(p *labour) { p.Keys("c") },
		"declined": func(p *labour) {
			grow(p)
			p.Keys("r", "f5", "e", "esc")
		},
		"no return": func(p *labour) {
			grow(p)
			p.Keys("r", "b", "enter")
		},
		"failed": func(p *labour) {
			grow(p)
			p.lab.Fails = errors.New("exit code 127")
			p.Keys("r", "enter", "enter")
			p.lab.Fails = nil
		},
		"a lab was destroyed": func(p *labour) { p.Keys("down", "enter", "x", "y") },
	} {
		t.Run(name, func(t *testing.T) {
			p := push(t, 80, 24)
			before(p)
			p.Keys("enter")
			p.See("Do this in")
			if name == "destroyed" && len(p.lab.Done) > 0 {
				t.Fatalf("staging got %q", p.lab.Done)
			}

			p.untouched(func() {
				p.Keys("enter", "enter")
				p.See("Do this in")
				p.Keys("enter")
			})

			done := len(p.lab.Done)
			p.Keys("r", "enter")
			if len(p.lab.Done) == done {
				t.Errorf("the plan that was asked for is not applied\n%s", p.Screen())
			}
		})
	}
}

func TestDestroyWhereNothingIsClosesNothing(t *testing.T) {
	p := push(t, 80, 24)
	p.untouched(func() { p.Keys("down", "x") })
	p.See("nothing is deployed there", "STAGING")
}

func TestPlanOfAnEnvironmentAsksBeforeItSaves(t *testing.T) {
	for _, keys := range [][]string{{"f5", "e"}, {"ctrl+k", "3", "enter"}} {
		p := push(t, 80, 24)
		saved := p.read(instances)
		p.choose("/app2")
		p.Keys("delete", "ctrl+k", "3")
		p.See("Unsaved text is not in the plan.")

		for _, no := range []string{"esc", "enter"} {
			p.Keys(keys...)
			p.See("Save these files, then show the plan?", instances)
			p.Keys(no)
			if p.read(instances) != saved {
				t.Fatalf("%v, %s saved the text", keys, no)
			}
		}

		p.Keys(append(keys, "y")...)
		p.See("undeploy /app2", "type staging")
	}
}

func TestSilentManagerIsShown(t *testing.T) {
	p := push(t, 80, 24)
	p.Keys("r")
	p.lab.Silent = true
	p.hear()
	p.See("STAGING does not answer  ?/10", "? staging", "the states are not known")
	p.Miss("up to date")
	p.lab.Silent = false
	p.hear()
	p.See("STAGING  ●10/10", "● staging")
}

// While a plan is applied, the title keeps the environment and no refused key is hinted. A failure ends the progress.
func TestPlanThatFails(t *testing.T) {
	p := push(t, 80, 24)
	p.countApps("2", "3")

	during := ""
	p.lab.Fails = errors.New("exit code 127")
	p.lab.During = func() { during = p.m.View().Content }
	p.Keys("r", "enter", "esc")
	for _, want := range []string{"STAGING  ●10/10", "Shift+F5 cancels", "In progress"} {
		if !strings.Contains(during, want) || strings.Contains(during, "roll back") {
			t.Errorf("want %q, and no hint for b\n%s", want, during)
		}
	}

	p.See("Failed: not all steps were applied", "roll back")
	p.Keys("ctrl+k", "3")
	p.See("Plan: 2 steps")
}

// A plan that was out of date changes nothing. The new plan of the same kind replaces it; the default is no.
func TestOutdatedPlanIsProposedAgain(t *testing.T) {
	for title, keys := range map[string][]string{
		"Do this in staging?":                      {"r", "enter"},
		"Return staging to its last good version?": {"b", "y"},
	} {
		p := push(t, 80, 24)
		p.countApps("2", "3")
		p.lab.Good = p.ws.Snapshot().Result.App

		p.lab.Fails = live.ErrOtherPlan
		p.untouched(func() {
			p.Keys(keys...)
			p.lab.Fails = nil
			p.See(title, "Nothing was changed", "add instance /app3")
			p.Keys("enter")
		})

		p.See("Plan: 2 steps")
		p.Miss("not all steps")
	}
}

// A plan without any possible step is translated, and keeps its reason apart from the step.
func TestRefusedPlanInFrench(t *testing.T) {
	p := sitInLabAt(t, sit(t, "lamp", 80, 24).dir, 80, 24, func(p *labour) { p.language = diag.French })
	p.Keys("f5", "l")

	const descriptor = "descriptor/application.properties"
	p.write(descriptor, strings.Replace(p.read(descriptor), "= Lamp", "= Shop", 1))
	p.Keys("f5")
	p.See("impossible de changer le nom en Shop  le nom", "fichiers")
	p.Miss("cannot")
}

func TestAttachedLabOffersItsPlan(t *testing.T) {
	p := returnTo(t, runningLab(nil))
	p.Keys("shift+f2") // without live reload
	p.countApps("2", "3")
	p.See("F5 shows the plan")
	p.Keys("f5")
	p.See("Show the plan for the lab")
	p.Keys("enter")
	p.See("Do this in the lab?", "add instance /app3")
}

// While a lab is deployed, the menu refuses the other kinds and leaves that lab open.
func TestMenuRefusesAnotherKindOfLab(t *testing.T) {
	exists := true
	p := returnTo(t, func(p *labour) []tui.Deployment {
		if !exists {
			return nil
		}
		found := runningLab(nil)(p)
		found[0].Lab.Name = "recipes"
		return found
	})
	lab := p.lab
	p.Keys("f5")
	p.See("another lab exists", "destroy this one first")
	p.untouched(func() { p.Keys("l") })
	p.See("LAB", "●10/10")
	if p.lab != lab {
		t.Error("another lab was opened")
	}

	p.command("", "Close the deployment")
	exists = false // roboconf down
	p.Keys("f5", "esc", "f5")
	p.Miss("another lab exists")
}

func TestPlanCountsOnlySteps(t *testing.T) {
	p := push(t, 80, 24)
	p.lab.Uses = "! run on this host: true  graph/VM/target.properties"
	p.countApps("2", "3")
	p.Keys("r")
	p.See("Plan: 2 steps", "! run on this host")
}

// The refusal of other ports and the notes about an open rollout are French.
func TestNotesOfAnEnvironmentInFrench(t *testing.T) {
	const undeploy = "roboconf do --at staging undeploy /front"
	var m *tui.Model
	d := drive(t, 200, 24, tui.Config{
		Workspace: sit(t, "lamp", 80, 24).ws, Getenv: getenv(), Language: diag.French,
		Preflight: func(context.Context, string) (live.Preflight, error) {
			return live.Preflight{Destinations: []live.Destination{{Lab: "staging", Steps: []planline.Line{
				planline.Notef("this replaces rollout %d, which is %s", 1, manager.RolloutRunning.Label()),
				planline.Refusalf("the published ports of %s cannot change while it is deployed; "+
					"to replace the machine, with its disk and address, run this in the folder of the application, "+
					"then deploy again: %s", "/front", undeploy),
			}}}}, nil
		},
	}, &m)

	d.Keys("ctrl+k", "3")
	d.See("ceci remplace le déploiement 1, qui est en cours")
	d.See("refusé : les ports publiés de /front", "undeploy /front")
}
