package tui_test

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/testing/golden"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/runtime/environment/setup"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/simulator"
	"github.com/roboconf/workbench/tui"
	"github.com/roboconf/workbench/tui/live"
	"github.com/roboconf/workbench/tui/session"
)

// labour is a driver with a lab.
type labour struct {
	driftEvery time.Duration // of environments
	file       string        // of environments
	slow       bool          // as tui.Bench
	*driver
	lab   *tui.Bench
	opens error
	uses  string // a use of this host, when the lab is opened
	first string // the steps of a new lab, as tui.Bench
	// foresees lists the possible destinations.
	foresees func(ctx context.Context, dir string) (live.Preflight, error)
	kept     map[string]string
	visits   []string
	language diag.Language
	setup    func(dir string) setup.Application
	moves    tui.Moves
	session  []byte           // the stored one
	opened   func(*tui.Bench) // prepares each lab; it may be nil
	// deployed is where the application is deployed when the workbench starts.
	deployed func(p *labour) []tui.Deployment
}

func sitInLab(t testing.TB, w, h int) *labour {
	t.Helper()
	dir := filepath.Join(t.TempDir(), "lamp")
	copySample(t, "lamp", dir)
	return sitInLabAt(t, dir, w, h)
}

// sitInLabAt starts the program with a folder and a lab.
func sitInLabAt(t testing.TB, dir string, w, h int, options ...func(*labour)) *labour {
	t.Helper()

	group := &workspace.Group{}
	ws, err := group.Add(dir)
	if err != nil {
		t.Fatal(err)
	}

	p := &labour{driver: &driver{t: t, dir: dir, ws: ws}, kept: map[string]string{}}
	p.foresees = func(context.Context, string) (live.Preflight, error) { return live.Preflight{}, nil }
	p.deployed = func(*labour) []tui.Deployment { return nil }

	for _, option := range options {
		option(p)
	}

	p.Driver = drive(t, w, h, tui.Config{
		Workspace: ws, Group: group, Seed: 1, Getenv: getenv(), Language: p.language,
		WaitForUpdate: func(live.Lab) tea.Cmd { return nil }, // hear sends the notices
		SavePreference: func(name, value string) error {
			p.kept[name] = value
			return nil
		},
		Preflight: func(ctx context.Context, dir string) (live.Preflight, error) { return p.foresees(ctx, dir) },
		Browse: func(url string) error {
			p.visits = append(p.visits, url)
			return nil
		},
		Deployments: func(context.Context, string) []tui.Deployment { return p.deployed(p) },
		Labs:        []tui.Lab{p.bench()},
		Environment: p.environment,
		LoadSession: func(string) []byte { return p.session },
		SaveSession: func(_ string, data []byte) error {
			p.session = data
			return nil
		},
		Setup: p.setup,
		Moves: p.moves,
	}, &p.m)

	return p
}

// bench is the lab of this host.
func (p *labour) bench() tui.Lab {
	flags := []string{"--machines", "containers"}
	return tui.Lab{Name: "bench", Key: "l", Title: "Lab: machines of a test", Flags: flags, Open: p.open}
}

func (p *labour) environment(name string) tui.Lab {
	open := func(ctx context.Context, dir string, progress func(i18n.Text)) (live.Lab, error) {
		lab, err := p.open(ctx, dir, progress)
		if err == nil {
			p.lab.Environment = name
		}
		return lab, err
	}

	return tui.Lab{
		Name:        name,
		Title:       i18n.Raw(name),
		Environment: name,
		File:        p.file,
		DriftEvery:  p.driftEvery,
		Open:        open,
	}
}

func (p *labour) open(_ context.Context, _ string, progress func(i18n.Text)) (live.Lab, error) {
	if p.opens != nil {
		return nil, p.opens
	}

	progress("making room")
	app := p.ws.Snapshot().Result.App
	world := simulator.New(app, simulator.Options{Seed: 1})
	p.worlds = append(p.worlds, world)

	p.lab = &tui.Bench{Session: session.New(world, app, 0), Uses: p.uses, First: p.first, Slow: p.slow}
	if p.opened != nil {
		p.opened(p.lab)
	}

	return p.lab, nil
}

// hear reports a new view of the lab.
func (p *labour) hear() { p.Send(tui.LabUpdate{Lab: p.lab}) }

// A user opens, uses and ends a lab with the keyboard alone.
func TestLabStory(t *testing.T) {
	p := sitInLab(t, 120, 40)
	p.opensTheLab()
	p.readsWhatWasPrinted()
	p.stopsAndStartsInTheLab()
	p.breaksAndHealsAMachine()
	p.restartsTheBroker()
	p.changesTheTextOfTheLab()
	p.savesIntoTheLab()
	p.asksWhatIf()
	p.bindsToAnother()
	p.asksForAnyOperation()
	p.looksInside()
	p.takesItDown()
}

func (p *labour) opensTheLab() {
	p.Keys("f5")
	p.See("Run Lamp", "Simulate it", "Lab: machines of a test")
	p.frame("lab-1-choose")
	p.Keys("l")
	p.See("LAB", "●10/10", "applied")
	if p.kept["run"] != "bench" {
		p.t.Errorf("remembered: %v", p.kept)
	}

	p.WaitRest() // wait for the animation of the messages
	p.frame("lab-3-started")
}

func (p *labour) readsWhatWasPrinted() {
	p.choose("/back/mysql")
	p.Keys("o")
	p.See("Logs of mysql", "ready for connections")
	p.Miss("cannot reload")
	p.Keys("esc")
	p.See("cannot reload")
	p.Keys("/")
	p.Type("rel(oad|ax)")
	p.Keys("enter")
	p.Miss("ready for connections")
	p.frame("lab-4-logs")
	p.Keys("enter")
	p.See("/front/haproxy update")
	p.Keys("esc", "esc")
}

func (p *labour) stopsAndStartsInTheLab() {
	p.choose("/back/mysql")
	p.Keys("t")
	p.hear()
	p.See("◇3", "unresolved")
	p.choose("/app1/tomcat/guestbook")
	p.See("/app1/tomcat/guestbook  GuestBook", "missing: it cannot start")
	p.frame("lab-5-stopped")
	p.choose("/back/mysql")
	p.Keys("s")
	p.hear()
	p.See("●10/10")
}

func (p *labour) breaksAndHealsAMachine() {
	p.choose("/back")
	p.Keys("!")
	p.See("Faults of /back", "Crash it", "End all its faults", "Broker: restart")
	p.Keys("k")
	p.hear()
	if p.state("/back") != lifecycle.Problem {
		p.t.Fatalf("the machine is %v\n%s", p.state("/back"), p.Screen())
	}

	p.frame("lab-6-killed")
	p.Keys("!", "h")
	p.hear()
	p.See("●10/10")
}

// The broker is not part of a machine. Its faults can be selected from each machine and by name.
func (p *labour) restartsTheBroker() {
	p.command(">", "go to the timeline")
	p.choose("/back")
	p.Keys("!", "b")
	p.See("Faults of the broker", "Stop it for 30 seconds")
	p.frame("lab-7-broker")
	p.Keys("r")
	p.hear()
	p.See("broker restart", "the broker runs again", "●10/10")
	p.command(">", "the broker")
	p.Keys("t")
	p.hear()
	p.See("broker stop", "●10/10")
	p.command(">", "the broker")
	p.Keys("s")
	p.hear()
	p.See("●10/10")
}

// Unsaved changes are saved before they are applied to the lab, because machines get the saved files. F5 applies only
// the differences.
func (p *labour) changesTheTextOfTheLab() {
	p.choose("/app2")
	p.Keys("a", "enter")
	p.See("Do this in the lab?", "add instance /app3")
	if text := p.read(instances); !strings.Contains(text, "app3") && !strings.Contains(text, "count: 3") {
		p.t.Errorf("the lab was asked before the text was saved:\n%s", text)
	}

	p.Keys("enter")
	p.See("●13/13")
	p.Keys("f5")
	p.See("everything is as the text says")
	p.choose("/app3")
	p.Keys("delete")
	p.See("undeploy /app3")
	p.Keys("enter") // the default is no, because a running instance would be lost
	p.See("●13/13")
	p.Keys("f5", "y")
	p.hear()
	p.See("●10/10")
}

// Saving a file applies the change. Changes that remove something still need a confirmation.
func (p *labour) savesIntoTheLab() {
	p.write(instances, strings.Replace(p.read(instances), "count: 2", "count: 3", 1))
	p.hear()
	p.See("●13/13")
	p.write(instances, strings.Replace(p.read(instances), "count: 3", "count: 2", 1))
	p.See("undeploy /app3")
	p.Keys("y")
	p.hear()
	p.See("●10/10")
}

// "What if?" questions about a lab are answered by a simulation with the same states. The machines are not affected.
func (p *labour) asksWhatIf() {
	entries := p.entries().Len()
	p.choose("/back/mysql")
	p.Keys("ctrl+k", "v", "t")
	p.See("What if? /back/mysql is stopped", "Started now: 10 of 10. Afterwards: 6 of 10",
		"/app2/tomcat/guestbook", "MySQL disappeared")
	p.frame("lab-whatif")
	p.Keys("n")
	if p.entries().Len() != entries {
		p.t.Errorf("the lab was touched\n%s", p.Screen())
	}

	p.Keys("ctrl+k", "h", "h")
	p.See("PAST")
	p.choose("/back/mysql")
	p.Keys("t")
	p.See("what is past cannot be changed")
	p.Keys("esc")
	p.Miss("PAST")
}

func (p *labour) bindsToAnother() {
	p.command(">", "bind to other")
	p.See("Get variables of other applications", "Lamp from two", "No Lamp from one any more")
	p.frame("lab-bind")
	p.Keys("enter")
	p.hear()
	p.See("bind Lamp to one, two")
}

func (p *labour) asksForAnyOperation() {
	p.command(">", "any operation")
	p.See("Ask the manager")
	p.Type("jump")
	p.Keys("enter")
	p.See("\"jump\" is unknown")
	p.command(">", "any operation")
	p.Type("resync")
	p.Keys("enter")
	p.hear()
	p.See("resync")
}

func (p *labour) looksInside() {
	p.choose("/front/haproxy")
	p.Keys("b")
	if len(p.visits) != 1 || !strings.HasPrefix(p.visits[0], "http://") || !strings.HasSuffix(p.visits[0], ":80") {
		p.t.Errorf("opened %v", p.visits)
	}

	p.Keys("ctrl+k", "W")
	if p.visits[len(p.visits)-1] != "/#link=CODE&app=&path=/front/haproxy&view=instances" {
		p.t.Errorf("opened %v", p.visits)
	}

	p.Keys("x")
	if len(p.Executed) != 1 || p.Executed[0] != "sh -c /front/haproxy" {
		p.t.Errorf("gave the screen to %v", p.Executed)
	}
}

func (p *labour) takesItDown() {
	p.Keys("ctrl+q")
	p.See("Leave the lab?", "; F5 opens them again", "4 machines will be removed, with 6 instances")
	p.Keys("enter")
	if p.Ended || p.lab.Left != "" {
		p.t.Fatal("the default takes something away")
	}

	p.Keys("shift+f5")
	p.See("Undeploy everything in the lab?", "/app1")
	p.Keys("enter")
	p.See("●10/10")
	p.Keys("shift+f5", "y")
	p.See("the lab is undeployed", "[1 Design]")
	if p.lab.Left != "taken down" {
		p.t.Errorf("the lab was %q", p.lab.Left)
	}

	p.Keys("f5", "f5") // the last chosen lab is the default
	p.See("LAB", "●10/10")
}

// A plan that uses the host of the user always needs a confirmation with the default no, even if changes are applied
// on save. Long commands are shown completely.
func TestLabThatNeedsTrust(t *testing.T) {
	const question = "It uses this host: see the lines marked !"
	p := sitInLab(t, 80, 24)
	p.uses = "! run on this host: " + strings.Repeat("true; ", 20) +
		"last-word  docker.option.env.X, graph/VM/target.properties"
	p.Keys("f5", "l")
	p.See(question, "last-word", "+ create everything")
	p.Keys("enter")
	if p.lab.Uses == "" {
		t.Fatal("the default allows it")
	}

	p.Keys("f5")
	p.See(question)
	p.Keys("y")
	p.See("●10/10")

	// saved changes are applied at once, except for this one
	p.lab.Uses = "! read your secret s  docker.option.env.X, /app3"
	p.choose("/app2")
	p.Keys("a", "enter")
	p.See(question, "add instance /app3")
}

func TestLabThatCannot(t *testing.T) {
	p := sitInLab(t, 80, 24)
	p.opens = errors.New("open the lab: the disk is full")
	p.Keys("f5", "l")
	p.See("the disk is full", "[1 Design]")
	p.opens = nil
	p.Keys("esc", "f5", "l")
	p.lab.Refuses = errors.New("no more machines")
	p.Keys("f5")
	p.See("no more machines")
	p.Keys("esc", "shift+f5", "y")
	p.See("Not done: undeploying the lab", "no more machines", "LAB")
	p.Keys("esc")
	p.Send(tui.LabUpdate{Lab: p.lab, Over: true}) // another process undeployed it
	p.See("the lab is over", "[1 Design]")
}

// labScenes play from a new lab to a screen that is kept as a golden file.
var labScenes = []struct {
	name string
	play func(p *labour)
}{
	{"choose", func(*labour) {}},
	{"plan", func(p *labour) {
		p.Keys("l")
		p.choose("/app2")
		p.Keys("a", "enter")
	}},
	{"waiting", func(p *labour) {
		p.Keys("l")
		p.choose("/back/mysql")
		p.Keys("t")
		p.hear()
		p.choose("/app1/tomcat/guestbook")
		p.WaitRest()
	}},
	{"logs", func(p *labour) { p.Keys("l", "ctrl+k", "g") }},
	{"inspector", func(p *labour) {
		p.Keys("l")
		p.choose("/front/haproxy")
		p.Keys("ctrl+k", "n")
	}},
	{"down", func(p *labour) { p.Keys("l", "shift+f5") }},
}

func TestLabScreens(t *testing.T) {
	for _, size := range sizes {
		for _, s := range labScenes {
			name := fmt.Sprintf("lab-%s-%dx%d", s.name, size[0], size[1])
			t.Run(name, func(t *testing.T) {
				p := sitInLab(t, size[0], size[1])
				p.Keys("f5")
				s.play(p)
				golden.Equal(t, "screens/"+name+".txt", []byte(p.Screen()))
				p.frame(name)
			})
		}
	}
}
