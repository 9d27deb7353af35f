package edit

import (
	"github.com/roboconf/workbench/catalogue"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/packages"
)

// Entry describes a package that an application has, or a built-in package that it could add.
type Entry struct {
	Name        string           `json:"name"`
	Version     packages.Version `json:"version"`
	Description i18n.Text        `json:"description,omitempty"`
	Provides    []string         `json:"provides,omitempty"`
	// Source says where the package comes from. It is empty for a package of the application that is not in the lock
	// file.
	Source string `json:"source,omitempty"`
	Commit string `json:"commit,omitempty"`
	Added  bool   `json:"added"`
	Edited bool   `json:"edited,omitempty"`
	// Newer is the version of the built-in package, if that is higher than the application's version.
	Newer string `json:"newer,omitempty"`
}

func entryOf(p *catalogue.Package) Entry {
	return Entry{Name: p.Name, Version: p.Version, Description: p.Summary(), Provides: p.Provides(), Source: p.Source}
}

// List returns the packages of an application, followed by the built-in packages that it does not have. d may be nil.
func List(d *Draft) (list []Entry) {
	if d != nil {
		for _, have := range d.Model().Packages {
			list = append(list, d.installedEntry(have.Manifest))
		}
	}

	for _, p := range catalogue.Builtin() {
		if d == nil || d.Model().Package(p.Name) == nil {
			list = append(list, entryOf(p))
		}
	}

	return list
}

// installedEntry returns the entry for a package that the application has.
func (d *Draft) installedEntry(m packages.Manifest) Entry {
	e := Entry{Name: m.Name, Version: m.Version, Description: i18n.Raw(m.Description)}
	if p, err := d.Package(m.Name); err == nil { // roboconf check reports a broken package
		e = entryOf(p)
	}

	l, locked := d.lock.Find(m.Name)
	e.Added, e.Source, e.Commit, e.Edited = true, l.Source, l.Commit, locked && d.Edited(l)
	if p := catalogue.Find(m.Name); p != nil && l.Source == packages.Builtin && p.Version.Compare(m.Version) > 0 {
		e.Newer = p.Version.String()
	}

	return e
}
