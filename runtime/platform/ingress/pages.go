package ingress

import (
	"maps"
	"slices"

	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/internal/config/webrules"
	"github.com/roboconf/workbench/runtime/managerd/template"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/plugin/program"
)

const pageKey = platform.VariablePrefix + program.PageVariable

// CheckPages returns a template whose web services are only ready when they answer a path without a server error. It is
// for an environment without a proxy, in which every likely web service is checked.
func CheckPages(t *template.Template, path string) (*template.Template, error) {
	s, err := Read(map[string]string{targetkeys.WebCheck: path})
	if err != nil {
		return nil, err
	}

	machines := machinesOf(t)
	candidates, certain := s.likelyCandidates(t, machines)
	if !certain {
		return t, nil
	}

	changes := map[string]map[string]string{}
	for _, web := range candidates {
		for component, page := range s.pageChecks(t, machines, web) {
			page.Port = 0 // nobody has said that the published port is for HTTP
			changes[component] = map[string]string{pageKey: page.String()}
		}
	}

	return t.WithMachines(changes), nil
}

// pageChecks returns the program.Page of each machine that answers visitors, by component. These are the machine that
// the proxy calls, and the project's programs behind it.
func (s Settings) pageChecks(t *template.Template, machines []machine, web candidate) map[string]program.Page {
	if s.CheckPath == "" || web.Instance == nil {
		return nil
	}

	page := program.Page{Host: "localhost", Path: s.CheckPath}
	if len(s.Names) > 0 {
		page.Host = s.Names[0]
		page.Secure = true
	}

	graph := t.App.Graph
	isImage := func(component string) bool { return graph.Policy(component).Image }
	behind := calledImages(graph, web.software)

	pages := map[string]program.Page{}
	for _, m := range machines {
		images := filter(m.software, isImage)
		runsProgram := len(images) == 1 && t.IsProgram(images[0])
		isProgramBehind := runsProgram && (slices.Contains(behind, images[0]) || web.importsFrom(graph, m))

		switch {
		case m.isReplicaOf(web.machine) && len(images) == 1:
			pages[m.Component] = program.Page{
				Port:   web.port.Machine,
				Host:   page.Host,
				Path:   page.Path,
				Secure: page.Secure,
			}
		case isProgramBehind:
			pages[m.Component] = page
		}
	}

	// A component whose machines run different software gets no check, because it would apply to all of them.
	for _, m := range machines {
		differs := func(other machine) bool { return other.Component == m.Component && !other.isReplicaOf(m) }
		if slices.ContainsFunc(machines, differs) {
			delete(pages, m.Component)
		}
	}

	return pages
}

// routedPageChecks is like pageChecks, for the services that routes lead to. Each of them gets the path of the check
// below its first route, as a visitor would request it.
func (s Settings) routedPageChecks(
	t *template.Template, machines []machine, routed map[string]candidate,
) map[string]program.Page {
	pages := map[string]program.Page{}
	if s.CheckPath == "" {
		return pages
	}

	for _, route := range slices.Backward(s.Routes()) {
		own := s
		if !route.StripPrefix {
			own.CheckPath = route.Path + s.CheckPath
		}
		if route.Host != "" {
			own.Names = []string{webrules.Example(route.Host)}
		}

		maps.Copy(pages, own.pageChecks(t, machines, routed[route.Service]))
	}

	return pages
}
