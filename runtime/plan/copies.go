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

// maxDigits is the maximum number of digits in the name of a replica.
const maxDigits = 9

// withExistingNames returns the instances in files, with each replica renamed to the name that it already has in the
// deployment. The name of a replica depends on the count: web for one, web1 for four, web01 for ten. A changed count
// must not replace the replicas that stay.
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

			// An instance without a count can only be the first replica of an instance that had a count. Otherwise
			// the equal name is a coincidence.
			isReplica := old != nil && (i.Count > 0 || old.Count > 1)
			if isReplica && old.Component == i.Component && taken[name] == nil {
				if named == nil {
					named = append(named, files...)
				}

				same := *i
				same.Name = name
				same.Count = max(i.Count, old.Count) // If the instance is replaced, it still is a replica.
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

// RenamedCopies finds the replicas that are deployed under the name that another count gave them. It maps the path of
// each in the files to its path in the deployment.
func RenamedCopies(files []*model.Instance, statuses []manager.Status) map[string]string {
	children := map[string][]*model.Instance{}
	for _, s := range statuses {
		above := model.Parent(s.Path)
		// A status has no count, so each instance may be a replica.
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

// AsDeployed returns the instances of the files, each under the name that it has in the deployment.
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

// CopyNotes returns warnings for the commands, rules and jobs that refer to a replica by its name in the files while it
// runs under another name, because they will not find it.
func CopyNotes(app *model.Application, statuses []manager.Status) (notes []planline.Line) {
	if len(app.Scripts) == 0 {
		return nil
	}

	renamed := RenamedCopies(app.Instances, statuses)
	for _, file := range slices.Sorted(maps.Keys(renamed)) {
		if renamed[model.Parent(file)] != "" {
			continue // The warning for its parent covers it.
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

// namesForOtherCounts returns the names that a replica would have with other counts.
func otherNames(i *model.Instance) []string {
	base := i.Name
	number := 1
	if i.Count > 1 {
		at := max(0, len(i.Name)-len(strconv.Itoa(i.Count)))
		n, err := strconv.Atoi(i.Name[at:])
		if err != nil {
			return nil // The instance was renamed.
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

// originalOf returns the root instance in files of which an existing instance is a replica, or nil if there is none.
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

// replicaDeclaration returns the declaration that the files imply for an existing replica: it gets the values and
// children of its original. It keeps its name and its data, because the manager copies no data.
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

// isInReplica reports whether the instance at path is a replica of a root instance, or is below such a replica.
func (m *planner) inCopy(path string) bool {
	root, _, _ := strings.Cut(strings.TrimPrefix(path, "/"), "/")
	s := m.status["/"+root]
	return s != nil && s.CopyOf != ""
}

// adoptIfDeclared returns an existing instance as if the files had created it, if a command created it and the files
// now declare it. The adoption does not replace the instance, and the instance is removed once the files no longer
// declare it. Any other instance is returned unchanged.
func adopted(old, now *model.Instance) *model.Instance {
	if old.Data[manager.ByRule] == "" || now.Data[manager.ByRule] != "" {
		return old
	}

	const application = "application.name" // The loader sets this key on root instances.
	same := *old
	same.Data = maps.Clone(old.Data)
	delete(same.Data, manager.ByRule)
	if name, ok := now.Data[application]; ok {
		same.Data[application] = name
	}

	return &same
}
