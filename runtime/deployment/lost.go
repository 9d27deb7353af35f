package deployment

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/shellword"
	"github.com/roboconf/workbench/runtime/deployment/brokers"
	"github.com/roboconf/workbench/runtime/platform"
)

// Lost lists applications whose machines still exist, although the state folder of their deployment is gone. Their
// records are built from the labels of the machines, and are not stored anywhere.
type Lost []Record

// Lost returns the lost applications of the user. target holds the properties of an environment, or is nil for labs and
// the engine of this host. A platform that cannot be queried counts as empty, because a host need not have an engine.
func (h Host) Lost(ctx context.Context, target map[string]string) Lost {
	before, err := h.List()
	if err != nil {
		return nil // The machines may belong to a damaged record.
	}

	var lost Lost
	for _, p := range h.Platforms {
		if p.Local && (target == nil || p.Kind == h.Platforms.ForTarget(target).Kind) {
			lost = append(lost, h.recordsFromLabels(ctx, p, target)...)
		}
	}

	after, _ := h.List() // A deployment may have been created or removed in the meantime.
	known := slices.Concat(before, after)

	return slices.DeleteFunc(lost, func(f Record) bool {
		return slices.ContainsFunc(known, func(other Record) bool { return other.Domain == f.Domain })
	})
}

// recordsFromLabels returns a record for each application that has machines on a platform.
func (h Host) recordsFromLabels(ctx context.Context, p platform.Platform, target map[string]string) []Record {
	provider := p.Open(platform.Deployment{Target: target, User: h.User()})
	defer provider.Close()

	finder := platform.CapabilitiesOf(provider).ApplicationFinder
	if finder == nil {
		return nil
	}

	found, _ := finder.Applications(ctx) // Host.Lost explains why the error is ignored.

	var list []Record
	for _, a := range found {
		application := Application{Name: a.Name, Source: a.Source}
		list = append(list, Record{
			Dir:         filepath.Join(h.Root, folderName(In(a.Source, a.Environment))),
			Application: application,
			Stored: Stored{
				Application: application,
				Domain:      a.Domain,
				Environment: a.Environment,
				Target:      target,
				Machines:    p.Kind,
				Engine:      a.Engine,
				Recipes:     p.Recipes,
			},
		})
	}

	return list
}

// Find is like Host.Find, but searches the lost applications.
func (l Lost) Find(reference string) (Record, bool) {
	f, err := findRecord(slices.Clone(l), reference)
	return f, err == nil
}

// Of returns the lost applications that a reference may denote. A reference without an environment matches all
// environments, and an empty reference matches everything.
func (l Lost) Of(reference string) Lost {
	dir, environment := SplitReference(reference)
	source, _ := absoluteDir(dir) // The reference may be a name instead of a folder.

	return slices.DeleteFunc(slices.Clone(l), func(f Record) bool {
		sameApplication := f.Source == source || f.Name == dir || f.Domain == dir
		sameEnvironment := environment == "" || f.Environment == environment

		return reference != "" && (!sameApplication || !sameEnvironment)
	})
}

// Err returns an error that says what is lost and what the user can do, or nil for an empty list.
func (l Lost) Err() error {
	var all error
	for _, f := range l {
		all = errors.Join(all, i18n.Errorf("%s still has its containers, but its state in %s was deleted, so it "+
			"cannot be managed; %s removes the containers and keeps the volumes, then you can deploy it again",
			In(f.Name, f.Environment), filepath.Dir(f.Dir), shellword.Join("roboconf", "down", f.Reference())))
	}

	return all
}

// Remove removes the machines of a lost application. For the last application of a deployment, it also removes the
// resources that the machines shared.
func (l Lost) Remove(ctx context.Context, f Handle, progress func(i18n.Text)) error {
	progress("its state was deleted, so the services are removed without their stop and cleanup scripts")

	isShared := slices.ContainsFunc(l, func(other Record) bool {
		return other.Domain == f.Domain && other.Name != f.Name
	})
	if isShared {
		return f.remains().EndMachines(ctx, f.Name, progress)
	}

	remains := f.remains()
	remains.RemoveBrokers = f.removeBrokerContainers

	return remains.Remove(ctx, progress)
}

// removeBrokerContainers removes every kind of broker that may run in a container, because only the deleted state
// recorded which one was chosen.
func (h Handle) removeBrokerContainers(ctx context.Context) error {
	for _, choice := range []brokers.Choice{brokers.Sidecar, brokers.Container} {
		if h.drivers.Own[choice] == nil {
			continue
		}
		if err := h.drivers.Remove(ctx, h.forBrokers(), brokers.State{Broker: choice}); err != nil {
			return err
		}
	}

	return nil
}

// checkNotLost returns an error if a new deployment would get the same label as machines whose state is lost. It would
// mistake them for its own leftovers and remove them.
func (o Options) checkNotLost(ctx context.Context, name, source string) error {
	host := o.Host()
	if _, err := host.FindFolder(source, o.Environment); err == nil {
		return nil
	}
	if o.Machines != "" {
		host.Platforms = platform.Registry{o.Platforms.Find(o.Machines)}
	}

	domain := o.newDomain(name, source)
	lost := slices.DeleteFunc(host.Lost(ctx, o.Target), func(f Record) bool { return f.Domain != domain })

	return lost.Err()
}

// hasMachines reports whether machines with the label of the deployment were found.
func (h Handle) hasMachines(ctx context.Context) bool {
	provider := h.openProvider(nil)
	defer provider.Close()

	// The removal reports a platform that cannot be queried.
	found, _ := h.listOwnMachines(ctx, provider)
	return len(found) > 0
}

// watchFolder returns a function that reports whether the folder of the deployment has been deleted or replaced since
// this call. The caller keeps the lock file open, so no other file can reuse its identity.
func (f Record) watchFolder() (isLost func() bool) {
	file := f.path(lockFile)
	locked, _ := os.Stat(file) // A missing file is noticed below.

	return func() bool {
		now, err := os.Stat(file)
		if err != nil {
			return errors.Is(err, fs.ErrNotExist)
		}

		return !os.SameFile(now, locked)
	}
}

// leaveLostFolder stops the manager after the folder of the deployment was deleted. It also terminates the machines
// that had their files there, because no later command could find them. Containers have labels, so they keep running.
func (s *Running) leaveLostFolder(ctx context.Context) error {
	var machineIDs []string
	for _, a := range s.Current().Applications() {
		app, _ := s.manager.App(a.Name)
		for _, st := range app.Statuses {
			if st.Machine && st.MachineID != "" {
				machineIDs = append(machineIDs, st.MachineID)
			}
		}
	}

	err := s.Leave(ctx)

	if sweeper := s.capabilities.Sweeper; sweeper != nil {
		for _, id := range machineIDs {
			err = errors.Join(err, sweeper.EndLost(ctx, id))
		}
	}

	return err
}
