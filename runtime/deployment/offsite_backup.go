package deployment

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"io"
	"path"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment/offsite"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/status"
	"github.com/roboconf/workbench/runtime/target"
)

const (
	backupTimeout = 12 * time.Hour
	backupPoll    = 2 * time.Second
)

// keepBackups makes the scheduled backups and sends their alarms, until ctx or the deployment ends.
func (s *Running) keepBackups(ctx context.Context) {
	settings, err := s.Current().backupSettings() // other settings get another manager
	if err != nil {
		return
	}

	ctx, cancel := s.untilEnd(ctx)
	defer cancel()

	var work sync.WaitGroup
	defer work.Wait()

	work.Go(func() { s.sendBackupAlarms(ctx) })

	for store := s.Current().dataState(); target.Pause(ctx, backupPoll) == nil; {
		now := time.Now()
		st, err := store.Read()
		if err == nil && (st.Place != settings.Address || st.Series == "") && s.readyForBackup() == nil {
			st, err = store.Change(ctx, func(st *offsite.State) {
				*st = st.For(settings.Storage, now)
				if st.Series == "" {
					st.Accept(nil, now)
				}
			})
		}

		due := st.For(settings.Storage, now).Due(settings, now)
		if err != nil || due.IsZero() || due.After(now) || s.readyForBackup() != nil { // the status has an alarm
			continue
		}

		if err := s.BackUpData(ctx, false, func(i18n.Text) {}); err != nil {
			s.log.Warn("back up the data", "error", err)
			_ = target.Pause(ctx, time.Minute) // a full disk may not have taken the failure
		}
	}
}

// sendBackupAlarms sends the alarms about backups when there are more of them, and once a day.
func (s *Running) sendBackupAlarms(ctx context.Context) {
	var next time.Time
	for sent := 0; target.Pause(ctx, time.Minute) == nil; {
		var st api.Status
		now := time.Now()
		s.Current().addBackups(&st, now)
		if len(st.Alarms) > sent || (len(st.Alarms) > 0 && now.After(next)) {
			next = now.Add(24 * time.Hour)
			if err := s.manager.SendAlarm(ctx, s.Name, rand.Text(), i18n.Join("; ", st.Alarms...)); err != nil {
				s.log.Warn("send an alarm about backups", "error", err)
				next = now.Add(15 * time.Minute)
			}
		}

		sent = len(st.Alarms)
	}
}

var (
	errDataMove   = i18n.Errorf("machines are being changed; try again when that is done")
	errIncomplete = i18n.Errorf("the backup is stored, but incomplete")
)

// readyForBackup returns an error while data may be on their way from one machine to the next.
func (s *Running) readyForBackup() error {
	app, _ := s.manager.App(s.Name)
	changes := func(st manager.Status) bool {
		return st.Machine && (st.State == lifecycle.Deploying || st.State == lifecycle.Undeploying)
	}
	switch r := app.Rollout; {
	case app.Name == "" || app.All(lifecycle.NotDeployed):
		return i18n.Errorf("nothing is deployed, so no backup is made")
	case r.ID != 0 && r.State == manager.RolloutRunning && r.Stage == "" && !r.Settling(),
		slices.ContainsFunc(app.Statuses, changes):
		return errDataMove
	}

	return nil
}

// BackUpData makes a backup of the data and of the manager. Only a user's request replaces a repository that is gone.
func (s *Running) BackUpData(ctx context.Context, requested bool, progress func(i18n.Text)) error {
	f := s.Current()
	settings, err := f.backupSettings()
	if err = cmp.Or(err, s.readyForBackup()); err != nil {
		return err
	}

	ctx, cancel := s.untilEnd(ctx)
	defer cancel()

	within, stop := context.WithTimeout(ctx, backupTimeout)
	defer stop()

	r, o, err := f.repository("")
	o.Exclusive = true
	if err == nil {
		err = f.withStage(within, o, func(h target.BackupHandler, stage target.Stage) error {
			r.Stage = stage
			return s.backUpTo(within, h, r, requested, progress)
		})
	}

	if err == nil || ctx.Err() != nil || errors.Is(err, errDataMove) || errors.Is(err, errIncomplete) {
		return err
	}

	_, unstored := f.dataState().Change(ctx, func(st *offsite.State) {
		*st = st.For(settings.Storage, time.Now())
		st.Failed, st.Failure = time.Now(), i18n.FromError(err)
	})

	return errors.Join(err, unstored)
}

func (s *Running) backUpTo(
	ctx context.Context, h target.BackupHandler, r offsite.Repository, requested bool, progress func(i18n.Text),
) error {
	f := s.Current()
	st, err := f.dataState().Change(ctx, func(st *offsite.State) {
		*st = st.For(r.Storage, time.Now())
		if st.Series == "" {
			st.Accept(nil, time.Now())
		}
	})

	r.Key = st.Key

	if err == nil {
		err = r.Connect(ctx)
	}

	create := errors.Is(err, offsite.ErrNone)
	switch {
	case errors.Is(err, api.ErrBackupKey):
		return i18n.Errorf("%s has the backups of another server, which stay as they are: restore them with roboconf "+
			"backup restore, or name another folder in the line backup", r.Address)
	case create && st.HasBackups() && !requested:
		return i18n.Errorf("the earlier backups in %s are gone; roboconf backup now begins anew", r.Address)
	case create:
		progress(i18n.Textf("this is the first backup in %s", r.Address))
	case err != nil:
		return err
	}

	m, err := s.collect(ctx, h, r, progress)
	if err == nil {
		err = offsite.WriteFile(ctx, r, offsite.ManagerFile, func(w io.Writer) error { return s.Backup(ctx, w) })
	}

	if err == nil {
		progress(i18n.Textf("sending the backup to %s", r.Address))
		err = r.Save(ctx, create, f.Host, m)
	}

	if err == nil {
		_, err = f.dataState().Change(ctx, func(st *offsite.State) { st.Stored(m, time.Now()) })
	}

	if err == nil && m.Unsaved != "" { // it must not displace a good one
		return i18n.Errorf("%w: %s", errIncomplete, m.Unsaved)
	}
	if err != nil || create {
		return err
	}

	return r.Prune(ctx, m)
}

// collect fills a stage with the data and their manifest. Plans wait meanwhile.
func (s *Running) collect(
	ctx context.Context, h target.BackupHandler, stage target.Stage, progress func(i18n.Text),
) (m offsite.Manifest, err error) {
	if err := s.releases.Lock(ctx); err != nil {
		return m, err
	}

	defer s.releases.Unlock()

	f := s.Current()
	app := s.Present()
	st, err := f.dataState().Read()
	inModel := slices.DeleteFunc(slices.Clone(st.Volumes), func(v target.NamedVolume) bool {
		return !slices.ContainsFunc(app.Statuses, func(m manager.Status) bool { // containers hold their volumes
			return m.Machine && m.State == lifecycle.NotDeployed && (v.Path == m.Path || v.Path == "/")
		})
	})

	if err = cmp.Or(err, s.readyForBackup(), f.checkData(ctx, h, inModel)); err != nil {
		return m, err
	}

	m = offsite.Manifest{
		Time:        time.Now().UTC(),
		Application: f.Name,
		Environment: f.Environment,
		Series:      st.Series,
		Key:         st.Key,
		Branch:      st.Branch,
	}

	o := target.CollectOptions{Pausing: func(paths []string) func() {
		excusing, stop := context.WithCancel(context.WithoutCancel(ctx))
		var work sync.WaitGroup
		work.Go(func() { s.manager.ExcuseSilence(excusing) })

		began := time.Now()
		return func() {
			stop()
			work.Wait()
			took := time.Since(began).Round(10 * time.Millisecond)
			progress(i18n.Textf("paused for %s: %s", took.String(), api.Few(paths)))
		}
	}}

	for _, d := range dumpsOf(app) {
		progress(i18n.Textf("dumping the databases of %s", d.machine))
		if err := s.runToEnd(ctx, d.command); err != nil {
			progress(i18n.Textf("the backup has the files of %s, but no new dump: %v", d.machine, err))
		}
	}

	for _, i := range app.Statuses {
		if !i.Machine && i.State != lifecycle.NotDeployed {
			o.Instances = append(o.Instances, i.Path)
		}
	}

	got, err := stage.Collect(ctx, o)
	if err != nil {
		return m, i18n.Errorf("copy the data: %w", err)
	}

	m.Parts = got.Parts
	m.Unsaved = i18n.Join("; ", got.Unsaved...)
	m.Omitted = got.Omitted

	return m, m.Write(ctx, stage)
}

// dumpCommand is a command that makes a dump.
type dumpCommand struct{ machine, command string }

// dumpsOf finds the started servers of the catalogue that have their command for backups. A restore starts from their
// files, because dumps lack what was made by hand. Dumps serve another version of the server, or one database.
func dumpsOf(app api.App) (list []dumpCommand) {
	for at, i := range model.Walk(app.Instances) {
		line := "create " + i.Component + "Backup as backup_job under " + at
		n := slices.IndexFunc(app.Automation.Scripts, func(s model.Script) bool {
			return strings.HasPrefix(s.Name, "commands/"+strings.ToLower(i.Component)+"-backup") &&
				slices.Contains(strings.Split(s.Text, "\n"), line)
		})
		if st, _ := app.Status(at); n < 0 || st.State != lifecycle.DeployedStarted {
			continue
		}

		list = append(list, dumpCommand{
			model.Parent(at), strings.TrimSuffix(path.Base(app.Automation.Scripts[n].Name), ".commands"),
		})
	}

	return list
}

// runToEnd runs a command, and returns its failure.
func (s *Running) runToEnd(ctx context.Context, command string) error {
	events := s.Feed().Subscribe(0, 0)
	defer events.Close()

	if err := s.Do(ctx, manager.RunCommand{Command: command, By: "backup"}); err != nil {
		return err
	}

	for {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case e, open := <-events.Events:
			switch name, origin := e.Run(); {
			case !open:
				return cmp.Or(events.Err(), context.Canceled)
			case name != command || origin != status.FromUser.String():
			case e.Cause != "":
				return i18n.Errorf("%s", e.Text)
			default:
				return nil
			}
		}
	}
}
