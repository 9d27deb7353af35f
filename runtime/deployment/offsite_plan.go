package deployment

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path"
	"slices"
	"time"

	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/planline"
	"github.com/roboconf/workbench/runtime/deployment/offsite"
	"github.com/roboconf/workbench/runtime/plan"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/target"
)

// serverData is what a plan knows of the data on one server.
type serverData struct {
	loss    i18n.Text // why data are expected that the machines do not get; "" if they get all
	empty   []target.NamedVolume
	unknown bool // the backups could not be asked, so the plan is made again when it is applied
}

// confirm makes a plan that starts without expected data need the consent of one that loses data.
func (d serverData) confirm(p *api.Plan, environment string) {
	if d.loss != "" {
		// the consent to an open rollout does not cover it
		p.Confirm = environment
		p.LosesData = true
		p.Rollout = nil
		p.Steps = append(p.Steps, api.Step{Do: plan.Start.String(), Path: d.empty[0].Path, Loss: d.loss})
	}
}

// digest changes that of such a plan, so that one which was read before the loss does not confirm it.
func (d serverData) digest(steps string) string {
	if d.loss == "" {
		return steps
	}
	return fmt.Sprintf("%.*s", len(steps), fmt.Sprintf("%x", sha256.Sum256(fmt.Append(nil, steps, d.empty, d.unknown))))
}

// namedVolumes returns the volumes in the properties of a machine.
func namedVolumes(machine string, properties map[string]string) (list []target.NamedVolume) {
	properties = model.WithDockerNames(properties)
	for _, item := range targetkeys.Items(properties[model.DockerVolumes]) {
		if name, _, err := targetkeys.ParseVolume(item); err == nil {
			list = append(list, target.NamedVolume{Path: machine, Name: name})
		}
	}

	for _, v := range image.Mounts(properties) {
		if v.Kind == image.Named && !v.Definition.External { // no backup has those
			list = append(list, target.NamedVolume{Path: "/", Name: v.Source})
		}
	}

	return list
}

func volumeNames(list []target.NamedVolume) string {
	var names []string
	for _, v := range list {
		names = append(names, path.Join(v.Path, v.Name)[1:])
	}
	return api.Few(names)
}

// planServerData adds to the plan of one server what endangers its data.
func (f *Record) planServerData(ctx context.Context, where platform.Provider, c *Plan) {
	h, ok := where.Handler().(target.BackupHandler)

	if !target.OnOneServer(f.Target) {
		return
	}

	var wanted []target.NamedVolume
	var mounted []string
	for m := range platform.Machines(c.named.App) {
		properties, _ := platform.Described(c.named.App.Graph, m, c.named.Targets)
		wanted = appendNew(wanted, namedVolumes(m.Path, properties))
		mounted = appendNew(mounted, platform.LeftHostPaths(properties, nil))
	}

	s, invalid := offsite.Read(f.Target)
	if invalid != nil {
		c.Blockers = append(c.Blockers, i18n.FromError(invalid))
		return
	} else if !ok { // the server is not prepared yet
		c.Notes = append(c.Notes, backupNotes(s, wanted, mounted)...)
		return
	}

	st, err := f.dataState().Read()
	var existing []target.NamedVolume
	if err == nil && len(st.Volumes) > 0 {
		existing, err = h.NamedVolumes(ctx, f.dataKey())
	}

	if err != nil {
		c.Blockers = append(c.Blockers, i18n.FromError(err))
		return
	}

	c.secrets = appendNew(c.secrets, s.Secrets())

	if !c.Empty() || f.retargeted {
		c.Notes = append(c.Notes, backupNotes(s, wanted, mounted)...)
	}

	if c.Empty() {
		return
	}

	c.server = expectedData(st, wanted, existing)

	if c.New && st.Series == "" && s.Kind != offsite.Nowhere {
		f.findEarlierBackups(ctx, h, c, s, st)
	}

	if c.server.loss != "" {
		c.server.loss = i18n.Textf("%s; to get the data back: roboconf backup restore --at %s",
			c.server.loss, f.Environment)
		c.Notes = append(c.Notes, planline.Warningf(c.server.loss))
	}
}

var allData = []target.NamedVolume{{Path: "/"}}

// expectedData compares the volumes of a model with those that are recorded.
func expectedData(st offsite.State, wanted, existing []target.NamedVolume) serverData {
	vanished := st.Vanished(wanted, existing)
	added := offsite.Without(wanted, existing)
	switch unused := offsite.Without(st.Volumes, wanted); {
	case st.Restoring:
		return serverData{
			empty: slices.Concat(allData, vanished),
			loss:  "a restore was interrupted, so data may be missing",
		}
	case len(vanished) > 0:
		return serverData{empty: vanished, loss: i18n.Textf("volumes with data are gone, and would start empty: %s",
			volumeNames(vanished))}
	case st.Restored && len(added) > 0 && len(unused) > 0:
		return serverData{empty: added, loss: i18n.Textf("the backup has the volumes %s, but these files use %s, "+
			"which would start empty", volumeNames(unused), volumeNames(added))}
	}

	return serverData{}
}

// findEarlierBackups asks the place for the first plan of a server. A repository with another key counts too.
func (f *Record) findEarlierBackups(
	ctx context.Context, h target.BackupHandler, c *Plan, s offsite.Settings, st offsite.State,
) {
	admitted := s.Kind != offsite.SFTP || st.Key != ""
	c.server.unknown = !admitted || len(f.missingSecrets(s.Secrets())) > 0 || !h.CanStage(ctx)
	if c.server.unknown {
		return
	}

	switch err := f.readBackups(ctx, cmp.Or(st.Key, "none"), false, func(offsite.Repository) error { return nil }); {
	case err == nil || errors.Is(err, api.ErrBackupKey):
		c.server = serverData{empty: allData, loss: i18n.Textf(
			"%s has backups of this environment, but this server would start without data", s.Address)}
	case !errors.Is(err, offsite.ErrNone):
		c.server = serverData{empty: allData, unknown: true, loss: i18n.Textf(
			"this server would start without data, and it is not known whether there are backups: %v", err)}
	}
}

func backupNotes(s offsite.Settings, volumes []target.NamedVolume, mounted []string) (notes []planline.Line) {
	switch {
	case s.Kind == offsite.Nowhere && len(volumes) > 0:
		notes = append(notes, planline.Warningf("the volumes %s have no backup, and are lost with the server: "+
			"write backup = sftp://USER@HOST/FOLDER into the environment", volumeNames(volumes)))
	case s.Kind == offsite.Folder:
		notes = append(notes, planline.Warningf("the backups in %s are lost with the server, unless that folder is "+
			"stored elsewhere: use SFTP or S3", s.Address))
	case s.Kind == offsite.SFTP:
		notes = append(notes, planline.Notef("backups go to %s; the server gets a key for SFTP there", s.Address))
	case s.Kind == offsite.S3:
		notes = append(notes, planline.Notef("backups go to %s", s.Address))
	}

	if s.Kind != offsite.Nowhere && len(mounted) > 0 {
		notes = append(notes, planline.Warningf("mounted paths of the server are in no backup: %s", api.Few(mounted)))
	}

	return notes
}

// prepareServerData gets what the first plan of a server needs to ask for earlier backups: a key, and the image.
func (s *Running) prepareServerData(ctx context.Context) error {
	f := s.Current()
	h, ok := s.provider.Handler().(target.BackupHandler)
	if _, none := f.backupSettings(); none != nil || !ok || s.Present().Name != "" {
		return nil
	}

	if _, err := f.dataState().Change(ctx, func(*offsite.State) {}); err != nil || h.CanStage(ctx) {
		return err
	}

	return f.withStage(ctx, target.StageOptions{}, func(target.BackupHandler, target.Stage) error { return nil })
}

// acceptServerData records what a user has confirmed with a plan.
func (s *Running) acceptServerData(ctx context.Context, c Plan) (err error) {
	if f := s.Current(); target.OnOneServer(f.Target) && !c.Empty() && !c.release.Automatic() {
		_, err = f.dataState().Change(ctx, func(st *offsite.State) { st.Accept(c.server.empty, time.Now()) })
	}
	return err
}

// forgetData is called when a user has removed all volumes. The key stays, because the backups do.
func (f Record) forgetData(app string) (err error) {
	if store := f.dataState(); !isMissing(string(store)) {
		_, err = store.Change(context.Background(), func(st *offsite.State) {
			st.Volumes = nil
			st.Series = ""
			st.Restoring = false
		})
	}

	return cmp.Or(err, os.RemoveAll(f.restoredDir()), f.Generated().Remove(app))
}

// checkData returns an error unless some volumes have the data that are expected of them.
func (f Record) checkData(ctx context.Context, h target.BackupHandler, wanted []target.NamedVolume) error {
	st, err := f.dataState().Read()
	existing, unknown := h.NamedVolumes(ctx, f.dataKey())
	st.Restored = false // that concerns a whole model

	loss := expectedData(st, wanted, existing).loss
	if err = cmp.Or(err, unknown); err != nil || loss == "" {
		return err
	}

	return &target.Error{
		Op:     i18n.Key("find the data"),
		Target: f.Environment,
		Class:  target.Invalid,
		Err:    i18n.Errorf("%s", loss),
		Fix:    "run roboconf backup restore, or confirm the plan of roboconf push",
	}
}

// dataGuard records the volumes of new machines, and creates none whose data are gone. Repairs have no plan.
type dataGuard struct {
	target.Handler
	volumes target.BackupHandler
	record  func(app string) Record
}

func (s *Running) guardData(h target.Handler) target.Handler {
	volumes, ok := s.provider.Handler().(target.BackupHandler)
	if !ok || !target.OnOneServer(s.Target) {
		return h
	}
	return dataGuard{h, volumes, func(app string) Record { return s.about(app).Current() }}
}

func (g dataGuard) Create(ctx context.Context, spec target.Spec) (target.Machine, error) {
	f := g.record(spec.Key.App)
	wanted := namedVolumes(spec.Key.Scope, spec.Properties)
	if err := f.checkData(ctx, g.volumes, wanted); err != nil {
		return target.Machine{Key: spec.Key}, err
	}

	m, err := g.Handler.Create(ctx, spec)
	if m.ID == "" || len(wanted) == 0 {
		return m, err
	}

	_, unstored := f.dataState().Change(ctx, func(st *offsite.State) { st.Volumes = appendNew(st.Volumes, wanted) })
	return m, cmp.Or(err, unstored)
}
