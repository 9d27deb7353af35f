package plan

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/api/planline"
	"github.com/roboconf/workbench/runtime/manager"
)

// maxDigits is the maximum number of digits in a name of a copy.
const maxDigits = 9

// asNamed renames the copies in files to their existing names. The name of a copy depends on the count: web for one,
// web1 for four, web01 for ten. A changed count must not replace the copies that stay.
func asNamed(files, have []*model.Instance) []*model.Instance {
	there := byName(have)
	taken := byName(files)
	var named []*model.Instance
	for at, i := range files {
		if there[i.Name] != nil {
			continue
		}

		for _, name := range otherNames(i) {
			old := there[name]

			// Without a count, the instance can only be the first copy of one that had a count. Otherwise the equal
			// name is a coincidence.
			if old != nil && (i.Count > 0 || old.Count > 1) && old.Component == i.Component && taken[name] == nil {
				if named == nil {
					named = append(named, files...)
				}

				same := *i

				// if it is replaced, it still is a copy
				same.Name = name
				same.Count = max(i.Count, old.Count)
				named[at] = &same
				taken[name] = &same
				break
			}
		}
	}

	if named == nil {
		return files
	}

	return named
}

// RenamedCopies returns the paths of the instances in the files that exist under the name of another count, each
// with the path that it has there.
func RenamedCopies(files []*model.Instance, statuses []manager.Status) map[string]string {
	children := map[string][]*model.Instance{}
	for _, s := range statuses {
		above := model.Parent(s.Path)
		// A status has no count, so each instance may be a copy.
		i := &model.Instance{Name: s.Path[len(above)+1:], Component: s.Component, Count: 2}
		children[above] = append(children[above], i)
	}

	renamed := map[string]string{}
	var visit func(inFiles, inRun string, list []*model.Instance)
	visit = func(inFiles, inRun string, list []*model.Instance) {
		there := byName(children[inRun])
		for k, i := range asNamed(list, children[inRun]) {
			file := inFiles + "/" + list[k].Name
			run := inRun + "/" + i.Name

			if there[i.Name] == nil {
				continue
			}

			if file != run {
				renamed[file] = run
			}

			visit(file, run, i.Children)
		}
	}

	visit("", "", files)
	return renamed
}

// AsDeployed returns the instances of the files, each under the name that it has in a deployment.
func AsDeployed(files []*model.Instance, statuses []manager.Status) []*model.Instance {
	renamed := RenamedCopies(files, statuses)
	if len(renamed) == 0 {
		return files
	}

	var rename func(above string, list []*model.Instance) []*model.Instance
	rename = func(above string, list []*model.Instance) (named []*model.Instance) {
		for _, i := range list {
			same := *i
			inFiles := above + "/" + i.Name
			if run := renamed[inFiles]; run != "" {
				same.Name = run[len(model.Parent(run))+1:]
			}
			same.Children = rename(inFiles, i.Children)
			named = append(named, &same)
		}

		return named
	}

	return rename("", files)
}

// CopyNotes warns of commands, rules and jobs that name a copy as the files do while it runs under another name,
// because they will not find it.
func CopyNotes(app *model.Application, statuses []manager.Status) (notes []planline.Line) {
	if len(app.Scripts) == 0 {
		return nil
	}

	renamed := RenamedCopies(app.Instances, statuses)
	for _, file := range slices.Sorted(maps.Keys(renamed)) {
		if renamed[model.Parent(file)] != "" {
			continue // the note of its parent covers it
		}

		named := regexp.MustCompile(`(?m)^[^#\n]*[\s"=(,]` + regexp.QuoteMeta(file) + `(?:$|[\s"/),;])`)
		for _, s := range app.Scripts {
			if !strings.HasSuffix(s.Name, ".measures") && named.MatchString(s.Text) {
				notes = append(notes, planline.Warningf(
					"%s will not find %s: it keeps the name %s of an earlier count until it is created again",
					s.Name, file, renamed[file]))
			}
		}
	}

	return notes
}

// otherNames returns the names that a copy would have with other counts.
func otherNames(i *model.Instance) []string {
	base := i.Name
	number := 1
	if i.Count > 1 {
		at := max(0, len(i.Name)-len(strconv.Itoa(i.Count)))
		n, err := strconv.Atoi(i.Name[at:])
		if err != nil {
			return nil // it was renamed
		}
		base = i.Name[:at]
		number = n
	}

	var names []string
	if number == 1 {
		names = append(names, base)
	}

	for width := len(strconv.Itoa(number)); width <= maxDigits; width++ {
		names = append(names, fmt.Sprintf("%s%0*d", base, width, number))
	}

	return names
}

// originalOf returns the root instance in the files that an existing one is a copy of; nil for none.
func (m *planner) originalOf(path string, i *model.Instance, files map[string]*model.Instance) *model.Instance {
	s := m.status[path]
	if s == nil || s.CopyOf == "" {
		return nil
	}

	if original := files[s.CopyOf[1:]]; original != nil && original.Component == i.Component {
		return original
	}

	return nil
}

// asCopy returns what the files want of a copy: the values and children of its original. Its name and data stay,
// because the manager copies no data.
func asCopy(original, old *model.Instance) *model.Instance {
	c := &model.Instance{
		Name:      old.Name,
		Component: original.Component,
		Channels:  original.Channels,
		Overrides: original.Overrides,
		Data:      old.Data,
	}

	there := byName(old.Children)
	for _, child := range original.Children {
		was := there[child.Name]
		if was == nil {
			was = &model.Instance{Name: child.Name}
		}
		c.Children = append(c.Children, asCopy(child, was))
	}

	return c
}

// inCopy reports whether the instance at a path is a copy of a root, or below one.
func (m *planner) inCopy(path string) bool {
	root, _, _ := strings.Cut(strings.TrimPrefix(path, "/"), "/")
	s := m.status["/"+root]
	return s != nil && s.CopyOf != ""
}

// adopted returns an instance that a command created and that the files now declare, as if they had created it. It is
// not replaced for that, and goes when they no longer have it.
func adopted(old, now *model.Instance) *model.Instance {
	if old.Data[manager.ByRule] == "" || now.Data[manager.ByRule] != "" {
		return old
	}

	const application = "application.name" // the loader gives it to roots
	same := *old
	same.Data = maps.Clone(old.Data)
	delete(same.Data, manager.ByRule)
	if name, ok := now.Data[application]; ok {
		same.Data[application] = name
	}

	return &same
}
