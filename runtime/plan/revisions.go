package plan

import (
	"maps"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/manager"
)

// Revisions has the revisions of the secrets that instances get, by path. A nil map changes no instance.
type Revisions map[string]manager.Revisions

// RevisionsOf returns the revisions in the data of instances.
func RevisionsOf(roots []*model.Instance) Revisions {
	all := Revisions{}
	for path, i := range model.Walk(roots) {
		if i.Data[manager.RevisionsKey] != "" {
			all[path] = manager.RevisionsIn(i.Data)
		}
	}
	return all
}

// Apply returns a copy of app whose instances have the revisions in their data.
func (r Revisions) Apply(app *model.Application) *model.Application {
	updated := *app
	updated.Instances = r.applyToChildren("", app.Instances)
	return &updated
}

// applyToChildren calls applyToTree for the children of the instance at parent, and returns the results.
func (r Revisions) applyToChildren(parent string, children []*model.Instance) []*model.Instance {
	children = slices.Clone(children)
	for k, i := range children {
		children[k] = r.applyToTree(parent+"/"+i.Name, i)
	}
	return children
}

// applyToTree is like applyToInstance, but also updates the instances below i.
func (r Revisions) applyToTree(path string, i *model.Instance) *model.Instance {
	if children := r.applyToChildren(path, i.Children); !slices.Equal(children, i.Children) {
		updated := *i
		i = &updated
		updated.Children = children
	}
	return r.applyToInstance(path, i)
}

// applyToInstance returns a copy of i with its revisions in its data, or i itself if it already has them.
func (r Revisions) applyToInstance(path string, i *model.Instance) *model.Instance {
	text := r[path].String()
	if r == nil || i.Data[manager.RevisionsKey] == text {
		return i
	}

	updated := *i
	updated.Data = map[string]string{}
	maps.Copy(updated.Data, i.Data)
	updated.Data[manager.RevisionsKey] = text
	if text == "" {
		delete(updated.Data, manager.RevisionsKey)
	}

	return &updated
}

// ChangedSecrets names the secrets whose revisions differ, or returns "" if none does.
func ChangedSecrets(before, after manager.Revisions) i18n.Text {
	names := slices.AppendSeq(slices.Collect(maps.Keys(before)), maps.Keys(after))
	slices.Sort(names)
	names = slices.DeleteFunc(slices.Compact(names), func(name string) bool { return before[name] == after[name] })
	switch len(names) {
	case 0:
		return ""
	case 1:
		return i18n.Textf("the secret %s changed", names[0])
	}

	return i18n.Textf("the secrets %s changed", strings.Join(names, ", "))
}

// secretsNeedRestart reports whether a secret has changed for an instance that is not a service. Without Want.Restart,
// that instance would be undeployed because its data have changed.
func secretsNeedRestart(want Want, have Have) bool {
	deployed := RevisionsOf(have.Instances)
	if len(deployed)+len(want.Revisions)+len(RevisionsOf(want.App.Instances)) == 0 {
		return false
	}

	files := AsDeployed(want.App.Instances, have.Statuses)
	for path, old := range model.Walk(have.Instances) {
		wanted := model.Find(files, path)
		if wanted == nil {
			wanted = want.Revisions.applyToInstance(path, old)
		}

		if !have.Graph.Policy(old.Component).Service() &&
			!maps.Equal(deployed[path], manager.RevisionsIn(wanted.Data)) {
			return true
		}
	}

	return false
}
