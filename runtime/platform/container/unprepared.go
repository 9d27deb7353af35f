package container

import (
	"context"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api/planline"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/platform/ingress"
	"github.com/roboconf/workbench/runtime/target"
)

// Unprepared returns the platform that plans for a server that has no engine yet. It never contacts an engine. server
// is the address of the server, or empty if it has none yet.
func Unprepared(server string) platform.Platform {
	p := Platform()
	p.FindEngine = nil
	p.Open = func(d platform.Deployment) platform.Provider {
		provider := Open(d)
		return unpreparedProvider{provider, provider, d, server}
	}

	return p
}

// unpreparedProvider exposes only the parts of Provider that work without an engine.
type unpreparedProvider struct {
	platform.Provider
	platform.HostUser
	deployment platform.Deployment
	server     string
}

// Handler returns the handler without its optional interfaces, through which a plan would query the engine of this
// host.
func (p unpreparedProvider) Handler() target.Handler {
	return struct{ target.Handler }{p.Provider.Handler()}
}

// Review returns notes on the ports that will be open, and on settings that are meant for development.
func (p unpreparedProvider) Review(_ context.Context, q platform.Review) ([]planline.Line, []i18n.Text) {
	// The plan has already refused invalid settings.
	settings, _ := ingress.Read(target.ServerSettings(p.deployment.Target))
	notes := ingress.DevelopmentNotes(q.Template, p.deployment.Origin.Environment)
	return append(notes, settings.PortNotes(q.Template, p.server)...), nil
}
