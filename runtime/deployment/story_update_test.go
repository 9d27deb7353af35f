package deployment_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/feed/feedtest"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/deployment/deploymenttest/fixture"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/managerd"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/fake"
)

var (
	forward     = updateOptions{}
	back        = updateOptions{Back: true, Restart: true} // as roboconf back
	withRestart = updateOptions{Restart: true}
)

func TestEditedRecipeRunsNext(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		s := shop(t, fixture.Files{startScript: sh("echo first")})
		s.Up()
		s.awaitOutput("/vm/server", "first")
		s.Write(fixture.Files{startScript: sh("echo second")})
		wantedState(t, s.succeed(forward, 2).lines, `update files /vm/server +scripts/start.sh changed`)
		wantNot(t, s.output(""), "second")
		s.Set("/vm/server", lifecycle.DeployedStopped)
		s.Set("/vm/server", lifecycle.DeployedStarted)
		s.awaitOutput("/vm/server", "second")
		s.Remove()
	})
}

// Instances of a component are replaced in turn. If one does not start again, the others stay as they are.
func TestWavesStopAtTheFirstFailure(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		withPort := func(line string) fixture.Files {
			server := "instance of Server { name: server; " + line + " }"
			return fixture.Files{fixture.Instances: "instance of VM { name: vm; count: 2; " + server + " }\n"}
		}

		s := shop(t, fixture.Files{
			startScript: sh(`echo "port $port"`, `[ "$port" != 81 ]`), serverRecipe: "restart = no\n",
		})
		s.Write(withPort(""))
		s.Expect("/vm1")
		s.Up()
		s.wantStarted(4, 4)
		s.Write(withPort("port: 81;"))

		out := s.update(forward)
		wantedState(t, out.lines, `5 +after 4 +undeploy /vm2/server`)
		wantError(t, out.err, "rollout 2 is paused: /vm1/server: start: exit code 1")
		s.wantStarted(3, 4)
		s.succeed(back, 4)
		s.Write(withPort("port: 82;"))
		s.succeed(forward, 4)
		wantedState(t, s.output("/vm2/server"), "port 82")
		s.Remove()
	})
}

// A version that does not start is left again. The files of the user stay.
func TestBackFromAVersionThatDoesNotStart(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		s := shop(t, fixture.Files{startScript: sh("echo the first"), fixture.Graph: `
			VM { installer: target; children: Server, Client, Lock; }
			Server { installer: script; exports: ip; }
			Client { installer: script; imports: Lock.ip; }
			Lock { installer: script; exports: ip; }`})

		s.Open()
		first := s.succeed(forward, 2).plan.Diff.Digest()
		wantError(t, s.update(back).err, "there is no earlier successful release to roll back to")

		s.Write(fixture.Files{
			startScript:       sh("echo the second"),
			fixture.Instances: oneServer + "instance of VM { name: vm2; instance of Client { name: client; } }\n",
		})

		wantIs(t, s.update(forward).err, api.ErrStuck)
		s.wantStarted(3, 4)
		if v := s.plan(back).Summary().Version; v == nil || v.Plan != first {
			t.Errorf("it returns to the version %+v, want that of the plan %s", v, first)
		}

		wantedState(t, s.succeed(back, 2).lines, "remove instance /vm2")
		wantNot(t, s.output("/vm/server"), "the second")
		wantError(t, s.update(back).err, "there is no earlier successful release")
		wantedState(t, s.planLines(), "vm2")
		wantedState(t, s.log(api.LogQuery{Actions: true}),
			`\A.* plan `+first+`$`, `\| return to the last good version: apply 4 steps, plan [0-9a-f]+$`)
	})
}

func TestBackChangesBetweenTwoGoodVersions(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		s := shop(t, fixture.Files{startScript: sh("echo the first")})
		s.Up()
		s.Write(fixture.Files{startScript: sh("echo the second"), fixture.Instances: twoServers})
		s.succeed(withRestart, 4)
		s.succeed(back, 2)
		s.succeed(back, 4)

		// Files with mistakes are no obstacle, and neither is another manager.
		s.Write(fixture.Files{fixture.Graph: "VM {\n"})
		s.Close()
		s.Options.Known = true
		s.Open()
		s.succeed(back, 2)
		s.Remove()
	})
}

// Recipes that never ran are not good, although everything is started.
func TestBackSkipsRecipesThatNeverRan(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		s := shop(t, fixture.Files{startScript: sh("echo the first")})
		s.Up()
		s.Write(fixture.Files{startScript: sh("exit 1")})
		s.succeed(forward, 2)
		s.Write(fixture.Files{startScript: sh("echo the third")})
		s.succeed(withRestart, 2)
		s.succeed(back, 2)
		wantedState(t, s.output(""), `(?s)the first.*the third.*the first`)
		s.succeed(back, 2)
	})
}

// A recipe that ran after its update makes its version a good one.
func TestBackToRecipesThatRanLater(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		s := shop(t, fixture.Files{startScript: sh("echo the first")})
		s.Up()
		s.Write(fixture.Files{startScript: sh("echo the second")})
		s.succeed(forward, 2)
		s.Set("/vm/server", lifecycle.DeployedStopped)
		s.Set("/vm/server", lifecycle.DeployedStarted)
		s.Write(fixture.Files{startScript: sh("echo the third")})
		s.succeed(withRestart, 2)
		s.succeed(back, 2)
		wantedState(t, s.output(""), `the third\n.*the second\n\z`)
	})
}

// clients starts a server with two clients that import its port.
func clients(t *testing.T) story {
	s := shop(t, fixture.Files{
		fixture.Graph: `
			VM { installer: target; children: Server, Client; }
			Server { installer: script; exports: ip, port = 8000; }
			Client { installer: script; imports: Server.port; }`,
		fixture.Instances: `
			instance of VM { name: back; instance of Server { name: server; } }
			instance of VM { name: front; count: 2; instance of Client { name: client; } }`,
		serverRecipe:                       "restart = no\n",
		deployScript:                       sh(`echo "deploy on $port"`),
		undeployScript:                     sh(`echo "undeploy on $port"`),
		startScript:                        sh(`test "$port" != 13 || exit 3`, `echo "start on $port"`),
		stopScript:                         sh(`echo "stop on $port"`),
		"graph/Client/scripts/start.sh":    sh(`echo "uses $Server_0_port"`),
		"graph/Client/scripts/stop.sh":     sh("echo client stops"),
		"graph/Client/scripts/undeploy.sh": sh("echo client leaves"),
	})

	s.Up()
	return s
}

func TestNewValueRestartsItsOwnerInPlace(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		s := clients(t)
		s.Edit(fixture.Graph, "8000", "8001")

		out := s.succeed(forward, 6)
		wantedState(t, out.lines, `restart /back/server with new values +the value of Server.port changed`,
			`! graph/Server/scripts/deploy.sh reads Server.port, but a restart runs only stop and start`)
		wantNot(t, out.lines, "undeploy")
		if out.plan.Diff.Destroys() == 0 || !s.plan(forward).Empty() {
			t.Errorf("%d steps stop something; then the plan is:\n%s", out.plan.Diff.Destroys(), s.planLines())
		}

		wantedState(t, s.output("/back/server"), `(?s)stop on 8000.*start on 8001`)
		wantNot(t, s.output("/back/server"), `undeploy on|deploy on 8001`)
		s.awaitOutput("/front1/client", "uses 8001")
	})
}

func TestRestartsForRecipesAreSteps(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		s := clients(t)
		s.Edit(startScript, "start on", "second start on")
		without := s.plan(forward).Diff.Digest()

		out := s.succeed(withRestart, 6)
		wantedState(t, out.lines, `restart /back/server with new recipes +scripts/start.sh changed`)
		if out.plan.Diff.Destroys() == 0 || out.plan.Diff.Digest() == without {
			t.Errorf("%d steps stop something, and the digest is %s", out.plan.Diff.Destroys(), without)
		}

		wantedState(t, s.output("/back/server"), "second start on 8000")
	})
}

func TestFailedRestartSkipsTheOthers(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		s := shop(t, fixture.Files{startScript: sh("echo fine"), fixture.Instances: twoServers})
		s.Up()
		s.Write(fixture.Files{startScript: sh("echo no licence here", "exit 3")})
		wantError(t, s.update(withRestart).err,
			"rollout 2 is paused: /vm/server: start: exit code 3, tried 5 times; not upgraded: /vm2/server")
		s.wantStarted(3, 4)
		wantedState(t, strings.Join(s.LastOutput("/vm/server", "start"), "\n"), `\Ano licence here\z`)
	})
}

func TestInstancesAreUndeployedBeforeTheirMachine(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		s := clients(t)
		s.Send(manager.UndeployAll{Path: "/front1"})
		s.awaitOutput("/front1/client", "client leaves")
		s.Reach(lifecycle.NotDeployed, "/front1")
		s.Edit(fixture.Instances, "count: 2", "count: 1")
		s.succeed(forward, 4)
		wantedState(t, s.output(""),
			`(?s)/front2/client stop \| client stops.*/front2/client undeploy \| client leaves`)
	})
}

// After a failed stop, the importers keep the former value, and the restart is still to do.
func TestFailedStopKeepsTheFormerValue(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		s := clients(t)
		s.Write(fixture.Files{stopScript: sh("exit 2")})
		s.Edit(fixture.Graph, "8000", "8009")
		wantError(t, s.update(forward).err, "rollout 2 is paused: /back/server: stop: exit code 2")
		wantedState(t, s.planLines(), `restart /back/server with new values +it still runs with previous values`)
		wantNot(t, s.output(""), "8009")
	})
}

// A failed undeploy recipe ends an update. The removal runs it again, and names it.
func TestFailedUndeployEndsAnUpdate(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		s := clients(t)
		s.Write(fixture.Files{undeployScript: sh("exit 4")})
		s.succeed(forward, 6)
		s.Edit(fixture.Instances, "name: server;", "name: other;")
		wantError(t, s.update(forward).err, "rollout 3 is paused: /back/server: undeploy: exit code 4")
		wantedState(t, s.planLines(), "remove instance /back/server")
		wantedState(t, strings.Join(s.Remove(), "\n"), `^server did not shut down cleanly: undeploy: exit code 4$`)
	})
}

func TestBackFromAValueThatDoesNotStart(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		s := clients(t)
		s.Edit(fixture.Graph, "8000", "13")
		wantError(t, s.update(forward).err, "rollout 2 is paused: /back/server: start: exit code 3")
		s.succeed(back, 6)
	})
}

// The way back leads to the last files with which everything was started, although something has stopped since.
func TestBackAfterAnInstanceStopped(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		s := clients(t)
		s.Edit(fixture.Graph, "8000", "8001")
		s.succeed(forward, 6)
		s.Set("/back/server", lifecycle.DeployedStopped)
		s.Edit(fixture.Graph, "8001", "13")
		wantIs(t, s.update(forward).err, api.ErrStuck)
		s.succeed(back, 6)
		wantedState(t, s.output("/back/server"), `stop on 8001\n.*deploy on 8001\n.*start on 8001\n\z`)
	})
}

func TestRestartContinuesWithTheNextManager(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		s := clients(t)
		release := s.Infra.Hold(lifecycle.Stop, "/back/server")
		s.Edit(fixture.Graph, "8000", "8002")

		var updating sync.WaitGroup
		updating.Go(func() { s.update(forward) })
		s.Reach(lifecycle.Stopping, "/back/server")
		s.Close()
		updating.Wait()
		release()
		s.Open()
		s.awaitOutput("/back/server", "start on 8002")
		s.Events.Call(t, "everything to start", s.Started)
		if !s.plan(forward).Empty() {
			t.Errorf("this is still to do:\n%s", s.planLines())
		}
	})
}

// An importer that could not apply a change is no success, and the next plan restarts it.
func TestFailedUpdateIsRestarted(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		s := shop(t, fixture.Files{
			fixture.Graph: `
				VM { installer: target; children: Db, Web; }
				Db { installer: script; exports: port = 1; }
				Web { installer: script; imports: Db.port (optional); }`,
			fixture.Instances: `
				instance of VM { name: vm; instance of Db { name: db; } instance of Web { name: web; } }`,
			"graph/Web/scripts/update.sh": sh("exit 1"),
		})

		s.Expect("/vm/web")
		s.Open()
		wantIs(t, s.update(forward).err, api.ErrStuck) // the export arrives after its start
		s.succeed(forward, 3)
		s.Set("/vm/db", lifecycle.DeployedStopped)
		s.Events.Await(t, "a failed update", func(managerd.App) bool { return s.status("/vm/web").UpdateFailed() })
		s.Set("/vm/db", lifecycle.DeployedStarted)
		wantIs(t, s.Started(t.Context()), api.ErrStuck)
		s.wantStarted(3, 3)
		wantedState(t, s.succeed(forward, 3).lines, `restart /vm/web with its present imports +its update failed`)
	})
}

// balancedShop returns a story with a server, and a balancer that has an update recipe.
func balancedShop(t *testing.T, update string) story {
	return shop(t, fixture.Files{
		fixture.Graph: `
			VM { installer: target; children: Web, Balancer; }
			Web { installer: script; exports: port = 1; }
			Balancer { installer: script; imports: Web.port (optional); }`,
		fixture.Instances: `
			instance of VM { name: back; instance of Web { name: web; } }
			instance of VM { name: front; instance of Balancer { name: balancer; } }`,
		"graph/Balancer/scripts/update.sh": sh(update),
	})
}

// R33: the first deployment has not succeeded while a balancer still takes its servers.
func TestStartedWaitsForUpdates(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		s := balancedShop(t, "echo takes it")
		s.Up()
		s.Set("/back/web", lifecycle.DeployedStopped)

		release := s.Infra.Hold(lifecycle.Update, "/front/balancer")
		s.Set("/back/web", lifecycle.DeployedStarted)
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
		defer cancel()

		wantIs(t, s.Started(ctx), context.DeadlineExceeded)
		release()
		s.Must(s.Started(t.Context()))
	})
}

// R33: an update that fails after the last start fails the release, however long it takes.
func TestFailedUpdateFailsItsRelease(t *testing.T) {
	for _, c := range []struct {
		after   time.Duration
		awaited bool
	}{{time.Second, false}, {2 * time.Minute, false}, {2 * time.Minute, true}} {
		test := func(t *testing.T) {
			s := balancedShop(t, "exit 1")
			s.Expect("/front/balancer")
			s.Open()

			start := s.Infra.Hold(lifecycle.Start, "/back/web")
			update := s.Infra.Hold(lifecycle.Update, "/front/balancer")
			s.Must(s.Update(t.Context(), forward, func(deployment.Plan) error { return nil }, func(api.ApplyPart) {}))
			s.Reach(lifecycle.DeployedStarted, "/front/balancer")
			start()
			time.Sleep(c.after)
			synctest.Wait()
			update()
			wantIs(t, s.Started(t.Context()), api.ErrStuck)

			_, err := s.Releases().Rollback(t.Context(), 1, c.awaited)
			s.Must(err)
			synctest.Wait()
			s.wantReleases("1 failed")
		}

		t.Run(fmt.Sprint(c.after, c.awaited), func(t *testing.T) { fixture.Run(t, test) })
	}
}

// An environment has its own values, which are checked, and which the way back restores.
func TestValuesOfAnEnvironment(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		const file = ".roboconf/environments/prod.properties"
		s := shop(t, fixture.Files{startScript: sh(`echo "started on $port"`)})
		s.inEnvironment()
		s.Up()
		s.Write(fixture.Files{file: "target = here\nexport./vm/server.Server.prot = 3307\n"})
		wantError(t, s.update(forward).err, "sets /vm/server.Server.prot, which no instance exports")
		s.Edit(file, "prot", "port")
		wantedState(t, s.succeed(forward, 2).lines, "the value of Server.port is set")
		wantedState(t, s.output(""), "started on 3307")
		wantedState(t, s.succeed(back, 2).lines, "the value of Server.port is no longer set")
		wantedState(t, s.output(""), `started on 80\n\z`)
	})
}

// A probe reads a file, a rule waits for its event, and the command of the rule adds a machine. When the file is gone,
// nothing more happens. What the rule added is not in the files, but an update keeps it.
func TestProbeAddsMachine(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		flag := filepath.Join(t.TempDir(), "flag")
		s := shop(t, fixture.Files{
			startScript:                         sh(),
			"probes/Server.measures":            "[EVENT file busy every 100ms on change]\n{{ flag }}\n",
			"probes/Server.measures.properties": "flag = " + flag + "\n",
			"rules.autonomic/grow.drl": "rule \"grow\"\nsleep period is 3600s\n" +
				"when\n\tbusy\nthen\n\tgrow\nend\n",
			"commands/grow.commands": "create VM as more\ncreate Server as server under /more\n" +
				"deploy and start all /more\n",
		})

		s.Infra.Probes = true
		s.Up()
		s.Send(manager.SetRule{Do: manager.Accept})
		s.Must(os.WriteFile(flag, nil, 0o600))

		_, grown := s.Events.For(t, 0, "the start of the new server", func(e feedtest.Event) bool {
			return e.Path == "/more/server" && e.To == lifecycle.DeployedStarted
		})
		s.Write(fixture.Files{startScript: sh("# changed")})

		out := s.succeed(forward, 4)
		if d := out.plan.Diff; d.Empty() || d.Destroys() > 0 ||
			!slices.Equal(d.Kept, []string{"/more", "/more/server"}) {
			t.Errorf("an update does not keep what the rule added:\n%s", out.lines)
		}

		s.Must(os.Remove(flag))
		s.Events.For(t, grown, "the probe to end the event", func(e feedtest.Event) bool {
			return e.Machine == "/vm" && strings.HasPrefix(e.Text.String(), "busy-cleared: ")
		})
		wantedState(t, s.output("/vm/server"), `probe \| file busy: exists is 0, no event$`)

		app, _ := s.Manager().App(s.Name)
		var paths []string
		for _, st := range app.Statuses {
			paths = append(paths, st.Path)
		}

		if !slices.Equal(paths, []string{"/vm", "/vm/server", "/more", "/more/server"}) ||
			len(app.Automation.Runs) > 0 {
			t.Errorf("%q, %+v", paths, app.Automation.Runs)
		}
	})
}

// A silent machine may be connecting again, so a command waits for it, but not for ever.
func TestWaitForASilentMachineEnds(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		s := shop(t, nil)
		s.Up()
		s.Expect("/vm")
		s.Must(s.Inject("partition /vm"))
		s.Reach(lifecycle.Problem, "/vm")

		began := time.Now()
		wantIs(t, s.Started(t.Context()), api.ErrStuck)
		if waited := time.Since(began); waited < 40*time.Second || waited > 45*time.Second {
			t.Errorf("it waited for %v of virtual time", waited)
		}
	})
}

// A start that fails because a host is unreachable does not shorten that wait, also not for the next manager.
func TestWaitForAMachineWhoseStartIsRetried(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		s := shop(t, nil)
		s.inEnvironment()
		s.Up()
		s.Expect("/vm")
		s.Infra.Fail(fake.Failure{Op: "advance", Class: target.Unavailable, Retry: true})

		plug := s.Infra.Unplug("/vm")
		s.Infra.Kill(s.Infra.Machines()[0].Key, target.Stopped, "")

		s.Events.Await(t, "a failed start", func(app managerd.App) bool {
			st, _ := app.Status("/vm")
			return st.Failure != nil && st.Failure.Operation == lifecycle.StartMachine
		})

		s.Close()
		s.Open()

		began := time.Now()
		wantIs(t, s.Started(t.Context()), api.ErrStuck)
		if waited := time.Since(began); waited < 40*time.Second || waited > 45*time.Second {
			t.Errorf("it waited for %v of virtual time", waited)
		}

		time.AfterFunc(4*time.Second, plug) // its agent then needs up to 36 s, see manager.Returning
		s.Must(s.update(forward).err)
		s.wantStarted(2, 2)
	})
}
