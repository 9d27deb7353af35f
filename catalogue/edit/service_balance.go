package edit

import (
	"slices"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/check"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/services"
	"github.com/roboconf/workbench/model/source"
)

// exportBalancing makes the service to export load_balancing for the calls of the service from, so that its replicas
// share them. It returns false if these calls cannot go through a load balancer.
func (ed *serviceEditor) exportBalancing(from, to *services.Service) bool {
	if ed.err != nil {
		return false
	}

	g := ed.graph()
	callee := g.Component(to.Component)
	_, hasPort := ed.findExport(to.Component, "port")
	if !hasPort || to.Job || to.External || !check.ReachesAddress(ed.Model(), from.Component, to.Component) {
		return false
	}

	if _, isExported := ed.findExport(to.Component, model.LoadBalancing); isExported {
		return services.BalancingOf(g, callee, to.Component).IsValid()
	}

	// The replicas of a server would not have the same data.
	isProgram := ed.packageOf(to.Component) == nil && ed.kindOf(to) == "" && to.Kind == ""
	if !isProgram || ed.publishesUDP(to) || !services.MayStartBalancing(g, callee, nil) {
		return false
	}

	balancing := model.BalanceTCP
	if ed.speaksHTTP(to) {
		balancing = model.BalanceHTTP
	}

	ed.addEntries(to.Component, "exports", model.LoadBalancing+" = "+string(balancing))

	return true
}

func (d *Draft) publishesUDP(s *services.Service) bool {
	return slices.ContainsFunc(d.publishedPorts(s), func(item string) bool {
		p, err := parsePort(item)
		return err == nil && p.Protocol != "tcp" && p.Machine == d.portOf(s)
	})
}

// A hostNamePolicy says what happens to the calls to the host name of a service when it gets replicas.
type hostNamePolicy int

const (
	keepHostNames    hostNamePolicy = iota // because the service may expect that name in its requests
	replaceHostNames                       // with the address of a load balancer
)

// shareCalls lets the replicas of a service share the calls of the services that only use the first one. It adds a note
// for each caller that it does not change.
func (ed *serviceEditor) shareCalls(s *services.Service, hosts hostNamePolicy) {
	var handled []string // the callers
	for ed.err == nil {
		problems := check.UnsharedCalls(ed.Model(), ed.files, s.Component)
		at := slices.IndexFunc(problems, func(p diag.Problem) bool { return !slices.Contains(handled, p.On) })
		if at < 0 {
			return
		}

		p := problems[at]
		handled = append(handled, p.On)

		switch {
		case len(p.Fixes) == 0:
			ed.note("the replicas of %s may not share the calls of %s; see roboconf check", s.Name, p.On)
		case p.Code == diag.XReplicasByName && hosts == keepHostNames:
			ed.note("%s calls %s by its host name; to share these calls evenly, run roboconf check --fix --code %s",
				p.On, s.Name, p.Code)
		default:
			ed.applyFix(p.Fixes[0])
			ed.note("the replicas of %s share the calls of %s", s.Name, p.On)
		}
	}
}

// applyFix applies the edits of a fix, which may concern several files.
func (ed *serviceEditor) applyFix(fix diag.Fix) {
	var files []string
	for _, e := range fix.Edits {
		if !slices.Contains(files, e.Place.File) {
			files = append(files, e.Place.File)
		}
	}

	for _, file := range files {
		isElsewhere := func(e source.Edit) bool { return e.Place.File != file }
		ed.applyEdits(slices.DeleteFunc(slices.Clone(fix.Edits), isElsewhere), nil)
	}
}
