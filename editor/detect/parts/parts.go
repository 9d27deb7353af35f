// Package parts finds the parts of a repository: front ends, servers, workers.
//
// Like package detect, it only reads the files that it is given.
package parts

import (
	"cmp"
	"errors"
	"io/fs"
	"path"
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/detect"
	"github.com/roboconf/workbench/editor/detect/all"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/shellword"
)

// Repository is the input of Find.
type Repository struct {
	FS fs.FS
	// Files holds the sorted paths of the files, with slashes.
	Files []string
	// Dockerfile is the Dockerfile at the root, or "".
	Dockerfile string
	// Choices are passed on to the parts. Start and Port go to the only server, and the paths in Keep to the part that
	// has them. App and Manifest are not used.
	Choices detect.Choices
	// Chosen lists the parts that the user wants, by their folder or as programs of the root. If it is empty, all parts
	// are taken.
	Chosen []string
	// Added lists the folders of the programs that the user added to the model. They are no parts.
	Added []string
	// Volumes holds the volumes of an existing model.
	Volumes []detect.Volume
	// OnRead has the meaning of detect.Project.OnRead.
	OnRead func(name string)
	// KnownPages, if it is not nil, lets Built remember which folders have pages. OnRead then misses their files.
	KnownPages map[string]bool
}

// Part is a described part.
type Part struct {
	detect.Part
	Project     *detect.Project
	Description *detect.Description
	// Dockerfile is the path of the part's own Dockerfile in the repository, or "" if one is generated.
	Dockerfile string
}

// Layout is the result of Find.
type Layout struct {
	// Parts is sorted by role. It is empty if the repository is one program at its root, or has no program.
	Parts []Part
	// Findings name the programs that are left out.
	Findings []detect.Finding
}

// Find returns the parts of a repository.
func Find(r Repository) (Layout, error) {
	candidates, err := r.choose(r.candidates())
	if err != nil {
		return Layout{}, err
	}

	var layout Layout
	wanted := slices.DeleteFunc(slices.Clone(candidates), func(c candidate) bool { return c.leftOut != noReason })
	isSingle := len(wanted) == 0 || (len(wanted) == 1 && wanted[0].dir == ".")

	if !isSingle {
		layout.Parts, candidates, err = r.describeAll(candidates)
		if err != nil {
			return Layout{}, err
		}
	}

	layout.Findings = append(leftOutFindings(candidates), r.unbuiltFindings(candidates)...)
	return layout, nil
}

// Folders returns the folders of the parts that Find would take by default, without describing them.
func Folders(r Repository) (folders []string) {
	for _, c := range r.candidates() {
		if c.leftOut == noReason {
			folders = append(folders, c.folder)
		}
	}
	return folders
}

// choose applies the user's choice of parts to the candidates.
func (r Repository) choose(candidates []candidate) ([]candidate, error) {
	if len(r.Chosen) == 0 {
		return candidates, nil
	}

	var chosen []candidate
	for _, name := range r.Chosen {
		folder := path.Clean(strings.ReplaceAll(name, `\`, "/"))
		at := slices.IndexFunc(candidates, func(c candidate) bool { return c.folder == folder })

		c := candidate{dir: ".", folder: ".", app: name}
		switch {
		case at >= 0:
			c = candidates[at]
		case r.manifestIn(folder) != "":
			c = r.newCandidate(folder)
		case r.manifestIn(".") == "":
			return nil, i18n.Errorf("--app %s: this folder has no program; choose among: %s",
				name, strings.Join(folders(candidates), ", "))
		}

		c.leftOut = noReason
		c.isChosen = true
		if !slices.Contains(chosen, c) {
			chosen = append(chosen, c)
		}
	}

	return chosen, nil
}

func folders(candidates []candidate) (names []string) {
	for _, c := range candidates {
		names = append(names, c.folder)
	}
	return names
}

// describeAll describes the candidates that are not left out. It also returns the candidates, of which it may leave out
// more.
func (r Repository) describeAll(candidates []candidate) ([]Part, []candidate, error) {
	var parts []Part
	var taken []candidate
	var firstErr error

	for n, c := range candidates {
		if c.leftOut != noReason {
			continue
		}

		part, err := r.describe(c, candidates, detect.Choices{})
		_, lacksStart := errors.AsType[*detect.NoStartError](err)

		switch {
		case lacksStart && (c.isChosen || c.isExpected()):
			// The user's command may be meant for it.
			parts = append(parts, Part{Part: part.Part, Description: &detect.Description{}})
			taken = append(taken, c)
		case err != nil && (c.isChosen || c.isExpected()):
			return nil, nil, c.wrap(err)
		case err != nil:
			candidates[n].leftOut = reasonError
			candidates[n].err = err
			firstErr = cmp.Or(firstErr, c.wrap(err))
		case !c.isChosen && !c.isExpected() && isScript(part):
			candidates[n].leftOut = reasonScript
		default:
			parts = append(parts, part)
			taken = append(taken, c)
		}
	}

	if len(taken) == 0 && r.manifestIn(".") == "" {
		return nil, candidates, firstErr
	}
	if len(taken) == 0 || (len(taken) == 1 && taken[0].dir == ".") {
		return nil, candidates, nil
	}

	parts, err := r.applyChoices(parts, taken, candidates)
	if err != nil {
		return nil, nil, err
	}

	slices.SortStableFunc(parts, func(a, b Part) int { return cmp.Compare(a.Description.Role(), b.Description.Role()) })
	nameParts(parts)
	connect(parts)

	return parts, candidates, nil
}

// isScript reports whether a part neither serves requests nor uses a supporting service.
func isScript(p Part) bool { return p.Description.Worker && len(p.Description.Needs) == 0 }

// applyChoices describes those parts again to which the user's options apply. taken has the candidate of each part.
func (r Repository) applyChoices(parts []Part, taken, candidates []candidate) ([]Part, error) {
	var servers []string
	for _, p := range parts {
		if p.Description.Role() == detect.Server || len(parts) == 1 {
			servers = append(servers, p.Folder)
		}
	}

	if len(servers) != 1 && (r.Choices.Start != "" || r.Choices.Port != 0) {
		return nil, i18n.Errorf("--start and --port need exactly one server, but the project has %d; "+
			"put a Procfile with the line web: COMMAND into the folder of the part", len(servers))
	}

	for n, p := range parts {
		var choices detect.Choices
		if slices.Contains(servers, p.Folder) {
			choices.Start = r.Choices.Start
			choices.Port = r.Choices.Port
		}

		if p.Description.Role() != detect.FrontEnd || len(p.Description.Needs) > 0 || len(parts) == 1 {
			choices.Needs = r.Choices.Needs
		}

		for _, name := range r.Choices.Keep {
			if ownerOf(name, parts) == n {
				choices.Keep = append(choices.Keep, relativeTo(p.Dir, name))
			}
		}

		isFinal := choices.Start == "" && choices.Port == 0 && choices.Needs == nil && choices.Keep == nil
		if isFinal && p.Project != nil {
			continue
		}

		var err error
		if parts[n], err = r.describe(taken[n], candidates, choices); err != nil {
			return nil, taken[n].wrap(err)
		}
	}

	return parts, nil
}

// ownerOf returns the index of the part with the nearest folder above a path, or else of the first part.
func ownerOf(name string, parts []Part) (owner int) {
	longest := ""
	for n, p := range parts {
		if isBelow(path.Clean(name), p.Folder) && len(p.Folder) > len(longest) {
			longest = p.Folder
			owner = n
		}
	}

	return owner
}

// describe describes one candidate. own holds the user's choices that apply to it.
func (r Repository) describe(c candidate, candidates []candidate, own detect.Choices) (Part, error) {
	part := Part{Part: detect.Part{Dir: c.dir, Folder: c.folder}, Dockerfile: c.dockerfile}
	if c.dockerfile == "" {
		part.Excluded = r.excludedFolders(c, candidates)
	}

	choices := r.Choices
	choices.Manifest = ""
	choices.App = c.app
	choices.Start = own.Start
	choices.Port = own.Port
	choices.Needs = own.Needs
	choices.Keep = own.Keep
	choices.Volumes = r.volumesOf(part.Part)
	choices.IsPart = true
	if c.dir != "." && !choices.EarlierModel {
		choices.OuterSample = r.project(".", nil, detect.Choices{}).SettingsForPart(c.dir)
		choices.Shared = r.project(".", candidateFolders(candidates), detect.Choices{})
	}

	part.Project = r.project(c.dir, foreignFolders(c, candidates), choices)
	if c.dockerfile != "" {
		part.Description = detect.Services(all.Languages(), part.Project)
		part.Description.HasPages = r.hasPages(c)
		return part, nil
	}

	var err error
	part.Description, err = detect.Describe(all.Languages(), part.Project)
	return part, err
}

// Built returns the part in a folder from which a Compose file builds an image. Its description only has its role.
func Built(r Repository, dir string) Part {
	hasPages, isKnown := r.KnownPages[dir]
	if !isKnown {
		hasPages = r.hasPages(candidate{dir: dir})
	}

	if r.KnownPages != nil {
		r.KnownPages[dir] = hasPages
	}

	return Part{
		Part:        detect.Part{Dir: dir, Folder: dir},
		Project:     r.project(dir, nil, detect.Choices{IsPart: true}),
		Description: &detect.Description{HasPages: hasPages},
	}
}

// hasPages reports whether a part with its own Dockerfile is a front end.
func (r Repository) hasPages(c candidate) bool {
	d, _ := detect.Describe(all.Languages(), r.project(c.dir, nil, detect.Choices{App: c.app, IsPart: true}))
	return d != nil && d.HasPages
}

// volumesOf returns the volumes that an existing model has for a part; see detect.Choices.Volumes.
func (r Repository) volumesOf(p detect.Part) map[string]string {
	names := map[string]string{}
	for _, v := range r.Volumes {
		if name, isOwn := strings.CutPrefix(v.Name, p.VolumeName("")); isOwn && strings.HasPrefix(name, "data") {
			names[v.Dir] = name
		}
	}
	return names
}

// project returns the files below dir as a project. Of the hidden folders, it only has the manifests of Node, which
// the lock file of a workspace needs.
func (r Repository) project(dir string, hidden []string, choices detect.Choices) *detect.Project {
	var files []string
	for _, name := range r.Files {
		isHidden := slices.ContainsFunc(hidden, func(folder string) bool {
			return isBelow(name, folder) && (choices.App == "" || name != folder+"/package.json")
		})
		if isBelow(name, dir) && !isHidden {
			files = append(files, relativeTo(dir, name))
		}
	}

	fsys, err := fs.Sub(r.FS, dir)
	if err != nil { // the name of the folder is not valid UTF-8
		files = nil
	}

	p := detect.NewProject(fsys, files, choices)
	if r.OnRead != nil {
		p.OnRead = func(name string) { r.OnRead(path.Join(dir, name)) }
	}

	return p
}

// leftOutFindings returns a finding for each candidate that is left out for a reason that users should know.
func leftOutFindings(candidates []candidate) (findings []detect.Finding) {
	command := "roboconf init"
	for _, c := range candidates {
		if c.leftOut == noReason {
			command += " --app " + shellword.Join(c.folder)
		}
	}

	for _, c := range candidates {
		at := detect.Place{File: c.folder + "/"}
		switch c.leftOut {
		case noReason, reasonNoProgram, reasonAdded:
		case reasonNative:
			findings = append(findings, detect.Finding{At: at, Text: i18n.Textf("not started: %s", c.explanation())})
		default:
			findings = append(findings, detect.Finding{At: at, Text: i18n.Textf("not started: %s; to add it, run: %s",
				c.explanation(), command+" --app "+shellword.Join(c.folder))})
		}
	}

	return findings
}

// isBelow reports whether a path is inside a folder.
func isBelow(name, folder string) bool {
	return name != folder && (folder == "." || strings.HasPrefix(name, folder+"/"))
}

// relativeTo returns a path that is inside a folder, relative to that folder.
func relativeTo(folder, name string) string { return strings.TrimPrefix(name, folder+"/") }
