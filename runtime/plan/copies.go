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
func withExistingNames(files, have []*model.Instance) []*model.Instance {
	existing := indexByName(have)
	taken := indexByName(files)
	var result []*model.Instance
	for index, i := range files {
		if existing[i.Name] != nil {
			continue
		}

		for _, name := range namesForOtherCounts(i) {
			old := existing[name]

			// An instance without a count can only be the first replica of an instance that had a count. Otherwise
			// the equal name is a coincidence.
			isReplica := old != nil && (i.Count > 0 || old.Count > 1)
			if isReplica && old.Component == i.Component && taken[name] == nil {
				if result == nil {
					result = append(result, files...)
				}

				renamed := *i
				renamed.Name = name
				renamed.Count = max(i.Count, old.Count) // If the instance is replaced, it still is a replica.
				result[index] = &renamed
				taken[name] = &renamed
				break
			}
		}
	}

	if result == nil {
		return files
	}

	return result
}

// RenamedReplicas finds the replicas that are deployed under the name that another count gave them. It maps the path of
// each in the files to its path in the deployment.
func RenamedReplicas(files []*model.Instance, statuses []manager.Status) map[string]string {
	children := map[string][]*model.Instance{}
	for _, s := range statuses {
		parentPath := model.Parent(s.Path)
		// A status has no count, so each instance may be a replica.
		i := &model.Instance{Name: s.Path[len(parentPath)+1:], Component: s.Component, Count: 2}
		children[parentPath] = append(children[parentPath], i)
	}

	renamed := map[string]string{}
	var visit func(parentInFiles, deployedParent string, list []*model.Instance)
	visit = func(parentInFiles, deployedParent string, list []*model.Instance) {
		existing := indexByName(children[deployedParent])
		for k, i := range withExistingNames(list, children[deployedParent]) {
			pathInFiles := parentInFiles + "/" + list[k].Name
			deployedPath := deployedParent + "/" + i.Name

			if existing[i.Name] == nil {
				continue
			}

			if pathInFiles != deployedPath {
				renamed[pathInFiles] = deployedPath
			}

			visit(pathInFiles, deployedPath, i.Children)
		}
	}

	visit("", "", files)
	return renamed
}

// AsDeployed returns the instances of the files, each under the name that it has in the deployment.
func AsDeployed(files []*model.Instance, statuses []manager.Status) []*model.Instance {
	renamed := RenamedReplicas(files, statuses)
	if len(renamed) == 0 {
		return files
	}

	var rename func(parentPath string, list []*model.Instance) []*model.Instance
	rename = func(parentPath string, list []*model.Instance) (named []*model.Instance) {
		for _, i := range list {
			instance := *i
			inFiles := parentPath + "/" + i.Name
			if deployedPath := renamed[inFiles]; deployedPath != "" {
				instance.Name = deployedPath[len(model.Parent(deployedPath))+1:]
			}
			instance.Children = rename(inFiles, i.Children)
			named = append(named, &instance)
		}

		return named
	}

	return rename("", files)
}

// RenamedReplicaWarnings returns warnings for the commands, rules and jobs that refer to a replica by its name in the
// files while it runs under another name, because they will not find it.
func RenamedReplicaWarnings(app *model.Application, statuses []manager.Status) (notes []planline.Line) {
	if len(app.Scripts) == 0 {
		return nil
	}

	renamed := RenamedReplicas(app.Instances, statuses)
	for _, pathInFiles := range slices.Sorted(maps.Keys(renamed)) {
		if renamed[model.Parent(pathInFiles)] != "" {
			continue // The warning for its parent covers it.
		}

		reference := regexp.MustCompile(`(?m)^[^#\n]*[\s"=(,]` + regexp.QuoteMeta(pathInFiles) + `(?:$|[\s"/),;])`)
		for _, s := range app.Scripts {
			if !strings.HasSuffix(s.Name, ".measures") && reference.MatchString(s.Text) {
				notes = append(notes, planline.Warningf(
					"%s will not find %s: it keeps the name %s of an earlier count until it is created again",
					s.Name, pathInFiles, renamed[pathInFiles]))
			}
		}
	}

	return notes
}

// namesForOtherCounts returns the names that a replica would have with other counts.
func namesForOtherCounts(i *model.Instance) []string {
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
func (p *planner) originalOf(path string, i *model.Instance, files map[string]*model.Instance) *model.Instance {
	s := p.status[path]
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
func replicaDeclaration(original, old *model.Instance) *model.Instance {
	c := &model.Instance{
		Name:      old.Name,
		Component: original.Component,
		Channels:  original.Channels,
		Overrides: original.Overrides,
		Data:      old.Data,
	}

	existing := indexByName(old.Children)
	for _, child := range original.Children {
		oldChild := existing[child.Name]
		if oldChild == nil {
			oldChild = &model.Instance{Name: child.Name}
		}
		c.Children = append(c.Children, replicaDeclaration(child, oldChild))
	}

	return c
}

// isInReplica reports whether the instance at path is a replica of a root instance, or is below such a replica.
func (p *planner) isInReplica(path string) bool {
	root, _, _ := strings.Cut(strings.TrimPrefix(path, "/"), "/")
	s := p.status["/"+root]
	return s != nil && s.CopyOf != ""
}

// adoptIfDeclared returns an existing instance as if the files had created it, if a command created it and the files
// now declare it. The adoption does not replace the instance, and the instance is removed once the files no longer
// declare it. Any other instance is returned unchanged.
func adoptIfDeclared(old, wanted *model.Instance) *model.Instance {
	if old.Data[manager.ByRule] == "" || wanted.Data[manager.ByRule] != "" {
		return old
	}

	const application = "application.name" // The loader sets this key on root instances.
	adopted := *old
	adopted.Data = maps.Clone(old.Data)
	delete(adopted.Data, manager.ByRule)
	if name, ok := wanted.Data[application]; ok {
		adopted.Data[application] = name
	}

	return &adopted
}
