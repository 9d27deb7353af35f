package plan

import (
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/message"
)

// withDeployedModes returns the wanted recipes with the file modes that their scripts have in the deployment. These
// modes have no effect, because agents make all scripts executable, but they are part of the versions of deployed
// instances.
func withDeployedModes(want Want, have Have) []manager.Recipe {
	g := want.App.Graph
	deployed := filesByComponent(have.Recipes)
	list := slices.Clone(want.Recipes)
	for k, r := range want.Recipes {
		if c := g.Component(r.Component); c == nil || !strings.EqualFold(g.Installer(c), "script") {
			continue
		}

		list[k].Files = slices.Clone(r.Files)
		for n, f := range r.Files {
			if old, had := deployed[r.Component][f.Name]; had && strings.HasPrefix(f.Name, "scripts/") {
				list[k].Files[n].Mode = old.Mode
			}
		}
	}

	return list
}

// describeFileChanges tells the user how the named files of a component have changed.
func (p *planner) describeFileChanges(component string, names []string) i18n.Text {
	var contents, removed, modes, packs []string
	for _, name := range names {
		kind := p.changeKinds[changedFile{component, name}]

		if inner, below := strings.CutPrefix(name, "files/"); below && p.want.Sources[component] != "" {
			name = path.Join(p.want.Sources[component], inner)
		}

		switch kind {
		case modeChanged:
			modes = append(modes, name)
		case fileRemoved:
			removed = append(removed, name)
		case packChanged:
			packs = append(packs, name)
		default:
			contents = append(contents, name)
		}
	}

	parts := describeFiles(contents, removed)
	if packs != nil {
		parts = append(parts, i18n.Textf("files near %s changed", listPlaces(packs)))
	}

	if modes != nil {
		parts = append(parts, i18n.Textf("mode changed: %s", listFiles(modes)))
	}

	return i18n.Join("; ", parts...)
}

// describeFiles returns the phrases that name the files whose content changed and the files that were removed.
func describeFiles(changed, removed []string) (parts []i18n.Text) {
	if len(changed) > 0 {
		parts = append(parts, i18n.Textf("%s changed", listFiles(changed)))
	}
	if len(removed) > 0 {
		parts = append(parts, i18n.Textf("[[files]]%s removed", listFiles(removed)))
	}

	return parts
}

// changedFile identifies a file in the recipe of a component.
type changedFile struct{ component, name string }

// changeKind says how a file has changed.
type changeKind uint8

const (
	contentChanged changeKind = iota
	fileRemoved
	modeChanged
	// packChanged means that the file itself has changed, or one of the files that follow it in its pack.
	packChanged
)

// kindOfChange classifies the difference between two versions of a file. A removed file is the zero File.
func kindOfChange(old, wanted message.File) changeKind {
	switch {
	case old.Mode == message.ModePack || wanted.Mode == message.ModePack:
		return packChanged
	case wanted.Name == "":
		return fileRemoved
	case old.SHA256 == wanted.SHA256 && old.Mode != message.ModeLink && wanted.Mode != message.ModeLink:
		return modeChanged
	}

	return contentChanged
}

func sameFile(x, y message.File) bool { return x.SHA256 == y.SHA256 && x.Mode == y.Mode }

// filesByComponent indexes the files of recipes by component and file name.
func filesByComponent(list []manager.Recipe) map[string]map[string]message.File {
	all := make(map[string]map[string]message.File, len(list))
	for _, r := range list {
		if len(r.Files) == 0 {
			continue
		}

		all[r.Component] = make(map[string]message.File, len(r.Files))
		for _, f := range r.Files {
			all[r.Component][f.Name] = f
		}
	}

	return all
}

// findChangedFiles returns the names of the changed files of each component, and how each file has changed. A component
// uses its own files or, if it has none, the files of the component that it extends (PL-10). Parsed probes are left
// out, because users do not write them.
func findChangedFiles(have Have, want Want) (map[string][]string, map[changedFile]changeKind) {
	before := filesByComponent(have.Recipes)
	after := filesByComponent(want.Recipes)
	changed := map[string][]string{}
	kinds := map[changedFile]changeKind{}
	for _, c := range want.App.Graph.Components() {
		oldFiles := map[string]message.File(nil)
		if was := have.Graph.Component(c.Name); was != nil {
			oldFiles = effectiveFiles(have.Graph, was, before)
		}

		newFiles := effectiveFiles(want.App.Graph, c, after)
		allFiles := maps.Clone(oldFiles)
		if allFiles == nil {
			allFiles = map[string]message.File{}
		}

		maps.Copy(allFiles, newFiles)
		for _, name := range slices.Sorted(maps.Keys(allFiles)) {
			x, had := oldFiles[name]
			y, ok := newFiles[name]
			isParsedProbes := strings.HasSuffix(name, message.ParsedProbes)
			differs := had != ok || !sameFile(x, y)
			if differs && !isParsedProbes {
				changed[c.Name] = append(changed[c.Name], name)
				kinds[changedFile{c.Name, name}] = kindOfChange(x, y)
			}
		}
	}

	return changed, kinds
}

// effectiveFiles returns the files that a component uses: its own, or the files of the nearest component that it
// extends and that has any.
func effectiveFiles(
	g *model.Graph, c *model.Component, files map[string]map[string]message.File,
) map[string]message.File {
	for _, super := range g.Supers(c) {
		if own := files[super.Name]; own != nil {
			return own
		}
	}
	return nil
}
