package loadrun

import (
	"os"
	"slices"

	"github.com/roboconf/workbench/model/services"
	"github.com/roboconf/workbench/runtime/deployment"
)

// InDevelopment returns the names of the services that run in development mode in the lab of a folder.
func InDevelopment(dir string, all *services.Map) (names []string, err error) {
	root, err := deployment.Root(os.Getenv)
	if err != nil {
		return nil, err
	}

	components, err := deployment.InDevelopment(root, dir)
	if err != nil {
		return nil, err
	}

	for _, s := range all.Services {
		if slices.Contains(components, s.Component) {
			names = append(names, s.Name)
		}
	}

	return names, nil
}
