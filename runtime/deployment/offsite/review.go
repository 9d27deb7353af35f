package offsite

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"path"
	"slices"
	"time"

	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/planline"
	"github.com/roboconf/workbench/runtime/plan"
	"github.com/roboconf/workbench/runtime/target"
)

// Loss describes the data that are expected on a server, but that the machines of a plan would not get. The zero value
// means that they get all their data.
type Loss struct {
	reason       i18n.Text
	emptyVolumes []target.NamedVolume
	isUncertain  bool
}

// allData stands for all volumes of an application.
var allData = []target.NamedVolume{{Path: "/"}}

// IsUncertain reports whether the storage of the backups could not be asked. Such a plan must be made again when it is
// applied.
func (l Loss) IsUncertain() bool { return l.isUncertain }

// RequireConsent marks a plan that starts without expected data as one that loses data, so that the user must confirm
// it.
func (l Loss) RequireConsent(p *api.Plan, environment string) {
	if l.reason == "" {
		return
	}

	p.Confirm = environment
	p.LosesData = true
	p.Rollout = nil // The consent to an open rollout does not cover the loss.
	p.Steps = append(p.Steps, api.Step{Do: plan.Start.String(), Path: l.emptyVolumes[0].Path, Loss: l.reason})
}

// Digest mixes the loss into the digest of a plan, so that a plan that was read before the loss does not confirm it.
func (l Loss) Digest(planDigest string) string {
	if l.reason == "" {
		return planDigest
	}

	sum := sha256.Sum256(fmt.Append(nil, planDigest, l.emptyVolumes, l.isUncertain))
	return fmt.Sprintf("%.*s", len(planDigest), fmt.Sprintf("%x", sum))
}

// findLoss compares the volumes that a model wants with those that are recorded and those that exist.
func findLoss(st State, wanted, existing []target.NamedVolume) Loss {
	vanished := st.Vanished(wanted, existing)
	added := Without(wanted, existing)
	unused := Without(st.Volumes, wanted)

	switch {
	case st.Restoring:
		return Loss{
			emptyVolumes: slices.Concat(allData, vanished),
			reason:       "a restore was interrupted, so data may be missing",
		}

	case len(vanished) > 0:
		return Loss{
			emptyVolumes: vanished,
			reason:       i18n.Textf("volumes with data are gone, and would start empty: %s", volumeNames(vanished)),
		}

	case st.Restored && len(added) > 0 && len(unused) > 0:
		return Loss{
			emptyVolumes: added,
			reason: i18n.Textf("the backup has the volumes %s, but these files use %s, which would start empty",
				volumeNames(unused), volumeNames(added)),
		}
	}

	return Loss{}
}

// Change describes a plan to Data.Review.
type Change struct {
	// Volumes lists the named volumes of the wanted machines, and HostPaths the paths of the server that they mount.
	Volumes   []target.NamedVolume
	HostPaths []string

	IsFirst bool
	// IsEmpty is true if the deployment is up to date.
	IsEmpty bool
	// HasNewTargets is true if the environment differs from the stored one.
	HasNewTargets bool
}

// Review is what a plan says about the data on one server.
type Review struct {
	Notes    []planline.Line
	Blockers []i18n.Text
	// Secrets lists the secrets that the backups need.
	Secrets []string
	Loss    Loss
}

// Review returns what endangers the data in a change of one server. handler is nil if the server is not prepared yet.
func (d Data) Review(ctx context.Context, handler target.BackupHandler, change Change) Review {
	settings, err := Read(d.Target)
	if err != nil {
		return Review{Blockers: []i18n.Text{i18n.FromError(err)}}
	}

	notes := backupNotes(settings, change.Volumes, change.HostPaths)
	if handler == nil {
		return Review{Notes: notes}
	}

	var existing []target.NamedVolume
	st, err := d.Store.Read()
	if err == nil && len(st.Volumes) > 0 {
		existing, err = handler.NamedVolumes(ctx, d.key())
	}
	if err != nil {
		return Review{Blockers: []i18n.Text{i18n.FromError(err)}}
	}

	review := Review{Secrets: settings.Secrets()}
	if !change.IsEmpty || change.HasNewTargets {
		review.Notes = notes
	}
	if !change.IsFirst {
		d.checkNewS3(ctx, handler, settings, st, &review)
	}
	if change.IsEmpty {
		return review
	}

	review.Loss = findLoss(st, change.Volumes, existing)
	if change.IsFirst && st.Series == "" && settings.Kind != Nowhere {
		d.checkEarlierBackups(ctx, handler, settings, st, &review.Loss)
	}

	if review.Loss.reason != "" {
		review.Loss.reason = i18n.Textf("%s; to get the data back: roboconf backup restore -e %s",
			review.Loss.reason, d.Environment)
		review.Notes = append(review.Notes, planline.Warningf(review.Loss.reason))
	}

	return review
}

// checkEarlierBackups updates the loss of the first plan of a server if the storage has backups, or may have some. A
// repository with another key counts too.
func (d Data) checkEarlierBackups(
	ctx context.Context, handler target.BackupHandler, settings Settings, st State, loss *Loss,
) {
	canLogIn := settings.Kind != SFTP || st.Key != ""
	if !canLogIn || len(d.missingSecrets(settings)) > 0 || !handler.CanStage(ctx) {
		loss.isUncertain = true
		return
	}

	err := d.withRepository(ctx, cmp.Or(st.Key, "none"), false, func(Repository) error { return nil })
	switch {
	case err == nil || errors.Is(err, api.ErrBackupKey):
		*loss = Loss{
			emptyVolumes: allData,
			reason: i18n.Textf("%s has backups of this environment, but %s would start without data",
				settings.Address, settings.thisMaker()),
		}

	case !errors.Is(err, ErrNone):
		*loss = Loss{
			emptyVolumes: allData,
			isUncertain:  true,
			reason: i18n.Textf("%s would start without data, and it is not known whether there are backups: %v",
				settings.thisMaker(), err),
		}
	}
}

// PrepareFirstPlan gets what the first plan of a server needs to look for earlier backups: a key, and the image of the
// stage. It does nothing if the environment has no backups.
func (d Data) PrepareFirstPlan(ctx context.Context, handler target.BackupHandler) error {
	if _, err := d.settings(); err != nil {
		return nil
	}

	// The first change of the store generates the key.
	if _, err := d.Store.Change(ctx, func(*State) {}); err != nil {
		return err
	}

	if handler.CanStage(ctx) {
		return nil
	}

	err := d.withStage(ctx, target.StageOptions{Repository: true}, func(target.BackupHandler, target.Stage) error {
		return nil
	})
	if err != nil {
		return i18n.Errorf("look for earlier backups: %w", err)
	}

	return nil
}

// AcceptPlan records that a user has confirmed a plan with its loss, which may be the zero value.
func (d Data) AcceptPlan(ctx context.Context, loss Loss) error {
	_, err := d.Store.Change(ctx, func(st *State) { st.Accept(loss.emptyVolumes, time.Now()) })
	return err
}

// NamedVolumes returns the named volumes in the properties of a machine.
func NamedVolumes(machine string, properties map[string]string) (list []target.NamedVolume) {
	properties = model.WithDockerNames(properties)
	for _, item := range targetkeys.Items(properties[model.DockerVolumes]) {
		if name, _, err := targetkeys.ParseVolume(item); err == nil {
			list = append(list, target.NamedVolume{Path: machine, Name: name})
		}
	}

	for _, v := range image.Mounts(properties) {
		if v.Kind == image.Named && !v.Definition.External { // No backup has external volumes.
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

// backupNotes returns the lines of a plan that say where backups go, and which data they lack.
func backupNotes(s Settings, volumes []target.NamedVolume, mounted []string) (notes []planline.Line) {
	switch {
	case s.Kind == Nowhere && len(volumes) > 0:
		notes = append(notes, planline.Warningf("the volumes %s have no backup, and are lost with %s: "+
			"write backup = sftp://USER@HOST/FOLDER into the environment", volumeNames(volumes), s.Maker()))
	case s.Kind == Folder:
		notes = append(notes, planline.Warningf("the backups in %s are lost with the server, unless that folder is "+
			"stored elsewhere: use SFTP or S3", s.Address))
	case s.Kind == SFTP:
		notes = append(notes, planline.Notef("backups go to %s; %s gets a key for SFTP there", s.Address, s.Maker()))
	case s.Kind == S3:
		notes = append(notes, planline.Notef("backups go to %s", s.Address))
	}

	if s.Kind != Nowhere && len(mounted) > 0 {
		notes = append(notes, planline.Warningf("mounted paths of the server are in no backup: %s", api.Few(mounted)))
	}

	return notes
}
