package settings

import (
	"io/fs"
	"path"
	"strings"

	"github.com/roboconf/workbench/editor/assist/render"
	"github.com/roboconf/workbench/editor/langquery"
	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/model/external"
)

// Environment is the language of .roboconf/environments/NAME.properties, which describes a place that the application
// can be pushed to.
type Environment struct{ baseLanguage }

var _ langquery.Language = Environment{}

// targetsFolder is the folder that holds the targets of environments.
const targetsFolder = ".roboconf/targets"

// environmentKeys returns the valid keys, including the keys for the machines and the variables of the application.
func (d *document) environmentKeys() (list []keyDoc) {
	for _, k := range convertTargetKeys(targetkeys.Environment) {
		names := []string{""}
		switch k.name {
		case "target.@":
			names = nil
			for _, c := range d.Result.App.Graph.Components() {
				if d.Result.App.Graph.IsMachine(c) {
					names = append(names, c.Name)
				}
			}
		case "target./":
			names = nil
			for _, i := range d.Result.App.Instances {
				names = append(names, i.Name)
			}
		case "export./":
			names = nil
			for _, name := range d.Result.App.Settable() {
				names = append(names, name[1:])
			}
		case "bind./":
			names = nil
			for _, path := range external.Bindings(d.Result.App) {
				names = append(names, path[1:])
			}
		}

		for _, name := range names {
			one := k
			one.name += name
			list = append(list, one)
		}
	}

	return list
}

// Complete returns keys, or the names of targets.
func (Environment) Complete(snap langquery.Snapshot, file string, at int) langquery.Completion {
	cur, ok := cursorForCompletion(snap, file, at)
	if !ok {
		return langquery.Completion{}
	}

	items := cur.newItems()
	list := cur.environmentKeys()
	switch k, _ := findKey(list, cur.entry.Key); {
	case cur.inKey:
		cur.offerKeys(items, list)
	case strings.HasPrefix(k.name, "target"):
		for rank, name := range environmentTargets(snap.FS) {
			items.Word(rank, langquery.KindTarget, name, "", "")
		}
	default:
		for rank, v := range k.values {
			items.Word(rank, langquery.KindValue, v, "", "")
		}
	}

	return items.Completion()
}

// environmentTargets returns the names of the targets of environments.
func environmentTargets(files fs.FS) (names []string) {
	if files == nil {
		return nil
	}

	entries, _ := fs.ReadDir(files, targetsFolder) // without the folder there are none
	for _, e := range entries {
		if name, ok := strings.CutSuffix(e.Name(), propertiesExt); ok {
			names = append(names, name)
		}
	}

	return names
}

// Hover describes a key.
func (Environment) Hover(snap langquery.Snapshot, file string, at int) (langquery.Hover, bool) {
	cur, ok := cursorForHover(snap, file, at)
	if !ok {
		return langquery.Hover{}, false
	}

	k, known := findKey(cur.environmentKeys(), cur.entry.Key)
	if !known {
		return langquery.Hover{}, false
	}

	var out render.Sheet
	cur.describeKey(&out, k, cur.entry.Key)
	return out.Hover(cur.spanAtCursor())
}

// Links returns links from the names of targets to their files.
func (Environment) Links(snap langquery.Snapshot, file string) []langquery.Link {
	d, ok := openDocument(snap, file)
	if !ok {
		return nil
	}

	var links []langquery.Link
	for _, e := range d.Entries {
		to := path.Join(targetsFolder, e.Value+propertiesExt)
		if _, there := snap.Text(to); there && strings.HasPrefix(e.Key, "target") {
			links = append(links, langquery.Link{Span: e.ValueSpan, Target: to})
		}
	}

	return links
}

// Hosts is the language of .roboconf/targets/NAME.properties, the targets of environments. These targets belong to no
// component.
type Hosts struct{ Target }

// Lenses returns nothing, because these targets belong to no component.
func (Hosts) Lenses(langquery.Snapshot, string) []langquery.Lens { return nil }
