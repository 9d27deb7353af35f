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

// Damaged reports a deployment whose record cannot be read.
type Damaged struct {
	Dir    string
	reason error   // not unwrapped: a missing record must not pass for a missing deployment
	spare  *Record // from the copy of the record; nil if that cannot be used either
}

func (d *Damaged) Error() string { return d.Words().String() }

// Words says what is damaged, and the remedy.
func (d *Damaged) Words() i18n.Text {
	switch {
	case errors.Is(d.reason, errNewer):
		return i18n.FromError(d.reason)
	case d.spare == nil:
		return i18n.Textf("the deployment %s is damaged: %v; remove it with %s",
			filepath.Base(d.Dir), d.reason, shellword.Join("roboconf", "down", filepath.Base(d.Dir)))
	}

	return i18n.Textf("the deployment of %s is damaged: %v; repair it with %s, or remove it with %s",
		d.spare.Reference(), d.reason,
		shellword.Join("cp", d.spare.path(recordCopy), d.spare.path(recordFile)),
		shellword.Join("roboconf", "down", d.spare.Reference()))
}

// Identify is Find, but describes a damaged deployment by the copy of its record, so that its removal can be confirmed.
func (h Host) Identify(what string) (Handle, error) {
	f, err := h.Find(what)
	if d, ok := errors.AsType[*Damaged](err); ok && d.spare != nil {
		record, err := findIn(d.spare.each(), what)
		return Handle{Record: record}, err // It only describes the deployment, so it has no adapters.
	}
	return f, err
}

// is reports whether a user means this deployment, see Find.
func (d *Damaged) is(what string) bool {
	if d.spare != nil {
		_, err := findIn(d.spare.each(), what)
		return !errors.Is(err, api.ErrNoDeployment)
	}

	dir, environment := SplitReference(what)
	source, _ := absolute(dir) // a name is no folder
	if own := filepath.Base(d.Dir); own == what || own == folderOf(In(source, environment)) {
		return true
	}

	return d.application(what) != ""
}

// application returns the name of the application that a user means, if the manager has a readable copy of it.
func (d *Damaged) application(what string) string {
	entries, _ := os.ReadDir(filepath.Join(d.Dir, "manager", "applications")) // there may be none
	for _, name := range []string{what, applicationName(what)} {
		if slices.ContainsFunc(entries, func(e os.DirEntry) bool { return e.Name() == name }) {
			return name
		}
	}
	return ""
}

// repair writes the record again from its copy, for Down. Without one, it returns what the manager or the folder tells.
func (d *Damaged) repair(ctx context.Context, h Host, what string, progress func(i18n.Text)) (Handle, error) {
	if errors.Is(d.reason, errNewer) {
		return Handle{}, d
	}

	progress(i18n.Textf("%s; continuing with what is known without it", d.reason))

	if d.spare != nil {
		if err := d.spare.elsewhere(); err != nil {
			return Handle{}, err
		}

		repaired := h.Handle(*d.spare)
		return repaired, repaired.save()
	}

	f := h.Handle(Record{Dir: d.Dir, Application: Application{Name: d.application(what)}})
	if !isMissing(f.path(protectedFile)) { // the name of its environment is lost, so it cannot be confirmed
		return f, i18n.Errorf("remove the deployment in %s: it is protected; delete %s to remove it anyway",
			d.Dir, f.path(protectedFile))
	}

	st, err := f.Manager().Status(ctx)
	if errors.Is(err, api.ErrNoManager) {
		st, err = d.guess(h.Platforms)
	}

	if err != nil {
		return f, err
	}

	f.Application = Application{Name: st.Name, Source: cmp.Or(st.Source, d.Dir)}
	f.Stored = Stored{Application: f.Application, Domain: st.Domain, Machines: platform.Kind(st.Machines)}
	f.Broker = brokers.Choice(st.Broker.Kind)

	return f, nil
}

// guess describes a deployment from its folder alone. That is only possible if a platform recognizes it.
func (d *Damaged) guess(platforms platform.Registry) (api.Status, error) {
	f := Handle{Record: Record{Dir: d.Dir}}
	st := api.Status{Name: filepath.Base(d.Dir)} // without a domain, all machines of the folder count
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
