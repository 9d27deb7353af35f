package deployment

import (
	"context"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/planline"
	"github.com/roboconf/workbench/runtime/deployment/release"
	"github.com/roboconf/workbench/runtime/managerd/template"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/platform/ingress"
	"github.com/roboconf/workbench/runtime/plugin/program"
	"github.com/roboconf/workbench/runtime/target"
)

// siteAddress says where visitors reach the application. It is the zero value if that is unknown or not needed.
type siteAddress struct{ origins, withoutPorts []string }

// applyTo returns a template whose programs know the address. It is a property of their machines, so a plan replaces
// them when it changes.
func (a siteAddress) applyTo(t *template.Template) *template.Template {
	if a.withoutPorts == nil {
		return t
	}
	return ingress.WithOrigins(t, a.origins, a.withoutPorts)
}

// findSiteAddress returns the address that the recipes ask for. The notes name the variables that get no value.
func (p *planner) findSiteAddress(
	ctx context.Context, t *template.Template, app api.App, files release.Choice,
) (address siteAddress, notes []planline.Line, err error) {
	if !p.runsImages() || !ingress.UsesOrigins(t) {
		return address, nil, nil
	}

	if target.HasProxy(p.Target) {
		settings, _ := p.ingressSettings(files.Dir) // completeForProxy has checked the settings.
		origins := settings.Origins(p.siteStore().ServerName())
		return siteAddress{origins: origins, withoutPorts: origins}, nil, nil
	}

	names := ingress.URLVariables(t)
	deployed := asDeployed(t, app)
	path, port := ingress.Entrance(deployed)
	if path == "" || p.capabilities.PortPlanner == nil {
		return address, unknownOriginNotes(names), nil
	}

	port.Host = 0
	address.withoutPorts = ingress.LocalOrigins(t, port)
	if names == nil {
		return address, nil, nil
	}

	if port.Host, err = p.predictPort(ctx, deployed, path, port.Machine, app.Name == "", files); err != nil {
		return address, nil, err
	}

	if port.Host == 0 {
		return address, unknownOriginNotes(names), nil
	}

	address.origins = ingress.LocalOrigins(t, port)
	return address, nil, nil
}

// predictPort returns the host port that planPorts will choose for a port of a machine, or 0 if the engine chooses it.
// It is not yet known which machines stay, and it does not matter, because a successor inherits the ports.
func (p *planner) predictPort(
	ctx context.Context, t *template.Template, path string, port uint16, isNew bool, files release.Choice,
) (uint16, error) {
	q := platform.PortQuery{App: p.Name, Free: files.FreePorts, Pinned: p.Environment != ""}
	q.Stays = func(string) bool { return false }
	q.Promoted = isNew && q.Pinned
	for m := range platform.Machines(t.App) {
		m.Properties, _ = platform.Described(t.App.Graph, m, t.Targets)
		q.Machines = append(q.Machines, m)
	}

	ports, err := p.capabilities.PortPlanner.PlanPorts(ctx, q)
	if err != nil {
		return 0, i18n.Errorf("look for free ports: %w", err)
	}

	for _, chosen := range ports.Chosen[path] {
		if chosen.Machine == port && chosen.Protocol == "tcp" {
			return chosen.Host, nil
		}
	}

	return 0, nil
}

// labOutlooks marks the machines of a lab whose recipes name localhost as the host that visitors use. All machines are
// marked, because visitors may enter through a load balancer. It returns nil for any other lab.
func (s *Running) labOutlooks(app api.App) map[string]api.Outlook {
	t, exists := s.manager.Template(template.ID(app.Template))
	if !exists || !ingress.NeedsLocalhost(t) {
		return nil
	}

	all := map[string]api.Outlook{}
	for _, st := range app.Statuses {
		if st.Machine {
			all[st.Path] = api.Outlook{NeedsLocalhost: true}
		}
	}

	return all
}

// withoutOrigins returns the text of a target without the address of the application. The digest of a plan leaves it
// out, because the first plan for a server is made on another host, which does not know the name of the server.
func withoutOrigins(text string) string {
	isOrigins := func(line string) bool { return strings.HasPrefix(line, ingress.OriginsKey) }
	return strings.Join(slices.DeleteFunc(slices.Collect(strings.Lines(text)), isOrigins), "")
}

func unknownOriginNotes(names []string) []planline.Line {
	if names == nil {
		return nil
	}

	return []planline.Line{planline.Warningf("the public address of the application is not known, so these variables "+
		"are unset: %s; to name it: roboconf config set %s=https://example.com",
		strings.Join(names, ", "), program.OriginsSetting)}
}

// trustBalancer tells a program of the lab that it may trust X-Forwarded-* headers, if it asks for the public address
// and publishes no port itself. It changes the properties in place.
func trustBalancer(properties map[string]string) {
	const key = platform.VariablePrefix + program.ForwardedVariable

	hasPorts := model.WithDockerNames(properties)[model.DockerPorts] != ""
	if properties[ingress.OriginsKey] != "" && !hasPorts && properties[key] == "" {
		properties[key] = "*"
	}
}
