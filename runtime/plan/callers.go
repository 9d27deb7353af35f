package plan

import (
	"cmp"
	"slices"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/services"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/plan/search"
)

// Images call each other by name, often without declaring it, and a caller may not get ready while the service that it
// calls is down. A plan therefore never waits for an image before it has started the other images that are down. Where
// the direction of the calls can be guessed, the callee goes first. Otherwise both start together.

// mayLackImage reports whether an image has failed while another image is down without a failure. Their starts then
// need an order, so that the first gets another try once the second runs.
func mayLackImage(want Want, have Have) bool {
	if !want.Resume || want.Live {
		return false
	}

	var failed, absent []string
	for _, s := range have.Statuses {
		contains := func(machine string) bool { return model.Within(s.Path, machine) }
		switch {
		case !isImageService(have.Graph.Policy(s.Component)) || slices.ContainsFunc(want.Untouched, contains):
		case s.Failure != nil && s.State != lifecycle.DeployedStarted:
			failed = append(failed, s.Component)
		case s.State == lifecycle.NotDeployed, s.State == lifecycle.DeployedStopped:
			absent = append(absent, s.Component)
		}
	}

	return failed != nil && slices.ContainsFunc(absent, func(c string) bool { return !slices.Contains(failed, c) })
}

func isImageService(p model.Policy) bool { return p.Image && !p.Job }

// imageOf returns the component of the image that a group starts, or "" if it starts none.
func (o *orderer) imageOf(g *group) string {
	for _, p := range g.units[0].after {
		if isImageService(o.graphOf(p).Policy(p.decl.Component)) {
			return p.decl.Component
		}
	}

	return ""
}

// startsJob reports whether a group runs a job.
func (o *orderer) startsJob(g *group) bool {
	return slices.ContainsFunc(g.After, func(m int) bool { return o.problem.Members[m].Job })
}

// isDown reports whether the instances of a group do not serve at the time when the plan begins to start instances.
func (o *orderer) isDown(g *group) bool {
	if g.Temporary || g.Change == search.Keep || g.Change == search.Remove {
		return false
	}

	return g.rank == rankBroken || g.rank == rankAddition || g.First || o.want.AtOnce
}

// addLikelyUses adds to o.uses the images that a group probably calls, if one of the two is down. They are the known
// servers, and the services whose host names it mentions. Declared imports take precedence over such guesses.
func (o *orderer) addLikelyUses() {
	images := slices.DeleteFunc(slices.Clone(o.groups), func(g *group) bool { return o.imageOf(g) == "" || g.Temporary })
	if len(images) < 2 || !slices.ContainsFunc(images, o.isDown) {
		return
	}

	all := services.Of(o.want.App)
	componentOf := map[string]string{}
	o.servers = map[string]bool{}
	for _, s := range all.Services {
		componentOf[s.Name] = s.Component
		o.servers[s.Component] = s.Kind != ""
	}

	guessed := map[[2]string]bool{}
	for _, d := range all.Guessed {
		guessed[[2]string{componentOf[d.From], componentOf[d.To]}] = true
	}

	for _, caller := range images {
		for _, callee := range images {
			from := o.imageOf(caller)
			to := o.imageOf(callee)
			calls := guessed[[2]string{from, to}] || (o.servers[to] && !o.servers[from])
			if calls && (o.isDown(caller) || o.isDown(callee)) && !o.dependsOn(callee, caller) {
				o.uses[caller] = append(o.uses[caller], callee)
			}
		}
	}
}

// dependsOn reports whether a group uses another one, directly or through further groups.
func (o *orderer) dependsOn(g, other *group) bool {
	seen := map[*group]bool{g: true}
	for pending := []*group{g}; len(pending) > 0; pending = pending[1:] {
		for _, used := range o.uses[pending[0]] {
			if !seen[used] {
				seen[used] = true
				pending = append(pending, used)
			}
		}
	}

	return seen[other]
}

// bringsBack reports whether a move only starts instances that are down, and may overlap with other such moves. A job
// may not, because it gets no second try.
func (o *orderer) bringsBack(move search.Move) bool {
	g := o.groups[move.Group]
	interruptsNothing := len(move.Stops) == 0 && (!move.Down || g.rank == rankBroken)
	return move.Up && interruptsNothing && !g.Temporary && !o.startsJob(g)
}

// mayNeedLater reports whether the instances of a move may need an image that is down, and that one of the directly
// following moves starts. Written lines decide the order themselves.
func (o *orderer) mayNeedLater(move search.Move, later []search.Move) bool {
	g := o.groups[move.Group]
	own := o.imageOf(g)
	hasStages := slices.ContainsFunc(o.strategies, func(s *strategy) bool { return s.stages != nil || s.gate.For > 0 })
	if len(o.problem.Lines) > 0 || hasStages || !o.bringsBack(move) || o.servers[own] {
		return false
	}

	return slices.ContainsFunc(o.imagesBroughtBack(later), func(callee *group) bool {
		return o.imageOf(callee) != own && !o.dependsOn(callee, g)
	})
}

// imagesBroughtBack returns the groups of images that the first moves bring back.
func (o *orderer) imagesBroughtBack(moves []search.Move) (images []*group) {
	for _, move := range moves {
		if !o.bringsBack(move) {
			break
		}

		if g := o.groups[move.Group]; o.imageOf(g) != "" {
			images = append(images, g)
		}
	}

	return images
}

// deferWaits lets later batches begin without waiting for the software that some steps start. They still wait for an
// instance that others run on.
func (w *stepWriter) deferWaits(steps []Step) {
	for _, s := range steps {
		_, startsAlone := s.Op.(manager.StartAlone)
		decl := cmp.Or(model.Find(w.have.Instances, s.Path), model.Find(w.want.App.Instances, s.Path))
		hostsOthers := startsAlone && decl != nil && len(decl.Children) > 0
		if (s.Kind == Start || s.Kind == Restart) && !hostsOthers {
			w.deferred = append(w.deferred, s.Number)
		}
	}
}

// resumeWaits makes the next batch wait for the steps that deferWaits has set aside.
func (w *stepWriter) resumeWaits() {
	if len(w.deferred) > 0 {
		w.awaitedSteps = min(w.awaitedSteps, w.deferred[0]-1)
		w.deferred = nil
	}
}

// tolerateKnownFailures sets MayFail in the steps that start an image that already fails, or that waits for an import
// while something fails. Such a step still waits for the result, because later services may call that image. A job is
// never tolerated, because what follows it needs its result.
func tolerateKnownFailures(steps []Step, have Have) {
	fails := func(s manager.Status) bool { return s.Failure != nil && s.State != lifecycle.DeployedStarted }
	if !slices.ContainsFunc(have.Statuses, fails) {
		return
	}

	notReady := map[string]bool{}
	for _, s := range have.Statuses {
		isDown := fails(s) || s.State == lifecycle.Unresolved
		notReady[s.Path] = isDown && isImageService(have.Graph.Policy(s.Component))
	}

	for k, s := range steps {
		steps[k].MayFail = (s.Kind == Start || s.Kind == Restart) && notReady[s.Path]
	}
}
