package edit

import (
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/services"
)

// Role says how one of the user's own services runs. Forms call it the kind of the service.
type Role string

// The roles of a service.
const (
	WebRole    Role = "web"    // listens on a port
	WorkerRole Role = "worker" // keeps running, without a port
	JobRole    Role = "job"    // runs to completion
)

// Roles lists all roles.
var Roles = []Role{WebRole, WorkerRole, JobRole}

// The facets of the app package for processes without a port.
const (
	workerFacet = "app-worker"
	jobFacet    = "app-job"
)

func (o Own) role() Role {
	switch {
	case o.Job:
		return JobRole
	case o.Port != 0:
		return WebRole
	}

	return WorkerRole
}

func (d *Draft) roleOf(s *services.Service) Role {
	_, exportsPort := d.findExport(s.Component, "port")
	switch {
	case s.Job:
		return JobRole
	case exportsPort || d.portOf(s) != 0 || d.isSubtype(s.Component, backendFacet):
		return WebRole
	}

	return WorkerRole
}

// setRole changes how a service runs. port is the port of a web service, or 0 for the usual one.
func (ed *serviceEditor) setRole(s *services.Service, role Role, port uint16) {
	before := ed.roleOf(s)
	if role == before {
		return
	}

	ed.removeEntries(s.Component, "facets", "^"+workerFacet+"$")

	if before == WebRole {
		ed.removePort(s)
	}
	if before == JobRole || role == JobRole {
		ed.setJob(s.Component, role == JobRole)
	}

	switch {
	case role == JobRole && len(s.Copies) > 1:
		ed.refuse("%s is a job, so a second replica would do the same work twice; keep one", s.Name)
	case role == WebRole && port == 0:
		ed.setPort(s, UsualPort)
	case role == WebRole:
		ed.setPort(s, port)
	}

	ed.replaceStarterScript(s, role)
}

// setJob makes a component run to completion, or keep running.
func (ed *serviceEditor) setJob(component string, isJob bool) {
	file := recipeOf(component)
	spec := ed.Model().Images[component]
	if spec != nil {
		file = spec.File
	}

	switch {
	case ed.runsProcfile(component) && isJob:
		ed.addEntries(component, "facets", jobFacet)
	case ed.runsProcfile(component):
		ed.removeEntries(component, "facets", "^"+jobFacet+"$")
	case isJob:
		ed.setKey(file, load.KeyRestart, "")
		ed.setKey(file, load.KeyJob, "true")
	default:
		ed.setKey(file, load.KeyJob, "")
		if spec != nil {
			ed.setKey(file, image.KeyRestart, image.RestartAlways)
		}
	}

	if ed.graph().Policy(component).Job != isJob {
		ed.refuse("%s inherits its kind; change it in its declaration or its recipe", component)
	}
}

// setPort changes the port on which a service listens, together with its published ports and its readiness check.
func (ed *serviceEditor) setPort(s *services.Service, port uint16) {
	previous := ed.portOf(s)
	number := strconv.Itoa(int(port))
	published := slices.Clone(ed.publishedPorts(s))

	ed.moveContainerPort(s, port)
	ed.exportAddress(s)
	ed.removeOverrides(s, "port")
	ed.movePublishedPort(s, published, previous, port)

	if spec := ed.Model().Images[s.Component]; spec != nil {
		readsVariable := spec.Values[image.KeyEnv+"PORT"] != "" || spec.Values[image.KeyBuild] != ""
		if readsVariable {
			ed.setKey(spec.File, image.KeyEnv+"PORT", number)
		}
	} else if run := ed.runCommand(s); run != "" && previous == 0 && !strings.Contains(run, exportPort) {
		ed.setKey(recipeOf(s.Component), load.KeyRun, exportPort+run)
	}

	ed.note("it has to listen on 0.0.0.0, port %d", port)
}

// movePublishedPort makes the port mappings of a service that lead to the port from lead to the port to.
func (ed *serviceEditor) movePublishedPort(s *services.Service, published []string, from, to uint16) {
	moved := slices.Clone(published)
	for i, item := range moved {
		if p, err := parsePort(item); err == nil && p.Machine == from {
			_, protocol, _ := strings.Cut(item, "/")
			moved[i] = strings.TrimSuffix(fmt.Sprint(item[:strings.LastIndexByte(item, ':')+1], to, "/", protocol), "/")
		}
	}

	if slices.Equal(moved, published) {
		return
	}

	// On a shared machine, the old mappings no longer count as those of the service.
	isOld := func(item string) bool { return slices.Contains(published, item) }
	ed.replacePublishedPorts(s, isOld, moved)
}

// removePort takes the port from a service, after disconnecting the services that send it requests.
func (ed *serviceEditor) removePort(s *services.Service) {
	for _, n := range ed.Services().Dependencies {
		if n.To == s.Name && n.From != s.Name && ed.err == nil {
			ed.caution("%s needs %s, and loses that connection", n.From, n.To)
			ed.err = ed.Disconnect(n.From, n.To)
		}
	}

	if ed.isSubtype(s.Component, backendFacet) {
		ed.removeBackend(s)
	}

	if len(ed.publishedPorts(s)) > 0 {
		ed.caution("users can no longer reach %s", s.Name)
		ed.setPublishedPorts(s)
	}

	ed.removeEntries(s.Component, "exports", `^(random\[port\] +)?port\b`)
	ed.removeOverrides(s, "port")

	if spec := ed.Model().Images[s.Component]; spec != nil {
		ed.setKey(spec.File, image.KeyWeb, "")
		ed.setKey(spec.File, image.KeyEnv+"PORT", "")
	} else if run := ed.runCommand(s); strings.Contains(run, exportPort) {
		ed.setKey(recipeOf(s.Component), load.KeyRun, strings.Replace(run, exportPort, "", 1))
	}

	if _, remains := ed.findExport(s.Component, "port"); remains {
		ed.refuse("%s inherits its kind; change it in its declaration or its recipe", s.Name)
	}
}

// removeOverrides removes the values that the replicas of a service give a variable.
func (ed *serviceEditor) removeOverrides(s *services.Service, local string) {
	for _, c := range s.Copies {
		ed.setProperty(c.Path, local, "")
		ed.setProperty(c.Path, model.FullName(s.Component, local), "")
	}
}

// replaceStarterScript gives a service the starter code for its new role, unless the user has edited its script.
func (ed *serviceEditor) replaceStarterScript(s *services.Service, role Role) {
	file := ed.ScriptOf(s)
	if !fs.ValidPath(file) || !ed.files.exists(file) {
		return
	}

	if starter := starterScripts[path.Ext(file)][role]; starter != "" && isStarterScript(file, ed.text(file)) {
		ed.setText(file, starter)
		ed.note("%s gets new starter code, because you have not edited it", file)
	}
}
