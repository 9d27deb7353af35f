package compose

import (
	"cmp"
	"fmt"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"

	"github.com/roboconf/workbench/editor/detect"
	"github.com/roboconf/workbench/editor/detect/routes"
)

// routeServices looks for a front end among the services of a Compose file whose pages call other services on
// localhost. That only works on the computer that runs them. routeServices puts these services behind nginx, and reports
// whether it has. If the user has chosen another balancer or none, it adds a finding instead.
func (c *conversion) routeServices() bool {
	parts := c.publishedParts()
	for _, frontEnd := range parts {
		if frontEnd.Description.Role() != detect.FrontEnd {
			continue
		}

		c.noteViteHosts(frontEnd)
		c.completePageVariables(frontEnd)

		servers, first := calledServers(frontEnd, parts)
		if servers == nil {
			c.followAllowedOrigin(frontEnd)
			continue
		}

		if c.source.Balancer == Nginx || c.source.Balancer == ProposeBalancer {
			c.balanceServices(frontEnd, servers)
			return true
		}

		c.noteAt(c.positionIn(frontEnd, first.At), frontEnd.Service, ToDo, "",
			"the pages call localhost:%d, so they only work on this computer; before you deploy, run: "+
				"roboconf init --balancer nginx", first.Port)

		return false
	}

	return false
}

// followAllowedOrigin gives a front end the host name localhost if the project allows its pages there, but not at
// 127.0.0.1, which up would print otherwise.
func (c *conversion) followAllowedOrigin(frontEnd *routes.Part) {
	project := c.source.Built(".").Project
	allowed := project.Search(regexp.MustCompile(fmt.Sprintf(`(?i:origin|cors).*http://localhost:%d\b`, frontEnd.Published)))
	if len(allowed) == 0 || strings.Contains(project.Code(allowed[0].At.File), fmt.Sprintf("127.0.0.1:%d", frontEnd.Published)) {
		return
	}

	c.findService(frontEnd.Service).needsLocalhost = true
	c.noteAt(Position(allowed[0].At), frontEnd.Service, Changed, "",
		"the server allows pages from http://localhost:%d, so up prints that address; add your domain before you deploy",
		frontEnd.Published)
}

// publishedServers returns the servers that the Compose files build and publish. It works before the services are named.
func (c *conversion) publishedServers() []*routes.Part {
	var all []*service
	for _, name := range sortedKeys(c.project.Services) {
		s := c.project.Services[name]
		all = append(all, &service{ServiceConfig: s, replicas: s.GetScale()})
	}

	return slices.DeleteFunc(c.describeBuilt(c.published(all)), func(p *routes.Part) bool {
		return p.Description.Role() != detect.Server
	})
}

// publishedParts returns the services that the project builds and that publish one port, if there are several.
func (c *conversion) publishedParts() []*routes.Part {
	published := c.published(c.services)
	if len(published) < 2 {
		return nil
	}

	return c.describeBuilt(published)
}

func (c *conversion) published(all []*service) []*service {
	return slices.DeleteFunc(slices.Clone(all), func(s *service) bool {
		return s.Build == nil || !s.isPlain() || !c.hasOneHostPort(s.ServiceConfig)
	})
}

// describeBuilt returns the code of those services that are built from a folder of the project.
func (c *conversion) describeBuilt(published []*service) (parts []*routes.Part) {
	if c.source.Built == nil || c.source.EarlierModel {
		return nil
	}

	for _, s := range published {
		dir := c.codeFolder(s)
		port := portNumber(c.resolveVariables(s.Ports[0].Published))
		if !filepath.IsLocal(dir) || port == 0 {
			continue
		}

		p := c.source.Built(dir)
		parts = append(parts, &routes.Part{
			Part:        p.Part,
			Service:     s.Name,
			Project:     p.Project,
			Description: p.Description,
			Published:   uint16(port),
			Variables:   c.writtenVariables(s),
		})
	}

	return parts
}

// codeFolder returns the folder with the code of a service, relative to the project, or "" if it is not on this
// computer. That is the context of its build, or the package that has its Dockerfile.
func (c *conversion) codeFolder(s *service) string {
	_, context := c.recipePath(cmp.Or(s.Build.Context, "."))
	if context == "" {
		return ""
	}

	beside := filepath.Dir(filepath.Join(context, c.resolveVariables(cmp.Or(s.Build.Dockerfile, "Dockerfile"))))
	if isFile(filepath.Join(beside, "package.json")) {
		return relativePath(c.source.Root, beside)
	}

	return relativePath(c.source.Root, context)
}

// writtenVariables returns the variables and the build arguments that the Compose file gives a service.
func (c *conversion) writtenVariables(s *service) map[string]string {
	variables := map[string]string{}
	for _, values := range []types.MappingWithEquals{s.Environment, s.Build.Args} {
		for name, value := range values { // any order: each has its own name
			if value != nil {
				variables[name] = c.resolveVariables(strings.TrimSuffix(*value, passMark))
			}
		}
	}

	return variables
}

// calledServers returns the servers whose published ports the pages of a front end call, and the first such call.
func calledServers(frontEnd *routes.Part, parts []*routes.Part) (servers []*routes.Part, first routes.LocalCall) {
	for _, call := range routes.LocalCalls(frontEnd) {
		for _, p := range parts {
			if p.Published == call.Port && p.Description.Role() == detect.Server && !slices.Contains(servers, p) {
				servers = append(servers, p)
				first = cmp.Or(first, call)
			}
		}
	}

	return servers, first
}

// balanceServices puts a front end and its servers behind nginx, which publishes the ports of all of them.
func (c *conversion) balanceServices(frontEnd *routes.Part, servers []*routes.Part) {
	parts := append(slices.Clone(servers), frontEnd)
	for n, backend := range routes.Find(parts) {
		c.routePublished(parts[n], backend)
	}

	c.app.Balancer = Nginx
	c.app.Balanced = frontEnd.Service
}

// routePublished puts a service of the Compose files behind the balancer. A server keeps its published port there.
func (c *conversion) routePublished(p *routes.Part, backend *routes.Backend) {
	backend.DirectPorts = nil

	if p.Description.Role() == detect.Server {
		backend.DirectPorts = []uint16{p.Published}

		port := c.project.Services[p.Service].Ports[0]
		port.Target = uint32(p.Published)
		c.directPorts = append(c.directPorts, port)
	}

	c.app.Routes = append(c.app.Routes, Route{Service: p.Service, Backend: *backend, project: p.Project})

	for _, f := range p.Project.Findings {
		c.noteAt(c.positionIn(p, f.At), p.Service, fateOf(f), "", "%s", f.Text)
	}
}

// positionIn returns the position of a place in the code of a service. A place without a file is in the Compose file.
func (c *conversion) positionIn(p *routes.Part, at detect.Place) Position {
	if at.File == "" {
		return c.lines.findKey(p.Service, "build")
	}
	return Position(p.Locate(at))
}

// viteHostsVariable adds a name to the option server.allowedHosts of Vite.
const viteHostsVariable = "__VITE_ADDITIONAL_SERVER_ALLOWED_HOSTS"

// noteViteHosts adds a finding if a front end runs the development server of Vite, which only answers for localhost.
func (c *conversion) noteViteHosts(p *routes.Part) {
	command := c.startCommand(c.findService(p.Service))

	for _, file := range p.Project.Glob("vite.config.*") {
		allowsHosts := strings.Contains(p.Project.Code(file), "allowedHosts") || p.Variables[viteHostsVariable] != ""
		if viteCommand.MatchString(command) && !allowsHosts {
			c.noteAt(Position{File: path.Join(p.Dir, file)}, p.Service, Changed, "",
				"Vite's own server refuses domains that it does not know; before you deploy, list yours in "+
					"server.allowedHosts here, or serve the built pages")
		}
	}
}

// viteCommand matches a command that usually starts a server of Vite.
var viteCommand = regexp.MustCompile(`\b(vite|(npm|pnpm|yarn|bun)\W+(run\W+)?(dev|preview))\b`)
