package deployment

import (
	"cmp"
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/secret"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment/backup"
	"github.com/roboconf/workbench/runtime/deployment/offsite"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/managerd/template"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/status"
	"github.com/roboconf/workbench/runtime/target"
)

// This file connects package offsite to a deployment.

// Data returns the data of the application and their backups. The deployment need not exist, see Planned.
func (h Handle) Data() offsite.Data {
	// The store is outside of the folder of the deployment, because volumes outlive the deployment.
	storeName := readableName(h.Name, h.Domain, h.Name) + ".json"

	return offsite.Data{
		Application: h.Name,
		Environment: h.Environment,
		Domain:      h.Domain,
		Host:        h.Host,
		Target:      h.Target,
		Store:       offsite.Store(filepath.Join(filepath.Dir(h.parentDir()), "data", storeName)),
		KeptDir:     filepath.Join(h.MachinesDir(), "kept"), // Package docker uses the same folder, see keptFile.
		Secret:      h.machineSecretReader(platform.OwnSecret),
		OpenHandler: func() (target.BackupHandler, func()) {
			provider := h.openProvider(nil)
			return platform.CapabilitiesOf(provider).BackupHandler, provider.Close
		},
	}
}

// DataFromThisHost is like Data, but its backups are read with the container engine of this host, also if the machines
// are in a cluster.
func (h Handle) DataFromThisHost(ctx context.Context) offsite.Data {
	data := h.Data()
	if !target.InCluster(h.Target) {
		return data
	}

	data.OpenHandler = func() (target.BackupHandler, func()) {
		lab := h.ForPlatform()
		lab.Target = nil

		local, _ := h.platforms.Default(ctx) // Without an engine, it has no handler for backups.
		provider := local.Open(lab)
		return platform.CapabilitiesOf(provider).BackupHandler, provider.Close
	}

	return data
}

// readBuiltFiles returns the template of the files of the application, with its images.
func (h Handle) readBuiltFiles() (*template.Template, error) {
	t, err := template.Read(h.Source)
	if err != nil {
		return nil, err
	}

	return h.completeTemplate(t, h.Source)
}

// addBackups adds the age of the backups and their alerts to a status.
func (h Handle) addBackups(st *api.Status, now time.Time) {
	if h.isAway() { // Another place makes the backups.
		return
	}

	backups, alerts := h.Data().Status(now)
	st.Backup = backups
	st.Alarms = append(slices.Clip(st.Alarms), alerts...)
}

// forgetData removes what belongs to the volumes of an application, after a user has removed all of them.
func (h Handle) forgetData(app string) error {
	// If the state cannot be saved, the generated secrets must stay, because data that need them may still exist.
	if err := h.Data().Forget(); err != nil {
		return err
	}

	if err := h.forgetMove(); err != nil {
		return err
	}

	return h.Generated().Remove(app)
}

// planServerData adds notes and blockers to the plan of one server or a cluster about anything that endangers its data.
func (p *planner) planServerData(ctx context.Context, c *Plan) {
	if !target.CanHaveBackups(p.Target) {
		return
	}

	change := offsite.Change{IsFirst: c.New, IsEmpty: c.Empty(), HasNewTargets: p.retargeted}
	for m := range platform.Machines(c.deployedFiles.App) {
		if c.Diff.Surge[m.Path] != "" { // A temporary copy has no data of its own.
			continue
		}

		properties, _ := platform.Described(c.deployedFiles.App.Graph, m, c.deployedFiles.Targets)
		change.Volumes = appendNew(change.Volumes, offsite.NamedVolumes(m.Path, properties))
		change.HostPaths = appendNew(change.HostPaths, platform.LeftHostPaths(properties, nil))
	}

	review := p.Data().Review(ctx, p.capabilities.BackupHandler, change)

	c.Notes = append(c.Notes, review.Notes...)
	c.Blockers = append(c.Blockers, review.Blockers...)
	c.secrets = appendNew(c.secrets, review.Secrets)
	c.dataLoss = review.Loss
}

// prepareServerData fetches what the first plan of a server needs in order to look for earlier backups.
func (s *Running) prepareServerData(ctx context.Context) error {
	handler := s.capabilities.BackupHandler
	if handler == nil || s.Present().Name != "" {
		return nil
	}
	return s.Current().Data().PrepareFirstPlan(ctx, handler)
}

// acceptServerData records what a user has confirmed about the data with a plan.
func (s *Running) acceptServerData(ctx context.Context, c Plan) error {
	if !target.CanHaveBackups(s.Target) || c.Empty() || c.release.Automatic() {
		return nil
	}
	return s.Current().Data().AcceptPlan(ctx, c.dataLoss)
}

// guardData wraps a handler so that, on one server or in a cluster, it refuses to create a machine whose data are gone.
func (s *Running) guardData(handler target.Handler) target.Handler {
	volumes := s.capabilities.BackupHandler
	if volumes == nil || !target.CanHaveBackups(s.Target) {
		return handler
	}

	return offsite.Guard{
		Handler: handler,
		Volumes: volumes,
		DataOf:  func(app string) offsite.Data { return s.forEvent(app).Current().Data() },
	}
}

// withRestoredFiles moves restored files into the deployment, then calls begin, which returns the number of a release.
// If the deployment stays empty, the files are set aside again.
func (s *Running) withRestoredFiles(begin func() (int, error)) (number int, err error) {
	data := s.Current().Data()
	if !data.HasRestoredAside() {
		return begin()
	}

	err = data.TakeRestored()
	if err == nil {
		number, err = begin()
	}

	hasBegun := err == nil && number != 0
	if hasApplication, _ := s.deploymentState(); !hasApplication && !hasBegun {
		err = errors.Join(err, data.SetRestoredAside())
	}

	return number, err
}

// backupScheduler returns the scheduler that makes the backups of the application.
func (s *Running) backupScheduler() offsite.Scheduler {
	data := s.Current().Data()

	// The secrets of the targets are those of the first application, which may be removed while the scheduler runs.
	data.Secret = func(name string) (string, error) { return s.Current().Data().Secret(name) }

	return offsite.Scheduler{
		Data:          data,
		Manager:       s.manager,
		Plans:         s.releases,
		Present:       s.Present,
		CheckAllowed:  s.Current().CheckServing,
		RunCommand:    s.runBackupCommand,
		BackUpManager: s.Backup,
		Log:           s.log,
	}
}

// runScheduledBackups makes the scheduled backups until ctx is canceled, the application is removed, or the manager
// stops.
func (s *Running) runScheduledBackups(ctx context.Context) {
	ctx, cancel := s.cancelOnShutdown(ctx)
	defer cancel()

	s.backupScheduler().Run(ctx)
}

// BackUpData makes a backup of the data and of the manager at the request of a user.
func (s *Running) BackUpData(ctx context.Context, progress func(i18n.Text)) error {
	ctx, cancel := s.cancelOnShutdown(ctx)
	defer cancel()

	return s.backupScheduler().BackUpNow(ctx, progress)
}

// runBackupCommand runs a command of the application for a backup, and waits for its result.
func (s *Running) runBackupCommand(ctx context.Context, command string) error {
	events := s.Feed().Subscribe(0, 0)
	defer events.Close()

	if err := s.Do(ctx, manager.RunCommand{Command: command, By: "backup"}); err != nil {
		return err
	}

	for {
		select {
		case <-ctx.Done():
			return ctx.Err()

		case event, isOpen := <-events.Events:
			if !isOpen {
				return cmp.Or(events.Err(), context.Canceled)
			}

			if name, origin := event.Run(); name != command || origin != status.FromUser.String() {
				continue
			}
			if event.Cause != "" {
				return i18n.Errorf("%s", event.Text)
			}

			return nil
		}
	}
}

// RestoreData replaces the data and the generated secrets of the application, see offsite.Data.Restore. The deployment
// need not exist, see Planned.
func (h Handle) RestoreData(ctx context.Context, o offsite.RestoreOptions) error {
	return h.Data().Restore(ctx, dataRestore{deployment: h, exists: o.Undeploy != nil, progress: o.Progress}, o)
}

// dataRestore implements offsite.Deployment for one restore.
type dataRestore struct {
	deployment Handle
	// exists is true if the deployment existed before the restore.
	exists   bool
	progress func(i18n.Text)
}

// ReplaceGeneratedSecrets overwrites the generated secrets that the backup has. Other secrets stay.
func (d dataRestore) ReplaceGeneratedSecrets(manifest backup.Manifest) error {
	f := d.deployment

	var generated []api.GeneratedSecret
	for _, s := range manifest.Applications[f.Name].Generated {
		generated = append(generated, api.GeneratedSecret(s))
	}

	return f.Generated().Overwrite(f.Name, generated)
}

// RestoreManager gives a new server the state of the previous manager. A server that has a deployment only gets the
// secrets that it lacks.
func (d dataRestore) RestoreManager(ctx context.Context, stage target.Stage, manifest backup.Manifest) error {
	f := d.deployment

	sharedSecrets, err := secret.Own(os.Getenv)
	if err != nil {
		return err
	}

	r := restoration{manifest: manifest, options: RestoreOptions{
		Source:          f.Source,
		Environment:     f.Environment,
		WithoutMachines: true,
		WithData:        true,
		Domain:          f.Domain,
		Secrets:         sharedSecrets,
		Target:          func() (platform.Kind, map[string]string, error) { return f.Machines, f.Target, nil },
		Confirm:         func(Record) error { return nil },
	}}

	if d.exists {
		if err := r.addSharedSecrets(); err != nil {
			return err
		}
		err = r.addMissingSecrets(f.Secrets().Own, manifest.Applications[f.Name].Secrets)
	} else {
		err = offsite.ReadFile(ctx, stage, offsite.ManagerFile, func(archive io.Reader) (err error) {
			_, r.notes, err = f.OnHost().Restore(ctx, archive, r.options)
			r.addNote("the tokens in the backup work again, also those that were removed after it")
			return err
		})
	}
	if err != nil {
		return err
	}

	for _, note := range r.notes {
		d.progress(note)
	}

	return nil
}

// IsEmpty reports whether the deployment is known to have no application.
func (d dataRestore) IsEmpty(ctx context.Context) bool {
	app, err := d.deployment.App(ctx)
	return err == nil && app.Name == "" && len(d.deployment.More) == 0
}
