package deployment

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/planline"
	"github.com/roboconf/workbench/runtime/deployment/release"
	"github.com/roboconf/workbench/runtime/deployment/removal"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/managerd"
	"github.com/roboconf/workbench/runtime/plan"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/target"
)

// checkMoves adds a warning to c for each machine that would start on a host without its data. Only a plan that a user
// starts can allow such a move, so a resumed rollout gets a blocker. The loss of disposable data is cleared.
func (p *planner) checkMoves(c *Plan, files release.Choice) {
	for k, m := range c.moves {
		c.Notes = append(c.Notes, planline.Warningf("%s: %s", m.Path, m.Loss))

		switch app := c.deployedFiles.App; {
		case files.Resumes:
			c.Blockers = append(c.Blockers, i18n.Textf(
				"the rollout in progress cannot move %s; abort it with roboconf do abort rollout, then deploy again",
				m.Path))
		case !m.Foreign &&
			isDisposable(app.Graph, model.Find(app.Instances, m.Path), p.environmentChanges(files).Disposable):
			c.moves[k].Loss = ""
		}
	}
}

// addMoveLosses marks p as a plan that loses data, and requires confirmation, if a machine moves without its data.
func (c Plan) addMoveLosses(p *api.Plan) {
	for _, m := range c.moves {
		if m.Loss == "" {
			continue
		}

		at := slices.IndexFunc(p.Steps, func(s api.Step) bool { return s.Path == m.Path })
		if at < 0 {
			at = len(p.Steps)
			p.Steps = append(p.Steps, api.Step{Do: plan.Start.String(), Path: m.Path, Reason: m.Loss})
		}

		p.Steps[at].Loss = m.Loss
		p.LosesData = true
		p.Confirm = c.environment
	}
}

// digestWithMoves mixes the moves into the digest of the steps, so that confirming a plan without them does not confirm
// them.
func (c Plan) digestWithMoves(digest string) string {
	for _, m := range c.moves {
		sum := sha256.Sum256(fmt.Appendf(nil, "%s %q %q %t", digest, m.Path, m.Host, m.Foreign))
		digest = hex.EncodeToString(sum[:len(digest)/2])
	}
	return digest
}

// allowMoves lets the machines of a confirmed plan start without their data. The manager is told first, so that no job
// counts as done on an empty database.
func (s *Running) allowMoves(ctx context.Context, c Plan) error {
	keeper := s.capabilities.HostKeeper
	if keeper == nil || c.release.Automatic() {
		return nil
	}

	for _, m := range c.moves {
		if _, known := c.Before.Status(m.Path); !known {
			continue
		}

		if _, err := s.manager.Do(ctx, s.Name, manager.LoseVolumes{Path: m.Path}); err != nil {
			return err
		}
	}

	return keeper.Hosts().AllowMoves(s.Name, c.moves)
}

// MachineOn returns the machine on an SSH host. host is either the name that the target uses, or the path of the
// machine.
func (s *Running) MachineOn(host string) (target.Spec, error) {
	if named, err := targetkeys.ParseHost(host); err == nil && !strings.HasPrefix(host, "/") {
		host = named.ID()
	}

	f := s.Current()
	app, _ := s.manager.App(s.Name)
	var others []string
	for _, st := range app.Statuses {
		if st.MachineID == "" || !f.platforms.ForTarget(s.provider.Properties(machineOf(st), nil)).HostsStay {
			continue
		}
		if st.MachineID == host || st.Path == host {
			return f.specOf(s.provider, app, st)
		}
		others = append(others, st.Path+" = "+st.MachineID)
	}

	if others == nil {
		return target.Spec{}, errNoHosts
	}

	return target.Spec{}, api.ErrBadRequest.Errorf("%s is not the host of a machine; the hosts are: %s",
		host, strings.Join(others, ", "))
}

var errNoHosts = api.ErrBadRequest.Errorf("no machine of this deployment has an SSH host of its own")

// GiveUp undeploys a machine that MachineOn returned without the help of its host, and waits until the manager has
// finished.
func (s *Running) GiveUp(ctx context.Context, machine target.Spec) (api.LostHost, error) {
	lost := api.LostHost{Host: machine.ID, Path: machine.Key.Scope}
	for _, v := range targetkeys.VolumesOf(machine.Properties) {
		lost.Folders = append(lost.Folders, v.Folder)
	}

	keeper := s.capabilities.HostKeeper
	if keeper == nil {
		return lost, errNoHosts
	}

	return lost, s.Audit(ctx, "give up the host "+lost.Host, func() error {
		if err := keeper.Hosts().GiveUp(ctx, machine); err != nil {
			return err
		}
		return s.undeployMachine(ctx, machine.Key)
	})
}

// undeployMachine undeploys a machine and waits for the result. If an attempt is already in progress, it first waits
// for that attempt.
func (s *Running) undeployMachine(ctx context.Context, key target.Key) error {
	var st manager.Status
	gone := func() bool { return st.Gen != key.Gen || st.State == lifecycle.NotDeployed }
	settled := func(a managerd.App) bool {
		st, _ = a.Status(key.Scope)
		return gone() || st.State != lifecycle.Undeploying
	}

	if err := s.manager.Wait(ctx, s.Name, settled); err != nil || gone() {
		return err
	}

	before := st.Since

	if _, err := s.manager.Do(ctx, s.Name, manager.UndeployAll{Path: key.Scope, Now: true}); err != nil {
		return err
	}

	failed := func() bool {
		return st.Failure != nil && st.Failure.Operation == manager.EndMachine && st.Since.After(before)
	}
	err := s.manager.Wait(ctx, s.Name, func(a managerd.App) bool { return settled(a) && (gone() || failed()) })
	if err != nil || gone() {
		return err
	}

	return i18n.Errorf("%s: %s", key.Scope, st.Failure.Words())
}

// HostVolumes returns the folders that the machines of the application left on the hosts of its environment. The
// deployment need not exist any more, see Planned.
func (h Handle) HostVolumes(ctx context.Context) ([]removal.CloudVolume, error) {
	return h.listHostVolumes(ctx, true)
}

// listHostVolumes asks the hosts for the unused volumes of the application. Unless always is true, it only asks if the
// deployment is known to have had volumes there.
func (h Handle) listHostVolumes(ctx context.Context, always bool) (list []removal.CloudVolume, err error) {
	provider := h.openProvider(nil)
	defer provider.Close()

	keeper := platform.CapabilitiesOf(provider).HostKeeper
	if keeper == nil || (!always && !keeper.Hosts().HasVolumes(h.Name)) {
		return nil, nil
	}

	free, err := keeper.Hosts().FreeVolumes(ctx, h.Name)
	for _, v := range free {
		list = append(list, removal.NewCloudVolume(v.Volume, v.Remove))
	}

	return list, err
}
