package deployment

import (
	"cmp"
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/shellword"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment/brokers"
	"github.com/roboconf/workbench/runtime/platform"
)

// Damaged is the error for a deployment whose record cannot be read.
type Damaged struct {
	Dir string
	// reason is deliberately not unwrapped, because a missing record must not be mistaken for a missing deployment.
	reason error
	// recordCopy is read from the copy of the record. It is nil if that copy is unusable too.
	recordCopy *Record
}

func (d *Damaged) Error() string { return d.Words().String() }

// Words describes the damage and how to repair it.
func (d *Damaged) Words() i18n.Text {
	switch {
	case errors.Is(d.reason, errNewer):
		return i18n.FromError(d.reason)
	case d.recordCopy == nil:
		return i18n.Textf("the deployment %s is damaged: %v; remove it with %s",
			filepath.Base(d.Dir), d.reason, shellword.Join("roboconf", "down", filepath.Base(d.Dir)))
	}

	return i18n.Textf("the deployment of %s is damaged: %v; repair it with %s, or remove it with %s",
		d.recordCopy.Reference(), d.reason,
		shellword.Join("cp", d.recordCopy.path(recordCopyFile), d.recordCopy.path(recordFile)),
		shellword.Join("roboconf", "down", d.recordCopy.Reference()))
}

// Identify is like Find, but describes a damaged deployment from the copy of its record, so that the user can confirm
// its removal.
func (h Host) Identify(reference string) (Handle, error) {
	f, err := h.Find(reference)
	if d, ok := errors.AsType[*Damaged](err); ok && d.recordCopy != nil {
		record, err := findRecord(d.recordCopy.perApplication(), reference)
		return Handle{Record: record}, err // It only describes the deployment, so it has no adapters.
	}
	return f, err
}

// matches reports whether a user's reference denotes this deployment, see Find.
func (d *Damaged) matches(reference string) bool {
	if d.recordCopy != nil {
		_, err := findRecord(d.recordCopy.perApplication(), reference)
		return !errors.Is(err, api.ErrNoDeployment)
	}

	dir, environment := SplitReference(reference)
	source, _ := absoluteDir(dir) // The reference may be a name instead of a folder.
	if own := filepath.Base(d.Dir); own == reference || own == folderName(In(source, environment)) {
		return true
	}

	return d.storedApplicationName(reference) != ""
}

// storedApplicationName returns the name of the application that a reference denotes, if the manager's folder has a
// copy of that application. Otherwise it returns "".
func (d *Damaged) storedApplicationName(reference string) string {
	entries, _ := os.ReadDir(filepath.Join(d.Dir, "manager", "applications")) // The folder may not exist.
	for _, name := range []string{reference, applicationName(reference)} {
		if slices.ContainsFunc(entries, func(e os.DirEntry) bool { return e.Name() == name }) {
			return name
		}
	}
	return ""
}

// repair restores the record from its copy, so that Down can proceed. Without a copy, it returns a handle built from
// the status of the manager, or else from the contents of the folder.
func (d *Damaged) repair(ctx context.Context, h Host, reference string, progress func(i18n.Text)) (Handle, error) {
	if errors.Is(d.reason, errNewer) {
		return Handle{}, d
	}

	progress(i18n.Textf("%s; continuing with what is known without it", d.reason))

	if d.recordCopy != nil {
		if err := d.recordCopy.checkManagedHere(); err != nil {
			return Handle{}, err
		}

		repaired := h.Handle(*d.recordCopy)
		return repaired, repaired.save()
	}

	f := h.Handle(Record{Dir: d.Dir, Application: Application{Name: d.storedApplicationName(reference)}})
	// The name of the environment is lost, so the user cannot confirm the removal with it.
	if !isMissing(f.path(protectedFile)) {
		return f, i18n.Errorf("remove the deployment in %s: it is protected; delete %s to remove it anyway",
			d.Dir, f.path(protectedFile))
	}

	st, err := f.Manager().Status(ctx)
	if errors.Is(err, api.ErrNoManager) {
		st, err = d.guessStatus(h.Platforms)
	}

	if err != nil {
		return f, err
	}

	f.Application = Application{Name: st.Name, Source: cmp.Or(st.Source, d.Dir)}
	f.Stored = Stored{Application: f.Application, Domain: st.Domain, Machines: platform.Kind(st.Machines)}
	f.Broker = brokers.Choice(st.Broker.Kind)

	return f, nil
}

// guessStatus describes a deployment from its folder alone. It fails unless a platform recognizes the folder.
func (d *Damaged) guessStatus(platforms platform.Registry) (api.Status, error) {
	f := Handle{Record: Record{Dir: d.Dir}}
	// Without a domain, all machines of the folder count as part of the deployment.
	st := api.Status{Name: filepath.Base(d.Dir)}
	if _, err := os.Stat(f.path("rabbitmq")); err == nil {
		st.Broker.Kind = string(brokers.RabbitMQ)
	}

	for _, p := range platforms {
		if p.Recognize != nil && p.Recognize(f.ForPlatform()) {
			st.Machines = string(p.Kind)
			return st, nil
		}
	}

	return st, i18n.Errorf("find the machines of %s: %v, and it has no copy; remove them by hand, then that folder",
		d.Dir, d.reason)
}
