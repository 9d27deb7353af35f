package container

import (
	"context"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api/planline"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/platform/ingress"
	"github.com/roboconf/workbench/runtime/target"
)

// Unprepared returns the platform for the plans of a server that has no engine yet. It asks no engine.
// server is its address; "" if it has none yet.
func Unprepared(server string) platform.Platform {
	p := Platform()
	p.FindEngine = nil
	p.Open = func(d platform.Deployment) platform.Provider {
		provider := Open(d)
		return unprepared{provider, provider, d, server}
	}

	return p
}

type unprepared struct {
	platform.Provider
	platform.HostUser
	deployment platform.Deployment
	server     string
}

// Handler hides the abilities that plans would ask the engine of this host for.
func (p unprepared) Handler() target.Handler { return struct{ target.Handler }{p.Provider.Handler()} }

// Review says what will be open.
func (p unprepared) Review(_ context.Context, q platform.Review) ([]planline.Line, []i18n.Text) {
	with, _ := ingress.Read(target.ServerSettings(p.deployment.Target)) // the plan has refused invalid ones
	notes := ingress.DevelopmentNotes(q.Template, p.deployment.Origin.Environment)
	return append(notes, with.PortNotes(q.Template, p.server)...), nil
}
