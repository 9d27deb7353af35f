package deployment

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/planline"
	"github.com/roboconf/workbench/runtime/deployment/movestate"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/managerd"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/target"
)

const (
	writersCheckTimeout  = 30 * time.Second // how long the engine may take to list its containers
	writersCheckInterval = 5 * time.Second  // the pause between two checks of a running application
)

// beforeStartHook returns the hook that keeps a program from starting beside a replica of itself that writes the same
// data. It also keeps programs stopped for a move. It returns nil if the machines are not containers. Every start
// passes through the hook, whether it comes from a rollout, a command file, a rule or a schedule. The hook waits until
// managerReady is closed, because the operations of an earlier process resume while the manager opens.
func (s *Running) beforeStartHook(managerReady <-chan struct{}) func(ctx context.Context, app, path string) error {
	if !s.Platform().ModelTarget {
		return nil
	}

	return func(ctx context.Context, app, path string) error {
		select {
		case <-managerReady:
		case <-ctx.Done():
			return ctx.Err()
		}

		if err := s.forEvent(app).Current().checkMove(movestate.MayRun); err != nil {
			return err
		}

		refusal, err := s.forEvent(app).findSecondWriter(ctx, path)
		if err != nil { // A refusal would keep the program down after the engine is back.
			s.log.Warn("look for other writers", "instance", path, "error", err)
		}
		if refusal != "" {
			return i18n.Errorf(refusal)
		}

		return nil
	}
}

// watchWriters keeps the alert about a second writer up to date, because a user can start one at any time.
func (s *Running) watchWriters(ctx context.Context) {
	if !s.Current().Platform().ModelTarget {
		return
	}

	ctx, cancel := s.cancelOnShutdown(ctx)
	defer cancel()

	for retry.Sleep(ctx, writersCheckInterval) == nil {
		for _, app := range s.openApplications() {
			if alarm, err := app.findSecondWriter(ctx, ""); err == nil {
				app.writerAlarm.Store(&alarm)
			}
		}
	}
}

// addWriterAlarm adds the last finding of watchWriters to a status.
func (s *Running) addWriterAlarm(st *api.Status) {
	if alarm := s.writerAlarm.Load(); alarm != nil && *alarm != "" {
		st.Alarms = append(slices.Clip(st.Alarms), *alarm)
	}
}

// findSecondWriter returns the result of describeSecondWriter for the containers above and below a path.
func (s *Running) findSecondWriter(ctx context.Context, path string) (i18n.Text, error) {
	ctx, cancel := context.WithTimeout(ctx, writersCheckTimeout)
	defer cancel()

	record := s.Current()
	machines, err := record.containerVolumes(ctx, s.provider, s.Present(), path)

	return describeSecondWriter(machines), err
}

// checkWriters refuses a user's operation for the same volume conflicts as a plan, before anything is stopped or
// requested.
func (s *Running) checkWriters(ctx context.Context, op manager.Op) error {
	path, starts := startedPath(op)
	if !starts {
		return nil
	}

	record := s.Current()
	app := s.Present()
	machines, err := record.containerVolumes(ctx, s.provider, app, path)
	if err != nil {
		return err
	}

	if refusals, _ := checkVolumeWriters(machines, app); len(refusals) > 0 {
		return i18n.Errorf(refusals[0])
	}

	return nil
}

// startedPath returns the path of the instance that an operation starts. An empty path stands for all instances.
func startedPath(op manager.Op) (path string, starts bool) {
	switch op := op.(type) {
	case manager.DeployAndStart:
		return op.Path, true
	case manager.Restart:
		return op.Path, true
	case manager.Request:
		return op.Path, op.State == lifecycle.DeployedStarted
	}

	return "", false
}

// blockSecondWriter adds a blocker to a plan without steps while two replicas of a program write the same data, because
// that state must not be reported as a success.
func (p *planner) blockSecondWriter(ctx context.Context, c *Plan) {
	// The error is ignored because nothing starts, so an unknown writer is no obstacle.
	machines, _ := p.containerVolumes(ctx, p.provider, c.Before, "")
	if refusal := describeSecondWriter(machines); refusal != "" {
		c.addBlocker(planline.Volume, refusal)
	}
}

// describeSecondWriter describes another replica of a machine's program that writes the same data, or returns "" if
// there is none.
func describeSecondWriter(machines []machineVolumes) i18n.Text {
	for _, m := range machines {
		for _, writer := range m.Writers {
			if writer.SameProgram {
				return writer.Text
			}
		}
	}

	return ""
}

// containerVolumes queries the volumes of the existing containers above and below a path that can write data.
func (h Handle) containerVolumes(
	ctx context.Context, provider platform.Provider, app managerd.App, path string,
) ([]machineVolumes, error) {
	if !h.Platform().ModelTarget {
		return nil, nil
	}

	keeper := platform.CapabilitiesOf(provider).VolumeKeeper
	if keeper == nil {
		return nil, nil
	}

	var machines []machineVolumes
	for _, st := range app.Statuses {
		isAffected := model.Within(path, st.Path) || model.Within(st.Path, path)
		if st.MachineID == "" || !isAffected {
			continue
		}

		properties := platform.ModelKeys(app.Requested[st.Path])
		if len(platform.WritableVolumes(properties)) == 0 {
			continue
		}

		maps.Copy(properties, provider.Properties(machineOf(st), nil))
		spec := target.Spec{Key: h.machineKey(h.Name, st), Properties: properties}
		volumes, err := keeper.Volumes(ctx, spec)
		if err != nil {
			return nil, err
		}

		machines = append(machines, machineVolumes{spec: spec, VolumePlan: volumes})
	}

	return machines, nil
}
