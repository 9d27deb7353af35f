package tui_test

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/internal/testing/seed"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/simulator/trace"
	"github.com/roboconf/workbench/tui"
)

// The trace of a run can be saved and opened in all panes. A simulation can continue from one of its entries.
func TestRecordStory(t *testing.T) {
	t.Parallel()

	for _, size := range seed.Sample(sizes, 3) {
		t.Run(fmt.Sprintf("%dx%d", size[0], size[1]), func(t *testing.T) {
			p := sit(t, "lamp", size[0], size[1])
			p.Keys("f5")
			p.WaitRest()
			p.choose("/back/mysql")
			p.Keys("t")
			p.WaitRest()

			file := filepath.Join(t.TempDir(), "run.jsonl")
			p.savesTheTrace(file)
			p.Keys("shift+f5")
			p.Miss("SIM")
			p.opensTheTrace(file)
			p.looksAround()
			p.goesOnFromTheTrace()
		})
	}
}

func (p *driver) savesTheTrace(file string) {
	p.Keys("ctrl+k", "h", "s", "ctrl+u")
	p.Type(file)
	p.Keys("enter")
	p.See("events in")

	before, err := os.ReadFile(file)
	if err != nil || len(before) == 0 {
		p.t.Fatalf("nothing is saved: %v", err)
	}

	p.Keys("ctrl+k", "h", "s", "ctrl+u")
	p.Type(file)
	p.Keys("enter")
	p.See("There is such a file already.")
	p.Keys("y")
	p.See("events in")
}

func (p *driver) opensTheTrace(file string) {
	p.Keys("ctrl+k", "h", "o", "ctrl+u")
	p.Type(file + ".old")
	p.Keys("enter")
	p.See("open a trace:")
	p.Keys("ctrl+k", "h", "o", "ctrl+u")
	p.Type(file)
	p.Keys("enter")
	p.See("run.jsonl:", "events", "TRACE", "●6/10", "◇3")
	p.frame("record-1-" + p.String())
}

func (p *driver) looksAround() {
	p.choose("/app1/tomcat/guestbook")
	p.Keys("w")
	p.See("Why is /app1/tomcat/guestbook in this state?", "MySQL", "Start /back/mysql")
	p.Keys("esc")
	p.Keys("ctrl+k", "l", "/", "ctrl+u")
	p.Type("back/mysql state:started")
	p.Keys("enter", "end", "enter", "esc")
	p.See("TRACE", "Esc: end")
	p.frame("record-2-" + p.String())
	p.Keys("esc")
	p.See("this is the end of the trace")
	p.Keys("esc")
	p.See("TRACE")
	p.Keys("ctrl+k", "g")
	p.See("A trace contains no logs.")
	p.choose("/back/mysql")
	p.Keys("ctrl+k", "v", "k")
	p.See("What if? Machine /back is killed")
	p.Keys("n")
}

// goesOnFromTheTrace starts the database again. This continues the recorded run as a simulation.
func (p *driver) goesOnFromTheTrace() {
	p.choose("/back/mysql")
	p.Keys("s")
	p.See("Continue from", "the trace file is not changed")
	p.frame("record-3-" + p.String())
	p.Keys("enter")
	p.WaitRest()
	p.See("SIM", "●10/10")
	if p.state("/back/mysql") != lifecycle.DeployedStarted {
		p.t.Errorf("the database is %v", p.state("/back/mysql"))
	}

	p.Keys("ctrl+k", "h", "h")
	p.See("PAST")
	p.Keys("esc", "shift+f5")
	p.See("the simulation has ended")
}

// A trace that is named on the command line is shown at the start. If its instances do not match the application, a
// message says so.
func TestRecordAtTheBeginning(t *testing.T) {
	for _, tt := range []struct{ path, want string }{
		{"/back", "run.jsonl: 1 event; Enter"},
		{"/elsewhere", "this application does not have what the trace tells of: /elsewhere"},
	} {
		r := tui.Record{Name: "run.jsonl", Trace: &trace.Trace{}}
		r.Trace.Add(trace.Entry{
			Kind: trace.State,
			Path: tt.path,
			From: "DEPLOYING",
			To:   "DEPLOYED_STARTED",
			Text: "its agent is connected",
		})

		ws, err := workspace.Open(filepath.Join("..", "samples", "lamp"))
		if err != nil {
			t.Fatal(err)
		}

		var m *tui.Model
		d := drive(t, 160, 50, tui.Config{Workspace: ws, Getenv: getenv(), Record: &r}, &m)
		d.See("TRACE", tt.path, "its agent is connected", tt.want)
	}
}
