package deployment

import (
	"cmp"
	"context"
	"errors"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/secret"
	"github.com/roboconf/workbench/internal/sys/atomicfile"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment/backup"
	"github.com/roboconf/workbench/runtime/deployment/brokers"
	"github.com/roboconf/workbench/runtime/deployment/removal"
	"github.com/roboconf/workbench/runtime/platform"
)

// RestoreOptions say where a backup is restored.
type RestoreOptions struct {
	Source, Environment string // as in Options
	// Target returns the current platform and targets of the environment. It is called after the permissions in the
	// backup have been installed.
	Target          func() (platform.Kind, map[string]string, error)
	WithoutMachines bool   // see api.RestoreRequest
	Domain          string // the domain of a deployment without machines; "" for that of its folder
	WithData        bool   // The data are restored too, so the platform may be another one than that of the backup.
	Secrets         secret.Store
	Confirm         func(Record) error // An error from Confirm cancels the restore.
}

// restoration is a restore in progress. Its record is in a temporary folder.
type restoration struct {
	Handle
	options  RestoreOptions
	host     Host
	manifest backup.Manifest
	finalDir string         // the folder of the deployment after the restore
	undo     []func() error // reverts the changes outside of the temporary folder
	notes    []i18n.Text
}

// Restore creates a deployment from a backup, and locks earlier managers out of its machines. The next manager takes
// them over. After an error, nothing has changed.
func (h Host) Restore(
	ctx context.Context, archive io.Reader, o RestoreOptions,
) (_ Handle, notes []i18n.Text, err error) {
	o.Source, err = absoluteDir(o.Source)
	if err != nil {
		return Handle{}, nil, err
	}

	if err := os.MkdirAll(h.Root, 0o700); err != nil {
		return Handle{}, nil, err
	}

	// If this process crashes, the next down removes the folder.
	unpacked, err := os.MkdirTemp(h.Root, "restore-*"+removal.Suffix)
	if err != nil {
		return Handle{}, nil, err
	}
	defer os.RemoveAll(unpacked)

	r := &restoration{options: o, host: h, finalDir: filepath.Join(h.Root, folderName(In(o.Source, o.Environment)))}
	r.manifest, err = backup.Unpack(archive, unpacked)
	if err == nil {
		r.Record, err = readRecord(filepath.Join(unpacked, backup.Deployment), recordFile)
	}

	if err != nil {
		return Handle{}, nil, api.ErrBadRequest.Errorf("read the backup: %w", err)
	}

	r.Handle = h.Handle(r.Record)
	r.root = h.Root

	if err := r.install(ctx); err != nil {
		for _, undo := range slices.Backward(r.undo) {
			err = errors.Join(err, undo())
		}
		return Handle{}, nil, i18n.Errorf("restore %s: %w", r.manifest.Application, err)
	}

	r.Dir = r.finalDir

	if !o.WithoutMachines {
		_, _, _ = r.claimMachines(ctx) // The manager later claims the machines that do not answer now.
	}

	return r.Handle, r.notes, nil
}

// install runs the steps of the restore, then moves the temporary folder to its final place.
func (r *restoration) install(ctx context.Context) error {
	for _, step := range []func() error{
		r.checkRestorable, r.relocate, func() error { return r.options.Confirm(r.Record) },
		r.addSharedSecrets, r.addApplications, r.useCurrentTargets,
		func() error { return r.findMachines(ctx) }, func() error { return r.save() }, ctx.Err,
	} {
		if err := step(); err != nil {
			return err
		}
	}

	if err := os.Rename(r.Dir, r.finalDir); err != nil { // Rename fails if the folder exists.
		return err
	}

	_ = atomicfile.SyncFolder(r.host.Root) // The deployment exists now, so nothing may be undone.
	return nil
}

func (r *restoration) addNote(format i18n.Text, args ...any) {
	r.notes = append(r.notes, i18n.Textf(format, args...))
}

// checkRestorable rejects a backup of another application or environment, and a backup that would replace a deployment.
func (r *restoration) checkRestorable() error {
	name, err := checkedApplicationName(r.options.Source)
	if err != nil {
		return err
	}

	is := In(r.manifest.Application, r.Environment)
	wanted := In(name, r.options.Environment)
	if is != wanted {
		return i18n.Errorf("the backup is of %s, not of %s", is, wanted)
	}

	others, _ := r.host.List() // A damaged deployment is detected by its folder below.
	for _, f := range others {
		if f.Domain == r.Domain || f.Reference() == In(r.options.Source, r.Environment) {
			return cmp.Or(f.checkManagedHere(),
				i18n.Errorf("this host has the deployment of %s, and a restore replaces none; "+
					"if its state is damaged, end its manager and move %s out of %s first",
					f.Reference(), filepath.Base(f.Dir), r.host.Root))
		}
	}

	if !isMissing(r.finalDir) {
		return i18n.Errorf("%s exists, and a restore replaces nothing; move it out of %s first",
			r.finalDir, r.host.Root)
	}

	return nil
}

// relocate adapts the record to the name and the folders of this host. It writes out the files of additional
// applications that this host lacks.
func (r *restoration) relocate() error {
	all := r.Applications()
	others, _ := r.host.List() // as in checkRestorable
	for n, a := range all {
		taken := slices.ContainsFunc(others, func(f Record) bool { return f.Source == a.Source })
		switch name, _ := checkedApplicationName(a.Source); {
		case !backup.IsName(a.Name):
			return i18n.Errorf("the backup has an application with the name %q", a.Name)

		case a.Name == r.manifest.Application:
			all[n].Source = r.options.Source

		case !isMissing(r.path(uploadedFolder, filepath.Base(a.Source))): // Its files are part of the deployment.
			root, err := absoluteDir(r.host.Root)
			if err != nil {
				return err
			}
			all[n].Source = filepath.Join(root, filepath.Base(r.finalDir), uploadedFolder, filepath.Base(a.Source))

		case name != a.Name || taken:
			to := filepath.Join(filepath.Dir(r.options.Source), a.Name)
			if name, _ := checkedApplicationName(to); name != a.Name {
				if err := os.Mkdir(to, 0o700); err != nil {
					return i18n.Errorf("write the files of %s: %w", a.Name, err)
				}

				r.undo = append(r.undo, func() error { return os.RemoveAll(to) })

				if err := os.CopyFS(to, os.DirFS(r.path("..", backup.Files, a.Name))); err != nil {
					return err
				}
			}

			all[n].Source = to
			r.addNote("the files of %s are in %s", a.Name, to)
		}
	}

	r.Stored.Application = all[0]
	r.More = all[1:]
	r.Record = r.selectSource(r.options.Source)
	r.Host, _ = os.Hostname() // as in openFolder

	if r.options.WithoutMachines {
		r.Domain = cmp.Or(r.options.Domain, domainOf(r.host.Root, r.Reference()))
		r.Engine = ""
		r.State = brokers.State{Broker: brokers.Embedded}
	}

	r.Address = ""
	return nil
}

// addSharedSecrets stores the shared secrets that this host lacks. Existing secrets stay, because other applications
// may use them.
func (r *restoration) addSharedSecrets() error {
	return r.addMissingSecrets(r.options.Secrets, r.manifest.Secrets)
}

// addOwnSecrets stores the secrets of an application with their revisions. A secret that has another value on this host
// gets the next revision, so that the instances that use it become outdated.
func (r *restoration) addOwnSecrets(f Record, a backup.Application) error {
	scope := secret.Scope{Own: f.Secrets().Own, Fallback: r.options.Secrets}
	values := map[string][]byte{}
	maps.Copy(values, r.manifest.Secrets)
	maps.Copy(values, a.Secrets)
	if err := r.addMissingSecrets(scope.Own, a.Secrets); err != nil {
		return err
	}

	for name, value := range values {
		revision := a.Revisions[name]
		if here, _ := scope.Value(name); here != string(value) { // addMissingSecrets has reported read errors.
			revision++
		}
		if err := scope.SetRevision(name, revision); err != nil {
			return err
		}
	}

	return nil
}

// addMissingSecrets stores the values that store lacks, and adds a note for each existing value that differs.
func (r *restoration) addMissingSecrets(store secret.Store, values map[string][]byte) error {
	for _, name := range slices.Sorted(maps.Keys(values)) {
		value := string(values[name])
		own, err := store.Value(name)
		if errors.Is(err, secret.ErrNone) {
			if err = store.Set(name, value); err == nil {
				r.undo = append(r.undo, func() error { return store.Remove(name) })
			}
		} else if own != value {
			r.addNote("the secret %s keeps the value of this host, which differs from that of the backup", name)
		}

		if err != nil {
			return err
		}
	}

	return nil
}

// addApplications checks that the state of each application can be read, and stores its permissions and passwords.
func (r *restoration) addApplications() error {
	known := false
	for _, f := range r.perApplication() {
		app, err := f.StoredApp(f.Name)
		if err == nil && app.Damaged != "" {
			err = i18n.Errorf("%s", app.Damaged)
		}

		if err != nil {
			return err
		}

		known = known || app.Name != ""

		// Later releases may be running by now.
		if err := f.ReleaseStore().DisableRollback(); err != nil {
			return err
		}

		a := r.manifest.Applications[f.Name]
		if err := r.addTrust(f.Source, a.Trust); err != nil {
			return err
		}

		if err := r.addTrust(f.Reference(), a.TargetTrust); err != nil {
			return err
		}

		if err := r.addTrust(f.Owner().Trust().EnvironmentKey(f.Source), a.EnvironmentTrust); err != nil {
			return err
		}

		if err := f.suspendedStore().RecordRestore(app.Automation, r.options.WithoutMachines); err != nil {
			return err
		}

		f.Dir = r.finalDir
		if err := r.addGeneratedSecrets(f, a.Generated); err != nil {
			return err
		}

		if err := r.addOwnSecrets(f, a); err != nil {
			return err
		}
	}

	if !known { // A manager without an application would remove the deployment with its machines.
		return i18n.Errorf("the store in the backup has no application")
	}

	return nil
}

// addTrust adds permissions from the backup to those of a folder, and registers how to undo that.
func (r *restoration) addTrust(folder string, lines []string) error {
	store := TrustIn(r.host.Root)
	own, err := store.Lines(folder)
	if err != nil || len(lines) == 0 {
		return err
	}

	r.undo = append(r.undo, func() error {
		if own == nil {
			return store.Remove(folder)
		}
		return store.AllowLines(folder, own, time.Now())
	})

	return store.AllowLines(folder, slices.Concat(own, lines), time.Now())
}

// addGeneratedSecrets stores the generated secrets that this host lacks. Existing secrets stay, because they belong to
// the volumes of this host.
func (r *restoration) addGeneratedSecrets(f Record, secrets []backup.Secret) error {
	var all []api.GeneratedSecret
	for _, s := range secrets {
		all = append(all, api.GeneratedSecret(s))
	}

	skipped, undo, err := f.Generated().Import(f.Name, all)
	r.undo = append(r.undo, undo)
	for _, s := range skipped {
		r.addNote("the secret %s of %s keeps the value of this host, which differs from that of the backup",
			s.Name, s.Path)
	}

	return err
}

// useCurrentTargets replaces the targets in the record with the targets in the files, which have the keys and the paths
// of this host.
func (r *restoration) useCurrentTargets() error {
	if r.Environment == "" {
		return nil
	}

	kind, target, err := r.options.Target()
	r.Target = target
	if r.options.WithData {
		r.Machines = kind
	}

	if err == nil && kind != r.Machines {
		err = i18n.Errorf("the machines of the backup are %s, those of %s are %s now", r.Machines, r.Environment, kind)
	}

	return err
}
