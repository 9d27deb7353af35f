package scaffold

import (
	"os"
	"path"
	"slices"
	"strings"

	"github.com/roboconf/workbench/catalogue/edit"
	"github.com/roboconf/workbench/editor/merge"
	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/model/properties"
)

// followBalancedPorts handles the ports that the project has changed after scaling has moved them to a load
// balancer. It removes those ports from the generated recipes in before and after, so that they are not merged, and
// returns the user's files in which the balancer has the new ports.
func followBalancedPorts(model string, before, after map[string]string) (edited map[string]string, err error) {
	if hasGeneratedBalancer(before) || hasGeneratedBalancer(after) {
		return nil, nil // its port is generated too, and is merged like any other change
	}

	var draft *edit.Draft
	for _, name := range merge.Changed(before, after) {
		component := path.Base(path.Dir(name))
		if name != recipeFile(component) || before[name] == "" || after[name] == "" {
			continue
		}

		ports := edit.PortLists{Before: portsIn(before[name]), After: portsIn(after[name])}
		if slices.Equal(ports.Before, ports.After) {
			continue
		}

		if draft == nil {
			if draft, err = edit.OpenFS(model, os.DirFS(model)); err != nil {
				return nil, nil // the update may repair the model, and otherwise its check reports the errors
			}
		}

		rest, followed, err := draft.FollowBalancedPort(component, ports)
		if err != nil {
			return nil, err
		}

		if followed {
			before[name] = withPorts(before[name], rest.Before)
			after[name] = withPorts(after[name], rest.After)
			edited = draft.WrittenTexts()
		}
	}

	return edited, nil
}

// hasGeneratedBalancer reports whether generated files have a load balancer. Only its machine publishes ports.
func hasGeneratedBalancer(files map[string]string) bool {
	return strings.Contains(files[instancesFile], "data.machine.ports:")
}

// portsIn returns the published ports in the text of a generated recipe.
func portsIn(recipe string) []string {
	f := properties.Parse(recipe)
	entry, found := f.Find(image.KeyPorts)
	if !found {
		return nil
	}

	return strings.Fields(strings.ReplaceAll(f.Exact(entry), ",", " "))
}

// withPorts returns the text of a generated recipe with only some of its ports.
func withPorts(recipe string, ports []string) string {
	f := properties.Parse(recipe)
	entry, found := f.Find(image.KeyPorts)

	switch {
	case !found:
		return recipe
	case len(ports) == 0:
		return recipe[:f.LineOf(entry).Start] + recipe[f.LineOf(entry).End:]
	}

	return recipe[:entry.ValueSpan.Start] + strings.Join(ports, ", ") + recipe[entry.ValueSpan.End:]
}
