package managerd

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/api/feed"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/target"
)

// These timeouts limit how long nothing may change while the instances of a machine are undeployed before its
// termination.
const (
	answerTimeout = manager.Returning // while no recipe is running; the agent may be reconnecting
	recipeTimeout = 5 * time.Minute
)

// clearHost stops and undeploys the instances of a machine before the machine is terminated, if its host outlives it
// (LC-82). Failures are reported, but do not prevent the termination.
func (m *Manager) clearHost(ctx context.Context, machine manager.Machine, handler target.Handler, spec target.Spec) {
	if m.cfg.HostStays == nil || !m.cfg.HostStays(spec.Properties) {
		return
	}

	exists, cancel := context.WithCancel(ctx)
	var look sync.WaitGroup
	look.Go(func() { // a machine that is gone has no agent to wait for
		if seen, err := handler.Observe(exists, spec); err == nil && seen.Phase == target.Absent {
			cancel()
		}
	})

	err := m.undeploySoftware(exists, machine)
	if exists.Err() != nil {
		err = manager.ErrSilentAgent
	}

	cancel()
	look.Wait()

	app, _ := m.App(machine.App)
	left := deployedOn(app, machine.Path)
	if ctx.Err() != nil || len(left) == 0 {
		return
	}

	if err == nil {
		err = i18n.Errorf("an undeploy recipe failed")
	}

	paths := make([]string, len(left))
	for k, st := range left {
		paths[k] = st.Path
	}

	text := i18n.Textf("%s is removed although %s; its host may still have %s",
		machine.Path, err, strings.Join(paths, ", "))
	m.log.Warn(text.String(), "app", machine.App)
	m.feed.Publish(feed.Event{What: feed.Said, App: machine.App, Text: text})
}

// undeploySoftware resets the agent of a machine, and waits until each instance is either undeployed or has failed to
// undeploy.
func (m *Manager) undeploySoftware(ctx context.Context, machine manager.Machine) error {
	app, _ := m.App(machine.App)
	left := deployedOn(app, machine.Path)
	toUndeploy := func(st manager.Status) bool { // children are undeployed before their parent, or fail with it
		return model.Parent(st.Path) == machine.Path && !undeployFailed(st)
	}
	if !slices.ContainsFunc(left, toUndeploy) {
		return nil
	}

	if _, err := m.Do(ctx, machine.App, manager.ResetAgent{Path: machine.Path}); err != nil {
		return err
	}

	for slices.ContainsFunc(left, toUndeploy) {
		timeout := answerTimeout
		expired := manager.ErrSilentAgent
		if slices.ContainsFunc(left, func(st manager.Status) bool { return st.State.Transitive() }) {
			timeout = recipeTimeout
			expired = i18n.Errorf("a recipe did not finish within %s", recipeTimeout)
		}

		before := left
		within, cancel := context.WithTimeout(ctx, timeout)
		err := m.Wait(within, machine.App, func(a App) bool {
			left = deployedOn(a, machine.Path)
			return !slices.EqualFunc(left, before, func(x, y manager.Status) bool { return x.Since.Equal(y.Since) })
		})

		cancel()

		if errors.Is(err, context.DeadlineExceeded) {
			return expired
		} else if err != nil {
			return err
		}
	}

	return nil
}

// deployedOn returns the deployed software instances on a machine. Nested machines have already been terminated.
func deployedOn(app App, machine string) (list []manager.Status) {
	for _, st := range app.Statuses {
		if !st.Machine && st.State != lifecycle.NotDeployed && strings.HasPrefix(st.Path, machine+"/") {
			list = append(list, st)
		}
	}
	return list
}

// undeployFailed reports whether the undeploy recipe of an instance has failed. Such a recipe is not retried.
func undeployFailed(st manager.Status) bool {
	return !st.State.Transitive() && st.Failure != nil && st.Failure.Operation == lifecycle.Undeploy.String()
}
