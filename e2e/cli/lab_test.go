//go:build e2e

package cli

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"strings"
	"testing"
	"time"

	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/e2e"
	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/testing/clitest"
	"github.com/roboconf/workbench/internal/testing/wait"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/feed/feedtest"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/deployment/brokers/drivers"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	processes "github.com/roboconf/workbench/runtime/platform/process"
	"github.com/roboconf/workbench/server"
	"github.com/roboconf/workbench/simulator/player"
	"github.com/roboconf/workbench/tui"
	"github.com/roboconf/workbench/tui/lab"
	"github.com/roboconf/workbench/tui/live"
	"github.com/roboconf/workbench/tui/tuitest"
	"github.com/roboconf/workbench/workflow"
	"github.com/roboconf/workbench/workflow/workflowtest"
)

// driver controls a terminal whose lab is real.
type driver struct {
	*tuitest.Driver
	*user
	t      *testing.T
	on     deployment.Options // where the machines come from
	run    *lab.Run
	events *feedtest.Log // of the manager of run
}

// sit opens the sample lamp at a terminal whose machines are processes.
func sit(t *testing.T) *driver {
	t.Helper()
	agent := []string{e2e.Program(t, "roboconf-agent"), "--drain=2s"}
	return sitOn(t, deployment.Options{Machines: processes.Kind, Agent: agent, Beat: time.Second})
}

func sitOn(t *testing.T, on deployment.Options) *driver {
	t.Helper()

	dir := lampOnAnyPort(t)
	group := &workspace.Group{}
	ws, err := group.Add(dir)
	if err != nil {
		t.Fatal(err)
	}

	p := &driver{t: t, on: on, user: newUser(t)}
	t.Cleanup(p.leave)

	p.Driver = tuitest.New(t, 120, 40, func(d *tuitest.Driver) tuitest.Terminal {
		return tui.New(tui.Config{
			Workspace: ws, Group: group, Now: d.Now, After: d.After,
			WaitForUpdate: func(live.Lab) tea.Cmd { return nil }, // until hears
			Labs:          []tui.Lab{{Name: "real", Key: "l", Title: "Lab", Open: p.open}},
		})
	})

	return p
}

func (p *driver) open(ctx context.Context, dir string, progress func(i18n.Text)) (live.Lab, error) {
	o := p.on
	o.Root = p.root
	o.Source = dir
	o.Brokers = drivers.All()
	o.Durations = player.Durations
	o.Platforms = clitest.Host(o.Root).Platforms
	g := &server.Gateway{Program: server.Program{Version: "test", Options: o}, Reference: dir}

	in := lab.Deployment{Shell: []string{"roboconf", "shell", "--site", dir}}
	in.Manager = api.ManagerRequest{
		Choices:  api.Choices{Domain: o.Domain, Machines: o.Machines, Recipes: o.Recipes},
		Attached: true, Broker: string(o.Broker), Beat: o.Beat, Grace: o.Grace,
	}

	in.Workflow, in.Disconnect = connectWorkflow(g)

	var err error
	p.run, err = lab.Open(ctx, in, progress)
	if err != nil {
		return nil, err
	}

	f, st, err := o.Host().FindManager(ctx, "", dir)
	p.events = follow(p.t, f, st.Revision)
	return p.run, err
}

// connectWorkflow returns the workflow of a lab without images, and the function that disconnects it.
func connectWorkflow(g *server.Gateway) (*workflow.Workflow, func() error) {
	c, disconnect := g.Connect()
	return &workflow.Workflow{Client: c, Project: &workflowtest.Project{}}, disconnect
}

// leave ends the manager of a test that failed.
func (p *driver) leave() {
	if p.run != nil {
		_ = p.run.Leave()(context.Background(), func(i18n.Text) {}) // it is over already when all went well
		p.run.Wait()
	}
}

// until waits until texts are on the screen. A failure in the lab ends the wait, unless the test expects it.
func (p *driver) until(texts ...string) {
	p.t.Helper()
	if p.run == nil {
		p.t.Fatalf("no lab is open\n%s", p.Screen())
	}
	p.events.Until(p.t, 0, fmt.Sprintf("%q", texts), p.shows(texts...))
}

// shows returns a check that passes the news of the lab to the terminal, then looks for texts on the screen.
func (p *driver) shows(texts ...string) func() error {
	return func() error {
		select {
		case _, open := <-p.run.News():
			p.Send(tui.LabUpdate{Lab: p.run, Over: !open})
		default:
		}

		screen := p.Screen()
		for _, text := range texts {
			if !strings.Contains(screen, text) {
				return fmt.Errorf("%q is not on the screen\n%s", text, screen)
			}
		}

		return nil
	}
}

// causes presses keys on an instance, and waits for the event in which it gets a state.
func (p *driver) causes(path string, state lifecycle.State, keys ...string) {
	p.t.Helper()
	from := p.events.Revision()
	p.Keys(keys...)
	p.events.For(p.t, from, path+" "+state.String(), reaches(path, state))
}

func (p *driver) choose(path string) {
	p.Keys("ctrl+p")
	p.Type("#" + path)
	p.Keys("enter")
}

// readsInspector waits for texts in the inspector, in full screen so that they do not wrap. It then returns to the list
// of services.
func (p *driver) readsInspector(texts ...string) {
	p.t.Helper()
	p.Keys("ctrl+k", "n", "f4")
	p.until(texts...)
	p.Keys("f4", "ctrl+k", "i")
}

// One user, the keyboard, real agents: what is seen is what happens on this host.
func TestRealLabByKeys(t *testing.T) {
	parallel(t, busy)
	p := sit(t)
	p.Keys("f5", "l")
	p.until("LAB pretended live reload  ●10/10")

	p.choose("/back/mysql")
	p.causes("/back/mysql", lifecycle.DeployedStopped, "t")
	p.until("◇3", "MySQL disappeared, from /back/mysql", "■ mysql") // the agents of its importers may report first
	p.causes("/back/mysql", lifecycle.DeployedStarted, "s")
	p.until("●10/10")

	p.choose("/app1")
	p.events.Expect("/app1")
	p.causes("/app1", lifecycle.Problem, "!", "k")
	p.until("its agent missed", "1 fault")
	p.readsInspector("crash /app1 (injected fault)")
	p.causes("/app1", lifecycle.DeployedStarted, "!", "h")
	p.until("●10/10")

	p.Keys("ctrl+p")
	p.Type(">go to the timeline")
	p.Keys("enter")
	p.choose("/app1")
	p.Keys("!", "b", "r")
	p.until("broker restart", "the broker runs again")
	p.choose("/back/mysql")
	p.causes("/back/mysql", lifecycle.DeployedStopped, "t")
	p.until("■ mysql") // its agent hears again
	p.causes("/back/mysql", lifecycle.DeployedStarted, "s")
	p.until("●10/10")

	p.choose("/front/haproxy")
	p.Keys("x")
	if len(p.Executed) != 1 || !strings.HasPrefix(p.Executed[0], "roboconf shell --site /") ||
		!strings.HasSuffix(p.Executed[0], "/lamp /front") {
		t.Errorf("the screen was given to %v", p.Executed)
	}
	p.Keys("o")
	p.until("Logs of haproxy", "operation=update")

	p.Keys("f5")
	p.until("everything is as the text says") // the agents may still be applying the restart of the database
	p.Keys("ctrl+p")
	p.Type("instances/main.instances")
	p.Keys("enter", "ctrl+f")
	p.Type("name: mysql;")
	p.Keys("enter", "esc", "end")
	p.Type(" port: 3307;") // a value counts as a difference, not only instances and types
	p.See("F5 applies the text")
	p.Keys("ctrl+z")
	p.Miss("F5 applies the text")
	p.Keys("shift+f5", "y")
	p.See("the lab is undeployed", "[1 Design]")
	if left, err := os.ReadDir(p.root); err != nil || len(left) > 0 {
		t.Errorf("left: %v, %v", left, err)
	}
}

// Who leaves finds everything again; who takes it down from elsewhere is heard.
func TestLeftAndTakenDownFromElsewhere(t *testing.T) {
	parallel(t, busy)
	p := sit(t)
	p.Keys("f5", "l")
	p.until("●10/10")
	p.Keys("ctrl+q")
	p.See("Leave the lab?", "4 machines will be removed")
	p.Keys("k")
	if !p.Ended {
		t.Fatalf("still there\n%s", p.Screen())
	}
	p.run.Wait()

	p.Keys("f5", "l")
	p.until("●10/10", "everything is as the text says")
	p.Keys("ctrl+k", "l", "home")
	p.See("◐ deploying") // before it was opened
	p.Miss("There are no events yet")
	ctx := clitest.Context(t)
	done := make(chan error, 1)
	go func() {
		_, err := clitest.Host(p.root).Down(ctx, "Lamp", slog.New(slog.DiscardHandler), func(api.Report) {})
		done <- err
	}()
	// The events of the manager end before the screen changes.
	wait.Until(t, "the end of the lab", p.shows("the lab is over: it was taken down from another terminal"))
	if err := <-done; err != nil {
		t.Error(err)
	}
}

// The terminal shows the deployment of a released manager, and sends it an operation that has no words.
func TestLabOfAReleasedManager(t *testing.T) {
	parallel(t, busy)

	u := newUser(t)
	dir := u.released(t).upShop(t)
	pid := u.managerPid(t, dir)
	o := deployment.Options{Root: u.root, Platforms: clitest.Host(u.root).Platforms}
	in := lab.Deployment{Manager: api.ManagerRequest{Keep: true, Known: true}}
	in.Workflow, in.Disconnect = connectWorkflow(&server.Gateway{Program: server.Program{Options: o}, Reference: dir})

	run, err := lab.Open(clitest.Context(t), in, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer run.Wait()
	defer run.Leave()(t.Context(), nil)

	if v := run.View(); len(v.Statuses) != 6 || v.App.Graph.Component("Web") == nil || v.Len == 0 {
		t.Fatalf("the first view lacks states, model or history: %+v", v)
	}

	run.Do(manager.RunCommand{Command: "grow", By: "ada"})

	wait.Until(t, "the new instance, its event, output and facts", func() error {
		v := run.View()
		if _, added := v.Status("/spare"); added && v.Reasons["/spare"] != "" && v.Printed > 0 && len(v.Machines) == 3 {
			return nil
		}
		return fmt.Errorf("last entry %v; %d lines; machines %v", v.Trace.At(v.Len-1), v.Printed, v.Machines)
	})

	if st, err := in.Workflow.Client.Status(t.Context()); err != nil || st.Pid != pid {
		t.Errorf("the manager was process %d, and is %d: %v", pid, st.Pid, err)
	}
}
