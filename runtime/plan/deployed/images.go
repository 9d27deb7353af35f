package deployed

import (
	"maps"
	"slices"
	"strings"

	"github.com/roboconf/workbench/model"
)

// withImagesOf returns a copy of text whose machines have the data that a build has added to the deployed machines (see
// template.WithImages). It does not notice when text has dropped a key of such a machine.
func withImagesOf(deployed []*model.Instance, text *model.Application) *model.Application {
	updated := *text
	updated.Instances = slices.Clone(text.Instances)
	for _, old := range deployed {
		if old.Data[model.DockerImageID] == "" {
			continue
		}

		at := slices.IndexFunc(updated.Instances, func(i *model.Instance) bool { return i.Name == old.Name })
		if at < 0 {
			continue
		}

		machine := *updated.Instances[at]
		declared := model.WithDockerNames(machine.Data)
		machine.Data = maps.Clone(old.Data)
		for key, value := range declared {
			// The items that an image adds follow the items of its machine.
			if !strings.HasPrefix(old.Data[key], value+", ") {
				machine.Data[key] = value
			}
		}

		updated.Instances[at] = &machine
	}

	return &updated
}
