package deployment

import (
	"context"
	"maps"
	"path/filepath"
	"slices"

	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/secret"
	"github.com/roboconf/workbench/internal/sys/disk"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/environment"
	"github.com/roboconf/workbench/runtime/manager/automation"
)

// ErrNoHeartbeat means that the environment names no URL for a heartbeat.
var ErrNoHeartbeat = i18n.Errorf("no heartbeat is set up")

// Monitored is an application as Options.Monitor sees it.
type Monitored struct{ trackedApp }

// runMonitor looks for incidents until ctx is canceled. A lab has none, because failures are part of the work there.
func (s *Running) runMonitor(ctx context.Context) {
	if s.opt.Monitor != nil && s.Current().Environment != "" {
		s.opt.Monitor(ctx, Monitored{trackedApp{s}})
	}
}

// IsSiteHanging reports whether visitors of the application get no response. It may take some time.
func (m Monitored) IsSiteHanging(ctx context.Context) bool { return m.current().site.IsHanging(ctx) }

// Releases returns the releases that are kept, oldest first.
func (m Monitored) Releases() ([]api.Release, error) {
	return m.opened.releases.Describe(m.Present())
}

// ChangeIncidents opens, updates or resolves incidents, and returns when the manager has stored that.
func (m Monitored) ChangeIncidents(ctx context.Context, changes []automation.IncidentChange) error {
	s := m.current()
	if s.Current().isAway() { // The alerts would be taken for those of the place that serves.
		return nil
	}

	return s.manager.ChangeIncidents(ctx, s.Name, changes)
}

// Disks returns the disk with the state of the manager, and the other disks of a container engine on the same host.
func (m Monitored) Disks(ctx context.Context) []disk.Disk {
	s := m.current()

	var disks []disk.Disk
	dir := s.Current().parentDir()
	if space, isKnown := disk.Measure(dir); isKnown {
		disks = append(disks, disk.Disk{Dir: filepath.Dir(dir), Space: space})
	}

	lister := s.capabilities.DiskLister
	if lister == nil {
		return disks
	}

	ofEngine, _ := lister.Disks(ctx) // If the engine is down, its services have the incidents.
	for _, d := range ofEngine {
		if !slices.ContainsFunc(disks, func(other disk.Disk) bool { return other.Device == d.Device }) {
			disks = append(disks, d)
		}
	}

	return disks
}

// SendHeartbeat requests the heartbeat URL of the environment, unless the manager hangs.
func (m Monitored) SendHeartbeat(ctx context.Context) error {
	s := m.current()

	if s.Current().CheckServing() != nil { // A heartbeat would hide that no place serves.
		return ErrNoHeartbeat
	}

	p, err := s.trustedPreferences()
	if err != nil || p.All()[targetkeys.AlarmHeartbeat] == "" { // Alerts report preferences that cannot be used.
		return ErrNoHeartbeat
	}

	hook, err := p.Webhook(targetkeys.AlarmHeartbeat, s.resolvePreference)
	if err != nil {
		return err
	}

	if err := s.manager.Sync(ctx); err != nil {
		return err
	}

	return hook.Ping(ctx, s.Name)
}

// alarmSecrets returns the names of the secrets that the planned environment needs to send alerts.
func (p *planner) alarmSecrets() []string {
	if p.Environment == "" {
		return nil
	}

	e, _ := environment.Open(p.plannedSettingsDir(), p.Environment) // An environment without a file has none.
	return secret.NamesIn(slices.Sorted(maps.Values(e.Alarms))...)
}
