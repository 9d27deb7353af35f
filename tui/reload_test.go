package tui_test

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/message"
	"github.com/roboconf/workbench/tui/live"
	"github.com/roboconf/workbench/tui/tuitest"
)

const (
	webProgram  = "graph/Base/files/app.py"
	webSettings = "graph/Base/recipe.properties"
)

// shopWithService returns the folder of an application whose service has the recipe of its super component.
func shopWithService(t *testing.T) string {
	dir := t.TempDir()
	for name, text := range map[string]string{
		"descriptor/application.properties": "name = Shop\nversion = 1.0\ngraph-entry-point = main.graph\n" +
			"instance-entry-point = main.instances\n",
		"graph/main.graph": "VM {\ninstaller: target;\nchildren: Base;\n}\nBase {\ninstaller: script;\n}\n" +
			"Web {\nextends: Base;\n}\n",
		"instances/main.instances": "instance of VM {\nname: vm;\ninstance of Web {\nname: web;\n}\n}\n",
		webSettings:                "# the server\nrun = python3 app.py\n",
		webProgram:                 "import os\n\nport = os.environ['prot']\n",
	} {
		file := filepath.Join(dir, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(file), 0o777),
			os.WriteFile(file, []byte(text), 0o666)); err != nil {
			t.Fatal(err)
		}
	}

	return dir
}

// sitWithService starts a lab of shopWithService.
func sitWithService(t *testing.T) *labour {
	p := sitInLabAt(t, shopWithService(t), 160, 40)
	p.Keys("f5", "l")
	p.See("LAB live reload", "●2/2")
	return p
}

// shows lets the lab report another status of the service.
func (p *labour) shows(change func(*manager.Status)) {
	p.lab.Alter = func(v *live.View) { change(&v.Statuses[1]) }
	p.hear()
}

func crashed(cause lifecycle.Cause) func(*manager.Status) {
	return func(s *manager.Status) {
		s.State = lifecycle.Unresolved
		s.Failure = &lifecycle.Failure{Operation: lifecycle.Crashed, Message: "exit 1", Cause: cause}
	}
}

// A failed instance is red and counted once. Enter opens its recipe from the list, the explanation and the log.
func TestFromRedToTheCause(t *testing.T) {
	p := sitWithService(t)
	p.shows(crashed(lifecycle.Cause{Output: "\x1b[2JKeyError: 'prot'", File: "files/app.py", Line: 3}))
	p.See("✗ web", "crashed", "exit 1, KeyError: 'prot'", "●1/2 ✗1")
	p.Miss("◇1")
	p.choose("/vm/web")
	p.Keys("w")
	p.See("its last output: KeyError: 'prot'")
	p.Miss("The smallest fix")
	p.Keys("esc")

	opens := func(file string, line int, keys ...string) {
		t.Helper()
		p.command("", "main.graph")
		p.choose("/vm/web")
		p.Keys(keys...)
		p.Keys("right", "left") // removes the message
		p.See(filepath.Base(file), "Ln "+strconv.Itoa(line)+" Col 1")
	}

	opens(webProgram, 3, "enter")
	opens(webProgram, 3, "w", "enter")

	p.lab.Log.Add(live.Line{
		Path:   "/vm/web",
		Source: "run",
		Text:   `  File "/var/lib/x/files/app.py", line 1, in <module>`,
	})

	p.hear()
	opens(webProgram, 1, "o", "enter")
	p.shows(crashed(lifecycle.Cause{Output: "Killed"}))
	opens(webSettings, 2, "enter")
}

// Saving reloads without a key. A broken save changes nothing, and the next good one recovers.
func TestLiveReload(t *testing.T) {
	p := sitWithService(t)
	p.lab.Outdated = []string{"/vm/web"}
	applied := len(p.lab.Names)
	good := p.read("graph/main.graph")
	p.write("graph/main.graph", good+"Db { installer: script;\n}\n")
	p.See("not reloaded: fix", "main.graph:11", "(Enter")
	p.Keys("enter", "right", "left")
	if len(p.lab.Names) != applied {
		t.Fatal("a broken save reached the lab")
	}
	p.See("Ln 11")
	p.write("graph/main.graph", good)
	p.See("applied 1 step")

	p.lab.Same = true
	applied = len(p.lab.Names)
	p.write(webProgram, "0\n")
	if len(p.lab.Names) != applied {
		t.Fatal("files that the lab has were applied again")
	}
	p.lab.Same = false

	p.lab.Fails = errors.New("the disk is full")
	p.write(webProgram, "1\n")
	p.See("not reloaded: the disk is full")
	p.Miss("Not done")

	p.lab.Fails = nil
	p.lab.During = func() {
		p.lab.Alter = func(v *live.View) { crashed(lifecycle.Cause{Output: "oops"})(&v.Statuses[1]) }
	}
	p.write(webProgram, "2\n")
	p.See("/vm/web  crashed: exit 1  oops", "F8 opens it")
	p.Keys("f8")
	p.See("run = python3 app.py")
}

// A reload says that it waits for unsaved text, and begins when that is saved or undone.
func TestLiveReloadWaitsForUnsavedText(t *testing.T) {
	for _, key := range []string{"ctrl+s", "ctrl+z"} {
		p := sitWithService(t)
		p.lab.Outdated = []string{"/vm/web"}
		p.command("", webSettings)
		p.Type("#")
		p.Miss("reload waits")

		planned := p.lab.Reloads
		p.write(webProgram, "1\n")
		p.See("LAB reload waits", "the reload waits for unsaved text; ^K s saves it: "+webSettings)
		if p.lab.Reloads != planned {
			t.Fatal("half of a change was reloaded")
		}

		p.Keys(key)
		p.See("LAB live reload", "applied 1 step")
	}
}

// A save during a reload cancels it and begins another one at once. The result of the first one is not shown.
func TestSaveReplacesAReload(t *testing.T) {
	p := sitWithService(t)
	p.lab.Outdated = []string{"/vm/web"}

	planned := p.lab.Reloads
	p.lab.During = func() {
		first := p.lab.Applying
		p.See("reloading")
		p.lab.During = nil
		p.write(webProgram, "2\n")
		if first.Err() == nil || p.lab.Reloads != planned+2 {
			t.Errorf("the first reload has the error %v, %d were planned", first.Err(), p.lab.Reloads-planned)
		}

		p.lab.Fails = errors.New("too late")
	}

	p.write(webProgram, "1\n")
	p.See("applied 1 step")
	p.Miss("too late", "cancel")
}

// A service in a crash loop is red, with its count and its last line, until it is ready again.
func TestCrashLoopIsSteady(t *testing.T) {
	p := sitWithService(t)

	failure := &lifecycle.Failure{
		Operation: lifecycle.Crashed,
		Message:   "exit 1",
		Tries:     3,
		Next:      tuitest.Begin,
		Cause:     lifecycle.Cause{Output: "oops"},
	}

	for _, state := range []lifecycle.State{lifecycle.Unresolved, lifecycle.Starting} {
		p.shows(func(s *manager.Status) {
			s.State = state
			s.Crashes = 3
			s.Failure = failure
		})
		p.See("✗ web", "crashed", "exit 1, oops, 3 crashes", "●1/2 ✗1")
	}

	p.Resize(80, 24) // the row is too short
	p.See("/vm/web: exit 1, oops, 3 crashes,")
	p.shows(func(s *manager.Status) { s.Crashes = 3 })
	p.See("● web", "3 crashes", "●2/2")
}

// The inspector shows a port that the manager drew, also if no instance imports it.
func TestDrawnPortWithoutImporter(t *testing.T) {
	p := sitAt(t, shopWithService(t), 160, 40)
	p.write(mainGraph,
		strings.Replace(p.read(mainGraph), "extends: Base;", "extends: Base;\nexports: random[port] port;", 1))
	p.Keys("f5")
	p.WaitRest()
	p.choose("/vm/web")
	p.command(">", "inspector")
	p.See("Web.port", "10000")
	p.Miss("not known yet")
}

// Without live reload, a save only asks what is outdated, and one key reloads.
func TestLiveReloadOff(t *testing.T) {
	p := sitWithService(t)
	p.lab.Outdated = []string{"/vm/web"}
	p.Keys("shift+f2")
	p.See("LAB reload off")
	applied := len(p.lab.Names)

	planned := p.lab.Reloads
	p.write(webProgram, "1\n")
	if len(p.lab.Names) != applied || p.lab.Reloads != planned+1 || p.kept["live-reload"] != "off" {
		t.Fatalf("%d requests, %d plans, settings %v", len(p.lab.Names)-applied, p.lab.Reloads-planned, p.kept)
	}

	p.shows(func(s *manager.Status) { s.Upgrade = message.Restart })
	p.See("↻ web", "outdated", "needs a restart", "↻1", "Shift+F4 reloads")
	p.choose("/vm/web")
	p.Keys("w")
	p.See("is outdated: needs a restart", "→ Shift+F4 reloads")
	p.lab.Alter = nil
	p.Keys("esc", "shift+f4")
	p.See("applied 1 step")
	p.Keys("ctrl+p")
	p.Type("reload")
	p.See("Turn live reload on", "Reload now")
}

// No key reloads an environment.
func TestEnvironmentIsNeverReloaded(t *testing.T) {
	p := push(t, 120, 40)
	p.lab.Outdated = []string{"/back/mysql"}
	p.untouched(func() {
		p.write("graph/MySQL/files/new", "1\n")
		p.Keys("shift+f2", "shift+f4")
	})

	p.See("an environment is never reloaded")
	p.Miss("live reload")
	if p.lab.Reloads != 0 {
		t.Errorf("%d reloads were planned", p.lab.Reloads)
	}
}

// An open rollout is shown with its reason, and the palette controls it.
func TestOpenRollout(t *testing.T) {
	p := sitWithService(t)

	r := manager.RolloutStatus{
		ID:     2,
		State:  manager.RolloutRunning,
		Done:   1,
		Steps:  4,
		Reason: "waits for /vm/web",
	}.Completed()

	p.lab.Alter = func(v *live.View) {
		v.Rollout = r
		v.Behind = true
	}

	p.hear()
	p.Miss("F5 applies the text")
	p.See("●2/2  rollout 1/4", "rollout 1/4: waits for /vm/web")
	p.command(">", "pause the rollout")
	r.State = manager.RolloutPaused
	p.hear()
	p.See("rollout paused 1/4")
	p.lab.Kept = []api.Release{{Number: 1, Result: api.ReleaseGood}, {Number: 2, Result: api.ReleasePending}}
	p.Keys("ctrl+k", "3")
	p.See("rollout paused 1/4: waits for /vm/web", "2  starting", "1  good")
	p.command(">", "continue the rollout")
	p.command(">", "abort the rollout")

	want := []string{"pause rollout", "continue rollout", "abort rollout"}
	if got := p.lab.Done[len(p.lab.Done)-3:]; !slices.Equal(got, want) {
		t.Errorf("the lab got %q", got)
	}
}

// A simulation names its faults, and is not at rest while a request waits.
func TestSimulationWithoutBroker(t *testing.T) {
	p := sit(t, "lamp", 160, 40)
	p.Keys("f5")
	p.WaitRest()
	p.command(">", "the broker")
	p.Keys("t")
	p.choose("/front/haproxy")
	p.Keys("t")
	p.Wait("time stands still", func(screen string) bool { return strings.Contains(screen, "a request waits") })
	p.See("1 fault", "stop requested")
}

// The title and the reasons of a rollout are in French, and fit in 80 columns.
func TestRolloutInFrench(t *testing.T) {
	p := sitInLabAt(t, shopWithService(t), 80, 24, func(p *labour) { p.language = diag.French })
	p.Keys("f5", "l")

	failure := lifecycle.Failure{Operation: "start"}.Because(i18n.Textf("exit %d", 1))
	for reason, french := range map[i18n.Text]string{
		i18n.Textf("%s is starting", "/vm/web"):              "démarre",
		i18n.Textf("%s is drained", "/vm/web"):               "importateurs",
		i18n.Textf("%s takes %s back", "/a", "/vm/web"):      "reprend",
		i18n.Textf("%s waits for %s", "/vm/web", "Db"):       "attend Db",
		i18n.Textf("%s: %s", "/vm/web", failure):             "de sortie 1",
		i18n.Textf("the agent of %s does not answer", "/vm"): "répond",
	} {
		p.lab.Alter = func(v *live.View) {
			v.Rollout = manager.RolloutStatus{
				ID:         2,
				State:      manager.RolloutPaused,
				Done:       1,
				Steps:      4,
				ReasonText: reason,
			}.Completed()
		}

		p.hear()
		p.See("●2/2  déploiement en pause 1/4", french)
	}

	p.shows(func(s *manager.Status) {
		s.State = lifecycle.Unresolved
		s.Failure = &lifecycle.Failure{Operation: "start"}
	})

	p.choose("/vm/web")
	p.Keys("w")
	p.See(": échec du démarrage", "Entrée ouvrir la recette")
}

func TestNewerPlanReplacesTheQuestion(t *testing.T) {
	p := sitWithService(t)
	p.write("instances/main.instances", "instance of VM {\nname: vm;\n}\n")
	p.See("Do this in the lab?")
	p.write(webProgram, "1\n")
	p.See("Do this in the lab?")
	p.Keys("n")
	p.Miss("Do this in the lab?")
}

func TestUndoneChangeClosesTheQuestion(t *testing.T) {
	const file = "instances/main.instances"
	p := sitWithService(t)
	before := p.read(file)
	p.write(file, "instance of VM {\nname: vm;\n}\n")
	p.See("Do this in the lab?")
	p.write(file, before)
	p.Miss("Do this in the lab?")
}
