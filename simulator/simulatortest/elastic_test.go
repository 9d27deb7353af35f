package simulatortest_test

import (
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/internal/testing/wait"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/runtime/api/feed"
	"github.com/roboconf/workbench/runtime/api/feed/feedtest"
	"github.com/roboconf/workbench/runtime/deployment/deploymenttest/fixture"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/simulator"
	"github.com/roboconf/workbench/simulator/scenario"
	"github.com/roboconf/workbench/simulator/trace"
)

// A probe lets rules add a machine and remove it, twice. Rules, commands and states come in the same order in the
// simulation and in a deployment. The probe reports changes only, and the load changes when the last reaction is over.
func TestElasticAsSimulated(t *testing.T) { fixture.Run(t, elasticAsSimulated) }

func elasticAsSimulated(t *testing.T) {
	flag := filepath.Join(t.TempDir(), "flag")
	dir := fixture.App(t, "elastic", fixture.Files{
		"graph/Server/scripts/start.sh": "#!/bin/bash\n",
		"graph/main.graph": "VM {\n\tinstaller: target;\n\tchildren: Server, Worker;\n}\n" +
			"Server {\n\tinstaller: script;\n}\nWorker {\n\tinstaller: script;\n}\n",
		"graph/Worker/scripts/start.sh": "#!/bin/bash\n",
		"probes/Server.measures":        "[EVENT file busy every 100ms on change]\n" + flag + "\n",
		"rules.autonomic/grow.drl":      "rule \"grow\"\ntime window is 3600s\nwhen\n\tbusy\nthen\n\tgrow\nend\n",
		"rules.autonomic/shrink.drl": "rule \"shrink\"\ntime window is 3600s\n" +
			"when\n\tbusy-cleared\nthen\n\tshrink\nend\n",
		"commands/grow.commands": "define m = more$(SMART_INDEX)\ncreate VM as $(m)\n" +
			"create Worker as worker under /$(m)\ndeploy and start all /$(m)\n",
		"commands/shrink.commands": "define m = more$(EXISTING_INDEX MAX)\nundeploy all /$(m)\ndelete /$(m)\n",
	})

	w := simulator.New(load.Dir(os.DirFS(dir), load.Options{}, nil).App, simulator.Options{Seed: 1})
	w.Do(manager.DeployAndStart{})
	w.Settle(time.Hour)
	w.Do(manager.SetRule{Do: manager.Accept})

	s := fixture.Scripted(t, dir)
	s.Infra.Probes = true
	s.Up()
	s.Send(manager.SetRule{Do: manager.Accept})

	for _, exists := range []float64{1, 0, 1, 0} {
		want := simulatedReaction(t, w, scenario.Load{Of: "/vm/server", Name: "exists", Value: exists})
		from := s.Events.Sync(t)

		change := os.Remove
		if exists > 0 {
			change = func(name string) error { return os.WriteFile(name, nil, 0o600) }
		}

		if err := change(flag); err != nil {
			t.Fatal(err)
		}

		got := reaction(t, s, from, want[len(want)-1])
		if exists == 0 { // a simulated machine takes its software with it; this host stays, so the recipes run (LC-82)
			ofWorker := func(line string) bool { return strings.HasPrefix(line, "/more1/worker ") }
			if !slices.Contains(got, "/more1/worker STOPPING") || !slices.Contains(got, "/more1/worker UNDEPLOYING") {
				t.Fatalf("the worker is not stopped and undeployed:\n%s", strings.Join(got, "\n"))
			}
			got = slices.DeleteFunc(got, ofWorker)
			want = slices.DeleteFunc(want, ofWorker)
		}

		if !slices.Equal(got, want) {
			t.Fatalf("got\n%s\nsimulated\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
		}
	}

	s.Remove()
}

// simulatedReaction returns the runs of rules and commands and the changes of states that follow a load.
func simulatedReaction(t *testing.T, w *simulator.World, l scenario.Load) (lines []string) {
	t.Helper()

	if err := w.Load(l); err != nil {
		t.Fatal(err)
	}

	from := w.Trace().Len()
	w.Run(w.Now() + time.Minute)
	for e := range w.Trace().Since(from) {
		switch e.Kind {
		case trace.Operation:
			lines = append(lines, e.Text)
		case trace.State:
			lines = append(lines, e.Path+" "+e.To)
		}
	}

	if len(lines) < 5 {
		t.Fatalf("%s: the simulation only has %q", l, lines)
	}

	return lines
}

// reaction returns the same of a deployment, from a revision up to a last line.
func reaction(t *testing.T, s *fixture.Deployment, from wait.Revision, last string) (lines []string) {
	t.Helper()

	s.Events.For(t, from, strconv.Quote(last), func(e feedtest.Event) bool {
		switch {
		case e.What == feed.Ruled, e.What == feed.Executed:
			lines = append(lines, e.Text.String())
		case e.Path == "":
		case e.What == feed.Deleted:
			lines = append(lines, e.Path+" ")
		case e.What == feed.Created, e.What == feed.Changed && e.From != e.To:
			lines = append(lines, e.Path+" "+e.To.String())
		}

		return slices.Contains(lines, last)
	})

	return lines
}
