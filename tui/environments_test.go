package tui_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/testing/golden"
	"github.com/roboconf/workbench/model/diag"
	envfile "github.com/roboconf/workbench/runtime/environment"
	"github.com/roboconf/workbench/runtime/environment/setup"
	"github.com/roboconf/workbench/runtime/environment/setup/setuptest"
	"github.com/roboconf/workbench/tui"
	"github.com/roboconf/workbench/tui/live"
)

const stagingTarget = ".roboconf/targets/staging.properties"

// withCloud opens the lamp without any environment. Promote lists the lab, then the environments of the files.
func withCloud(
	t *testing.T, w, h int, lang diag.Language, adjust ...func(p *labour, dir string),
) (*labour, *setuptest.Cloud) {
	t.Helper()

	dir := filepath.Join(t.TempDir(), "lamp")
	cloud := setuptest.New()
	copySample(t, "lamp", dir)
	p := sitInLabAt(t, dir, w, h, func(p *labour) {
		p.language = lang
		p.setup = func(dir string) setup.Application { return cloud.Application(dir, lang) }
		for _, change := range adjust {
			change(p, dir)
		}
	})

	p.foresees = func(context.Context, string) (live.Preflight, error) {
		steps := []string{"+ create everything  new"}
		list := []live.Destination{{Lab: "bench", Title: "Containers of this host", Steps: tui.PlanLines(steps...)}}
		for _, name := range envfile.List(dir) {
			d := live.Destination{Lab: name, Environment: name, Title: i18n.Raw(name), Steps: tui.PlanLines(steps...)}
			_, d.Invalid = envfile.Read(dir, name)
			if d.Invalid != nil {
				d.Off = i18n.FromError(d.Invalid)
				d.Steps = nil
			}
			list = append(list, d)
		}

		return live.Preflight{Destinations: list}, nil
	}

	return p, cloud
}

func TestAddADestinationAndDeploy(t *testing.T) {
	for name, lang := range map[string]diag.Language{"en": diag.English, "fr": diag.French} {
		p, _ := withCloud(t, 80, 24, lang)
		keep := func(screen string) {
			golden.Equal(t, fmt.Sprintf("screens/destination-%s-%s.txt", screen, name), []byte(p.Screen()))
		}
		p.Keys("f5", "l")

		lab := p.lab
		reloads := p.lab.Reloads
		p.Keys("ctrl+k", "3", "end")
		keep("row")
		p.Type("\nec2\n")
		keep("form")
		p.Keys("enter")
		if lab.Reloads > reloads {
			t.Error("the files of an environment have reloaded the lab")
		}

		p.Keys("enter")
		p.See("STAGING", "●10/10")
		if lab.Left != "left" {
			t.Errorf("the lab was %q", lab.Left)
		}
	}
}

func TestAddAnEnvironmentIsFound(t *testing.T) {
	p, _ := withCloud(t, 80, 24, diag.English)
	for _, word := range []string{"environment", "cloud", "push", "hosts"} {
		p.command("", word)
		p.See("over SSH", "Docker Swarm")
		p.Type("cont")
		p.See("a container engine")
		p.Miss("OpenStack")
		p.Keys("esc")
	}

	p.Keys("ctrl+k", "3")
	p.See("a add an environment")
	p.Keys("f1")
	p.See("Add an environment", "Remove the environment", "Edit its files")
}

func TestMistakesAreCorrectedInTheForm(t *testing.T) {
	p, cloud := withCloud(t, 80, 24, diag.English)
	cloud.Refusal = errors.New("no login: run aws configure")
	cloud.Password = true
	p.Keys("ctrl+k", "3", "a", "2", "enter")
	p.See("no login: run aws configure", "[ Try again ]")
	cloud.Refusal = nil
	p.Keys("enter")
	p.Type("hunter2")
	p.See("Password", "*******")
	p.Miss("hunter2")
	p.Keys("enter")
	p.See("0.060 USD an hour")
	p.Keys("home", "down", "down")
	p.Type("mars\n")
	p.See("✗ mars", "the account has no region mars")
	p.Miss("an hour")
	p.Keys("enter", "down", "down", "enter") // the second choice
	p.See("us-east-1", "[ Add it and show the plan ]")
	p.Keys("home", "down", "down", "down")
	p.Type("8 gib")
	p.Miss("2 GiB")
	p.Keys("down", "enter")
	p.See("t3.large", "0.180 USD an hour")
	p.Keys("end", "enter")
	p.See("stored as the secret staging-ec2")

	text := p.read(stagingTarget)
	if !strings.Contains(text, "= us-east-1\n") || !strings.Contains(text, "= t3.large\n") {
		t.Errorf("the target is\n%s", text)
	}

	p.Keys("esc")
	if script := p.copied("a"); !strings.Contains(script, "--on ec2 --region us-east-1 --size t3.large") ||
		strings.Contains(script, "hunter2") {
		t.Errorf("the commands are\n%s", script)
	}
}

func TestFormLeadsThroughDomainAndBackups(t *testing.T) {
	p, cloud := withCloud(t, 80, 24, diag.English)
	cloud.Password = true
	p.Keys("ctrl+k", "3", "a", "2", "enter")
	p.Miss("Try again")
	p.Keys("esc", "end", "up", "up", "up", "up", "up")
	p.Type("one-server\n")
	p.Keys("esc", "end", "enter") // the button leads to the missing value
	p.Type("hunter2\nshop.example.org\nme@vault:dir\n")
	p.See("write sftp://me@vault/dir")
	p.Type("sftp://me@vault/dir\n\n")

	text := p.read(".roboconf/environments/staging.properties")
	if !strings.Contains(text, "domain = shop.example.org\n") || !strings.Contains(text, "= sftp://me@vault/dir\n") {
		t.Errorf("the environment is\n%s", text)
	}
}

func TestCancelledFormWritesNothing(t *testing.T) {
	p, _ := withCloud(t, 80, 24, diag.English)
	p.Keys("ctrl+k", "3", "a", "2", "enter", "home")
	p.Type("demo")
	p.Keys("esc")
	p.See("staging")
	p.Keys("esc")
	if _, err := os.Stat(filepath.Join(p.dir, ".roboconf")); err == nil || p.m.View().Cursor != nil {
		t.Errorf("something is written\n%s", p.Screen())
	}
}

func TestFilesOfADestinationAreEdited(t *testing.T) {
	p, _ := withCloud(t, 120, 40, diag.English)
	p.Keys("ctrl+k", "3", "a", "2", "enter", "enter", "e", "down", "enter", "ctrl+end")
	p.See("handler = iaas-ec2")
	p.Type("ec2.sub")
	p.Keys("ctrl+space")
	p.See("ec2.subnet")
	p.Keys("esc")
	p.Type("mit = 1\n")
	p.Keys("ctrl+s", "ctrl+k", "p")
	p.See("ec2.submit")
	p.Keys("ctrl+k", "3")
	p.See("✗ staging", stagingTarget+":")
	p.Keys("ctrl+k", "1", "ctrl+o")
	p.Type("envstaging\n")
	p.See("expired = remove")
}

func TestDestroyCleanAndRemoveADestination(t *testing.T) {
	p, cloud := withCloud(t, 80, 24, diag.English)
	p.Keys("ctrl+k", "3", "a", "2", "enter", "enter", "enter", "D")
	p.See("destroy its deployment first")
	cloud.Left = []setup.Leftover{{ID: "vol-1", Path: "/back"}}
	p.Type("xstaging\n")
	p.See("are left in staging; ^K 3, then v")
	p.Keys("D", "y")
	p.See("staging still has vol-1")
	p.Keys("esc", "v", "enter")
	p.See("vol-1  /back", "type staging")
	if len(cloud.Left) == 0 {
		t.Fatal("the volume is removed without the name")
	}

	p.Type("staging\n")
	p.See("nothing is left in staging")
	p.Keys("D", "y")
	p.See("removed the environment staging")
	p.Miss("● staging")
	if envfile.List(p.dir) != nil || len(cloud.Left) > 0 {
		t.Errorf("left: %v, %v", envfile.List(p.dir), cloud.Left)
	}
}

// Choosing a lab accepts its first start, unless the plan refuses something. Later plans ask.
func TestFirstStartAsksNothing(t *testing.T) {
	p := sitInLab(t, 80, 24)
	p.Keys("f5", "l")
	p.See("●10/10")
	p = sitInLab(t, 80, 24)
	p.first = "+ create everything  new\nrefused: the port 8080 is taken"
	p.Keys("f5", "l")
	p.See("Do this in the lab?", "the port 8080 is taken")
}

func TestOneKeyTakesAFreePort(t *testing.T) {
	p := sitInLab(t, 80, 24)
	p.first = tui.BusyPort
	p.Keys("f5", "l")
	p.See("port 8080 is in use", "Take a free port")
	p.Keys("f")
	p.See("/front gets port 8081")
	p.Keys("y")
	p.See("●10/10")
}

// The end in a first plan moves while the user reads it. That is no reason to ask again, unlike another price.
func TestFirstPlanMayBeReadSlowly(t *testing.T) {
	const plan = "costs %s USD\nmachines expire at 2026-12-01 %s\n+ create everything  new"
	for price, want := range map[string]string{"1.00": "●10/10", "2.00": "Do this in staging?"} {
		p := sitInLab(t, 80, 24)
		p.first = fmt.Sprintf(plan, price, "17:05")
		p.foresees = func(context.Context, string) (live.Preflight, error) {
			steps := strings.Split(fmt.Sprintf(plan, "1.00", "17:00"), "\n")
			d := live.Destination{Lab: "staging", Environment: "staging", Steps: tui.PlanLines(steps...)}
			return live.Preflight{Destinations: []live.Destination{d}}, nil
		}

		p.Keys("ctrl+k", "3", "enter")
		p.See(want)
	}
}
