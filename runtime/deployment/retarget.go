package deployment

import (
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/internal/shellword"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/managerd"
	"github.com/roboconf/workbench/runtime/target"
)

// needsRelabel reports whether new targets may require relabel to update the machines. With connect = ssh, that is
// always the case, because an earlier manager may have been killed before it had finished.
func (f Record) needsRelabel(targets map[string]string) bool {
	next := f
	if targets != nil {
		next.Target = targets
	}
	return next.connectsOverSSH() || !slices.EqualFunc(f.expiryTimes(), next.expiryTimes(), time.Time.Equal) ||
		!maps.Equal(f.serviceTypes(), next.serviceTypes())
}

// serviceTypes returns the Kubernetes service type of each target that sets one, by element.
func (f Record) serviceTypes() map[string]string {
	all := map[string]string{}
	for element, properties := range target.Each(f.Target) {
		if kind := properties[targetkeys.ServiceType]; kind != "" {
			all[element] = kind
		}
	}
	return all
}

// connectsOverSSH reports whether a target has connect = ssh.
func (f Record) connectsOverSSH() bool {
	for _, properties := range target.Each(f.Target) {
		if target.OverSSH(properties) {
			return true
		}
	}
	return false
}

// relabelRetryDelay is the pause after a failure of relabel.
const relabelRetryDelay = time.Minute

// runRelabelLoop calls relabel periodically until ctx is canceled. It reports the first of consecutive failures to
// users.
func (s *Running) runRelabelLoop(ctx context.Context) {
	for failed := false; ; {
		pause := checkInterval
		err := s.relabel(ctx)
		if err != nil && ctx.Err() == nil {
			s.log.Warn("update machines", "error", err)
			pause = relabelRetryDelay
			if !failed {
				s.reportProgress(i18n.FromError(err))
			}
		}

		failed = err != nil

		if retry.Sleep(ctx, pause) != nil {
			return
		}
	}
}

// relabel updates the labels, the timers and the firewall of the machines to match the environment, if that has been
// requested.
func (s *Running) relabel(ctx context.Context) error {
	relabeler := s.capabilities.Relabeler
	if relabeler == nil {
		return nil
	}
	return s.relabeling.runIfRequested(func() error { return s.relabelMachines(ctx, relabeler) })
}

// relabelMachines relabels the machines of all applications. It continues after an error, and returns the first one.
func (s *Running) relabelMachines(ctx context.Context, relabeler target.Relabeler) (failed error) {
	f := s.Current()
	for _, a := range f.Applications() {
		f.Application = a
		app, _ := s.manager.App(a.Name)
		for _, st := range app.Statuses {
			if !st.Machine || st.MachineID == "" || st.State == lifecycle.Undeploying {
				continue
			}

			spec, err := f.specOf(s.provider, app, st)
			if err == nil {
				err = relabeler.Relabel(ctx, spec)
			}

			if err != nil && failed == nil && target.ClassOf(err) != target.NotFound {
				failed = i18n.Errorf("%s may still have its previous expiry time and firewall: %w", st.Path, err)
			}
		}
	}

	return failed
}

// disconnectionBlocker returns why the targets of next would cut off existing agents, or "" if they would not. An agent
// always reaches its manager in the way that was configured when its machine was created.
func (h Handle) disconnectionBlocker(next Record, app managerd.App) i18n.Text {
	if !h.Platform().Regional {
		return ""
	}

	var paths []string
	changed := ""
	for _, st := range app.Statuses {
		if !st.Machine || st.MachineID == "" {
			continue
		}

		was := target.OverSSH(target.For(h.Target, st.Path, st.Component))
		switch is := target.OverSSH(target.For(next.Target, st.Path, st.Component)); {
		case was != is:
			changed = target.ConnectKey
		case !is && h.Target[target.ManagerAddress] != next.Target[target.ManagerAddress]:
			changed = target.ManagerAddress
		default:
			continue
		}

		paths = append(paths, st.Path)
	}

	if paths == nil {
		return ""
	}

	return i18n.Textf("%s has changed, and would cut off the agents of %s: change it back, or first run "+
		"roboconf destroy -e %s", changed, strings.Join(paths, ", "), shellword.Join(h.Environment))
}
