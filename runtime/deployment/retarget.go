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

// needsRelabel reports whether machines may differ from some targets in what relabel changes. With connect = ssh that
// is always so, because an earlier manager may have been killed before it was done.
func (f Record) needsRelabel(targets map[string]string) bool {
	next := f
	if targets != nil {
		next.Target = targets
	}
	return next.connectsOut() || !slices.EqualFunc(f.expiries(), next.expiries(), time.Time.Equal) ||
		!maps.Equal(f.serviceTypes(), next.serviceTypes())
}

// serviceTypes returns how the targets in Kubernetes publish ports.
func (f Record) serviceTypes() map[string]string {
	all := map[string]string{}
	for element, properties := range target.Each(f.Target) {
		if kind := properties[targetkeys.ServiceType]; kind != "" {
			all[element] = kind
		}
	}
	return all
}

// connectsOut reports whether a target has connect = ssh.
func (f Record) connectsOut() bool {
	for _, properties := range target.Each(f.Target) {
		if target.OverSSH(properties) {
			return true
		}
	}
	return false
}

// relabelPause is the time before relabel is tried again.
const relabelPause = time.Minute

// keepLabels calls relabel until ctx ends. It tells users of the first failure.
func (s *Running) keepLabels(ctx context.Context) {
	for failed := false; ; {
		pause := checkEvery
		err := s.relabel(ctx)
		if err != nil && ctx.Err() == nil {
			s.log.Warn("update machines", "error", err)
			pause = relabelPause
			if !failed {
				s.progress(i18n.FromError(err))
			}
		}

		failed = err != nil

		if retry.Sleep(ctx, pause) != nil {
			return
		}
	}
}

// relabel brings the labels, the timers and the firewall of the machines in line with the environment, unless they are.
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
				failed = i18n.Errorf("%s may still have its former end and firewall: %w", st.Path, err)
			}
		}
	}

	return failed
}

// lostAgents returns why the targets of next are refused; "" if they are not. Agents keep the way to their manager that
// their machine was created with.
func (h Handle) lostAgents(next Record, app managerd.App) i18n.Text {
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
		"roboconf destroy --at %s", changed, strings.Join(paths, ", "), shellword.Join(h.Environment))
}
