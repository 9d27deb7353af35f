package deployment

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/present/locale"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/managerd"
)

// Grace is how long recipes and machines may make no progress while everything is undeployed. Docker gives containers as long to stop.
const Grace = 10 * time.Second

// In an environment, recipes that stop or undeploy get more time, because a database may write its data in silence.
const (
	environmentGrace           = 5 * time.Minute // replaces Grace while such a recipe runs
	environmentUndeployTimeout = time.Hour       // replaces Undoing
)

// Unclean begins the message of Down about a stop or undeploy recipe that failed or was killed.
const Unclean = "not undeployed cleanly: "

// hintAfter is how long a user waits before the program reports the reason.
const hintAfter = 1500 * time.Millisecond

// undeployAll undeploys everything: first the recipes that really run, because machines that are processes leave nothing that could be
// undeployed later (LC-82 step 3). wait is how long the broker may be unavailable.
func (s *Running) undeployAll(ctx context.Context, wait time.Duration, progress func(string)) error {
	if s.Recipes == Run {
		if err := s.brokers.Await(ctx, wait); err != nil {
			return err
		}
		if s.Platform().Restarts && slices.ContainsFunc(s.Statuses(), func(st manager.Status) bool { return st.Unknown }) {
			progress("waiting for the agents to connect") // they need time to find a manager that has moved
			s.awaitAgents(ctx)
		}
		if err := s.undeploySoftware(ctx, progress); err != nil {
			return err
		}
	}
	return s.endMachines(ctx, progress)
}

// hostStays reports whether recipes of a machine with these properties change a host that outlives the machine.
func (s *Running) hostStays(properties map[string]string) bool {
	return s.Current().Recipes == Run && s.opt.Platforms.ForTarget(properties).HostsStay
}

// endMachines ends the machines of the application, then deletes it.
func (s *Running) endMachines(ctx context.Context, progress func(string)) error {
	progress("ending machines")
	if err := s.manager.Shutdown(ctx, s.Name); err != nil {
		return err
	}
	s.manager.Abandon(s.Name) // the rest of such a machine is found by its label
	if err := s.awaitProgress(ctx, progress, func(st manager.Status) bool { return st.State != lifecycle.NotDeployed }); err != nil {
		return err
	}
	return s.manager.Delete(ctx, s.Name)
}

// undeploySoftware undeploys the instances on machines whose agents answer, because only an agent can run recipes.
func (s *Running) undeploySoftware(ctx context.Context, progress func(string)) error {
	app, _ := s.manager.App(s.Name)
	speaks, silent := map[string]bool{}, []string(nil)
	for _, st := range app.Statuses {
		speaks[st.Path] = st.Machine && st.State == lifecycle.DeployedStarted
		if st.Machine && st.State == lifecycle.Problem {
			silent = append(silent, st.Path)
		}
	}
	if len(silent) > 0 {
		progress("nothing is undeployed on machines whose agents are silent: " + strings.Join(silent, ", "))
	}
	var tops []string
	for _, st := range app.Statuses {
		if !st.Machine && speaks[st.Path[:strings.LastIndexByte(st.Path, '/')]] && st.State != lifecycle.NotDeployed {
			tops = append(tops, st.Path)
		}
	}
	if len(tops) == 0 {
		return nil
	}
	s.cancelAll(ctx)
	progress("undeploying " + locale.Count(diag.English, len(tops), "%d instance", "%d instances"))
	if _, err := s.manager.Do(ctx, s.Name, manager.UndeployAll{Software: true}); err != nil {
		return err
	}
	err := s.awaitProgress(ctx, progress, func(st manager.Status) bool { return undeployPending(app, tops, st) })
	for _, st := range s.Statuses() {
		switch f := newFailure(app, st); {
		case leaves(st):
			progress(Unclean + st.Path + ": its recipe took too long")
		case f != nil && (f.Operation == lifecycle.Stop.String() || f.Operation == lifecycle.Undeploy.String()):
			progress(Unclean + st.Path + ": " + f.String())
		}
	}
	return err
}

// undeployPending reports whether the undeployment of tops still waits for an instance. Those below them count too,
// because their last change may be reported after that of their parent.
func undeployPending(earlier managerd.App, tops []string, st manager.Status) bool {
	if slices.Contains(tops, st.Path) {
		return st.State != lifecycle.NotDeployed && !undeployFailed(earlier, st)
	}
	return leaves(st) && slices.ContainsFunc(tops, func(top string) bool { return strings.HasPrefix(st.Path, top+"/") })
}

// newFailure returns the failure of an instance unless it had that one earlier.
func newFailure(earlier managerd.App, st manager.Status) *lifecycle.Failure {
	if was, _ := earlier.Status(st.Path); st.Failure != nil && was.Failure != nil && was.Failure.Time.Equal(st.Failure.Time) {
		return nil
	}
	return st.Failure
}

// undeployFailed reports whether an undeploy recipe, or the end of a machine, has failed since. It is not repeated.
func undeployFailed(earlier managerd.App, st manager.Status) bool {
	f := newFailure(earlier, st)
	return f != nil && !st.State.Transitive() &&
		(f.Operation == lifecycle.Undeploy.String() || f.Operation == manager.EndMachine)
}

// leaves reports whether a recipe stops or undeploys an instance.
func leaves(st manager.Status) bool {
	return !st.Machine && (st.State == lifecycle.Stopping || st.State == lifecycle.Undeploying)
}

// graceOf returns how long nothing may happen to the instances of an environment, or of a lab if that is "", before
// they are ended by force.
func graceOf(environment string, all []manager.Status, usual time.Duration) time.Duration {
	runs := func(st manager.Status) bool { return leaves(st) && st.Unreachable == nil }
	if environment != "" && slices.ContainsFunc(all, runs) {
		return max(usual, environmentGrace)
	}
	return usual
}

// undeployTimeout returns how long undeploying may take, even with progress.
func (s *Running) undeployTimeout() time.Duration {
	if s.Current().Environment != "" {
		return environmentUndeployTimeout
	}
	return UndeployTimeout
}

// request sends an operation to the manager that cancelAll can cancel.
func (s *Running) request(ctx context.Context, op manager.Op) error {
	_, err := s.Submit(ctx, op)
	return err
}

// Submit is Do with the id of the operation.
func (s *Running) Submit(ctx context.Context, op manager.Op) (id string, err error) {
	id, err = s.manager.Do(ctx, s.Name, op)
	s.mu.Lock()
	defer s.mu.Unlock()
	const most = 1000 // earlier ones have ended long ago
	s.requests = append(s.requests[max(0, len(s.requests)-most):], id)
	return id, err
}

// cancelAll cancels all operations that have not ended. Running recipes are killed, so that a hanging start does not delay the end.
func (s *Running) cancelAll(ctx context.Context) {
	s.mu.Lock()
	all := s.requests
	s.requests = nil
	s.mu.Unlock()
	for _, id := range all {
		_, _ = s.manager.Do(ctx, s.Name, manager.Cancel{ID: id}) // most have ended, which is an error
	}
}

// awaitProgress waits until no instance is pending, as long as a state changes or a recipe prints. It reports what it waits for.
func (s *Running) awaitProgress(ctx context.Context, progress func(string), pending func(manager.Status) bool) error {
	environment, usual := s.Current().Environment, cmp.Or(s.opt.Grace, Grace)
	var grace atomic.Int64
	grace.Store(int64(usual))
	within, cancel := context.WithCancel(ctx)
	defer cancel()
	force := time.AfterFunc(usual, cancel)
	defer force.Stop()
	hint := time.AfterFunc(hintAfter, func() {
		progress(fmt.Sprintf("waiting for %s; without progress for %s it is ended by force",
			s.describePending(pending), time.Duration(grace.Load())))
	})
	defer hint.Stop()
	lines, stop := s.output.Follow()
	defer stop()
	go func() { // until stop
		for range lines {
			force.Reset(time.Duration(grace.Load()))
		}
	}()
	err := s.manager.Wait(within, s.Name, func(a managerd.App) bool {
		grace.Store(int64(graceOf(environment, a.Statuses, usual)))
		force.Reset(time.Duration(grace.Load()))
		return !slices.ContainsFunc(a.Statuses, pending)
	})
	if within.Err() != nil {
		return i18n.Errorf("no end of %s", s.describePending(pending))
	}
	return err
}

// describePending returns the pending instances with their states.
func (s *Running) describePending(pending func(manager.Status) bool) string {
	var words []string
	all := s.Statuses()
	busy := slices.ContainsFunc(all, func(st manager.Status) bool { return st.State.Transitive() })
	for _, st := range all {
		if st.State.Transitive() || !busy && pending(st) { // an agent does one thing at a time, so others wait for it
			words = append(words, st.Path+" ("+st.State.Word()+")")
		}
	}
	const most = 5
	if more := len(words) - most; more > 0 {
		words = append(words[:most], fmt.Sprintf("%d more", more))
	}
	return strings.Join(words, ", ")
}
