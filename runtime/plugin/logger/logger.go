// Package logger writes each operation to a log instead of executing it.
package logger

import (
	"context"
	"log/slog"

	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/plugin"
)

// Plugin is the installer "logger" (PL-65). It never fails and ignores the files of the recipe.
type Plugin struct{ log *slog.Logger }

// New creates the plugin. The attributes of log should contain the identity of the agent. If log is nil, only the
// output of the call gets a line.
func New(log *slog.Logger) Plugin {
	if log == nil {
		log = slog.New(slog.DiscardHandler)
	}
	return Plugin{log}
}

// Installer returns "logger".
func (Plugin) Installer() string { return "logger" }

// Preflight always succeeds.
func (Plugin) Preflight(context.Context) error { return nil }

// Initialize logs the operation.
func (p Plugin) Initialize(ctx context.Context, c *plugin.Call) error {
	p.logOperation(ctx, c, lifecycle.Initialize)
	return nil
}

// Run logs the operation and succeeds.
func (p Plugin) Run(ctx context.Context, c *plugin.Call) plugin.Result {
	p.logOperation(ctx, c, c.Op)
	return plugin.Result{}
}

func (p Plugin) logOperation(ctx context.Context, c *plugin.Call, op lifecycle.Operation) {
	p.log.InfoContext(ctx, "recipe", "app", c.Who.App, "agent", c.Who.Scope, "instance",
		c.View.Path, "component", c.View.Component, "operation", op.String())
	c.Print(op.String() + " " + c.View.Path)
}
