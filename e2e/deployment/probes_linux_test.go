//go:build e2e

package deployment_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/api/feed/feedtest"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
)

// A probe reads a file, a rule waits for its event, and the command of the rule adds a machine. When the file is gone,
// nothing more happens. What the rule added is not in the files, but an update keeps it.
func TestProbeAddsMachine(t *testing.T) {
	t.Parallel()
	flag := filepath.Join(t.TempDir(), "flag")
	dir := play(t, map[string]string{
		"graph/Server/scripts/start.sh":     "#!/bin/bash\n",
		"probes/Server.measures":            "[EVENT file busy every 100ms on change]\n{{ flag }}\n",
		"probes/Server.measures.properties": "flag = " + flag + "\n",
		"rules.autonomic/grow.drl":          "rule \"grow\"\nsleep period is 3600s\nwhen\n\tbusy\nthen\n\tgrow\nend\n",
		"commands/grow.commands":            "create VM as more\ncreate Server as server under /more\ndeploy and start all /more\n",
	})
	s := newStory(t, dir)
	s.options.Recipes = deployment.Run
	s.up(t)
	update := func(see func(deployment.Plan)) {
		t.Helper()
		if err := s.Update(testCtx(t), false, false, func(c deployment.Plan) error { see(c); return nil }, func(string) {}); err != nil {
			t.Fatal(err)
		}
	}
	update(func(deployment.Plan) {})
	s.do(t, manager.SetRule{Do: manager.Accept})
	if err := os.WriteFile(flag, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	_, grown := s.events.For(t, 0, "the start of the new server", func(e feedtest.Event) bool {
		return e.Path == "/more/server" && e.To == lifecycle.DeployedStarted
	})
	edit(t, filepath.Join(dir, "graph", "Server", "scripts", "start.sh"), "#!/bin/bash\n", "#!/bin/bash\n# changed\n")
	update(func(c deployment.Plan) {
		if c.Empty() || c.Diff.Destroys() > 0 || !slices.Equal(c.Diff.Kept, []string{"/more", "/more/server"}) {
			t.Errorf("another up does not keep what the rule added:\n%s", strings.Join(c.Lines(), "\n"))
		}
	})
	history, err := client.List(testCtx(t), s.Current().Manager(), api.GetHistory, api.HistoryQuery{})
	history = slices.DeleteFunc(history, func(r api.Record) bool { return r.Text != "hold rules" && r.Text != "release rules" })
	if err != nil || len(history) != 2 || history[0].Text != "hold rules" {
		t.Errorf("the update does not hold the rules: %v, %v", history, err)
	}
	if err := os.Remove(flag); err != nil {
		t.Fatal(err)
	}
	s.events.For(t, grown, "the probe to end the event", func(e feedtest.Event) bool {
		return e.Machine == "/vm" && strings.HasPrefix(e.Text, "busy-cleared: ")
	})
	if said := s.LastOutput("/vm/server", "probe"); !slices.Contains(said, "file busy: exists is 0, no event") {
		t.Errorf("the log says %q", said)
	}
	app, _ := s.Manager().App(s.Name)
	var paths []string
	for _, st := range app.Statuses {
		paths = append(paths, st.Path)
	}
	if want := []string{"/vm", "/vm/server", "/more", "/more/server"}; !slices.Equal(paths, want) || len(app.Automation.Runs) > 0 {
		t.Errorf("%q, %+v", paths, app.Automation.Runs)
	}
	s.down(t)
}
