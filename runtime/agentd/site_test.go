package agentd_test

import (
	"fmt"
	"log/slog"
	"path/filepath"
	"testing"
	"time"

	"github.com/roboconf/workbench/runtime/agentd"
	"github.com/roboconf/workbench/runtime/agentd/agentdtest"
	"github.com/roboconf/workbench/runtime/bus/bustest/local"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
	"github.com/roboconf/workbench/runtime/plugin"
	"github.com/roboconf/workbench/runtime/plugin/script"
)

// site returns a broker with a manager, and the settings of an agent that uses it.
func site(t *testing.T) (*agentdtest.Manager, agentd.Config) {
	broker := local.New()
	b := agentdtest.NewManager(t, broker.Opener(local.Config{}))
	return b, agentd.Config{
		App:       "app",
		Scope:     "/vm",
		Address:   "10.0.0.7",
		Dir:       filepath.Join(t.TempDir(), "agent"),
		Version:   "test",
		NoSync:    true,
		Bus:       broker.Opener(local.Config{}),
		Plugins:   plugin.NewRegistry(script.New()),
		Heartbeat: time.Hour,
		Log:       slog.New(slog.NewTextHandler(t.Output(), nil)),
		Environ:   []string{"PATH=/usr/bin:/bin"},
	}
}

// started runs an agent and sends it its model.
func started(t *testing.T, b *agentdtest.Manager, c agentd.Config) *agentdtest.Agent {
	t.Helper()

	r := agentdtest.Run(t, c)
	agentdtest.Message(b, "the first heartbeat", func(_ *message.Envelope, h *message.AgentHeartbeat) bool {
		return h.ModelRequired
	})
	b.Send(c.Scope, agentdtest.Model(c.Scope))
	b.State(c.Scope, lifecycle.DeployedStarted)

	return r
}

func sh(line string, args ...any) string { return "#!/bin/sh\n" + fmt.Sprintf(line, args...) + "\n" }
