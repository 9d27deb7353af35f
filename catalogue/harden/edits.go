package harden

import (
	"context"
	"path"
	"slices"
	"strings"

	"github.com/roboconf/workbench/catalogue/edit"
	"github.com/roboconf/workbench/internal/config"
	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/properties"
	"github.com/roboconf/workbench/model/services"
	"github.com/roboconf/workbench/model/textfile"
	"github.com/roboconf/workbench/simulator/weak"
)

// Edit applies a fix to a draft of the application. backups is the backup destination for weak.AddBackup.
func (a Application) Edit(ctx context.Context, d *edit.Draft, f weak.Fix, backups string) error {
	service := a.Subject.Services.Named(f.Service)
	d.SetTitle("", "fixed: %s", f.Title())
	switch f.Remedy {
	case weak.AddCopy:
		return d.AddSharedReplica(ctx, f.Service)
	case weak.AddFailover:
		return d.AddFailover(ctx, f.Service)
	case weak.AddVolume:
		return a.addVolume(d, service)
	case weak.AddRestart:
		file := d.Model().RecipePath(service.Component, load.RecipeFile)
		if spec := d.Model().Images[service.Component]; spec != nil {
			file = spec.File
		} else if !d.Model().Has(file) { // a new folder would hide the recipe that it inherits
			return i18n.Errorf("%s has no recipe of its own", f.Service)
		}
		return d.SetKey(file, load.KeyRestart, load.RestartOnFailure)
	case weak.AddBackup:
		if backups == "" || (a.IsBackupPlace != nil && !a.IsBackupPlace(backups)) {
			return i18n.Errorf("backups go to sftp://USER@HOST/FOLDER, s3://HOST/BUCKET or /FOLDER")
		}
		return d.SetKey(config.Path(config.Environments, a.Subject.Environment), targetkeys.Backup, backups)
	}

	d.SetTitle("", "added the rule repair; it only observes until you accept it")
	return d.AddRepairRule()
}

// addVolume gives each replica of a service a volume for its data. It repeats the volumes that a machine already has,
// because the machine's list replaces its target's list.
func (a Application) addVolume(d *edit.Draft, s *services.Service) error {
	for _, c := range s.Copies {
		folder := a.Subject.DataFolder(c)
		machine := model.Find(a.Subject.App.Instances, c.Machine)
		if folder == "" {
			return i18n.Errorf("%s exports no folder for its data", s.Name)
		}

		key := "machine.volumes"
		if _, usesDockerKey := machine.Data[model.DockerVolumes]; usesDockerKey {
			key = model.DockerVolumes
		}

		_, hasOwnList := machine.Data[key]
		if !hasOwnList && slices.ContainsFunc(a.Snapshot.Settings, a.declaresVolumes) {
			return i18n.Errorf("a volume of %s would hide those that a target names", s.Name)
		}

		volumes := a.Subject.Volumes(machine)
		name := model.FreeName(path.Base(folder), func(name string) bool {
			return slices.ContainsFunc(volumes, func(v string) bool { return strings.HasPrefix(v, name+":") })
		})
		volumes = append(volumes, name+":"+folder)
		if err := d.SetProperty(c.Machine, "data."+key, strings.Join(volumes, ", ")); err != nil {
			return err
		}
	}

	d.SetTitle("", "%s has a volume, which starts empty", s.Name)
	return nil
}

// declaresVolumes reports whether a settings file gives volumes to machines.
func (a Application) declaresVolumes(file string) bool {
	text, _, _ := textfile.Read(a.Snapshot.FS, file) // the check reports a file that cannot be read
	return slices.ContainsFunc(properties.Parse(text).Entries, func(e properties.Entry) bool {
		return model.DockerName(e.Key) == model.DockerVolumes
	})
}
