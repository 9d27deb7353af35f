package tui_test

import (
	"context"
	"testing"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/tui"
)

// Missing requirements of the host are shown in the language of the user.
func TestHealthInTheTerminal(t *testing.T) {
	var m *tui.Model
	d := drive(t, 80, 24, tui.Config{
		Workspace: sit(t, "hello", 80, 24).ws, Getenv: getenv(), Language: diag.French,
		Health: func(context.Context) []api.Requirement {
			return []api.Requirement{
				{
					Name:    "disk",
					Problem: i18n.Textf("%d MiB free in %s", 5, "/home"),
					Fix:     "set XDG_STATE_HOME to a writable folder",
				},
				{Name: "broker", Found: "the built-in broker can listen; it was not tested from a container"},
			}
		},
	}, &m)

	d.Keys("ctrl+p")
	d.Type(">cet hôte")
	d.Keys("enter")
	d.See("✗ disque", "5 Mio libres dans /home", "définissez XDG_STATE_HOME", "le broker intégré peut écouter")
}
