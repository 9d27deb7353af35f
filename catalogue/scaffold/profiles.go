package scaffold

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/compose"
	"github.com/roboconf/workbench/internal/i18n"
)

// profilesOf returns the profiles that the services of an application name.
func profilesOf(app *compose.Application) (profiles []string) {
	for _, s := range app.Services {
		profiles = union(profiles, s.Profiles)
	}
	return profiles
}

// checkProfiles returns an error if no service has one of the profiles that the user named.
func checkProfiles(app *compose.Application, named []string) error {
	known := profilesOf(app)
	for _, name := range named {
		switch {
		case name == "*" || slices.Contains(known, name):
		case len(known) == 0:
			return i18n.Errorf("unknown profile %q: %s defines no profiles", name, app.Sources[0])
		default:
			return i18n.Errorf("unknown profile %q; the profiles in %s are: %s",
				name, app.Sources[0], strings.Join(known, ", "))
		}
	}

	return nil
}

// hadInstance reports whether a service had an instance when the model was last generated.
func (b baseline) hadInstance(s compose.Service) bool {
	return declaresInstance(strings.Join(b.Files[instancesFile], "\n"), s)
}

// formerProfiles returns the profiles that were enabled in a model without recorded inputs. These are the profiles
// whose services all had instances. A service that is new since then does not count.
func (b baseline) formerProfiles(app *compose.Application) []string {
	return slices.DeleteFunc(profilesOf(app), func(profile string) bool {
		members := slices.DeleteFunc(slices.Clone(app.Services), func(s compose.Service) bool {
			return !slices.Contains(s.Profiles, profile) || b.Files[recipeFile(s.Component)] == nil
		})
		lacksInstance := func(s compose.Service) bool { return !b.hadInstance(s) }
		return len(members) == 0 || slices.ContainsFunc(members, lacksInstance)
	})
}
