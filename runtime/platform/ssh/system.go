package ssh

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/debian"
	sshtarget "github.com/roboconf/workbench/runtime/target/ssh"
)

// checkSystemPackages checks whether the operating system of a host can provide the Debian packages that its new
// machine needs. offered filters a list down to the packages that the host already has, or can get from its own
// sources.
func checkSystemPackages(
	choice sshtarget.Choice, machine string, packages []string, offered func([]string) []string,
) (notes, blockers []i18n.Text) {
	release, known := choice.System.Release()

	if len(packages) == 0 || choice.System == (debian.System{}) {
		return nil, nil
	}

	if !known {
		notes = append(notes, i18n.Textf("warning: %s has %s; packages and recipes for Debian 12 and 13 may fail there",
			choice.Host, choice.System.String()))
	}

	lacking := release.Lacks(packages)
	if !known {
		lacking = append(lacking, debian.Newest.Lacks(packages)...)
	}

	if len(lacking) > 0 {
		has := offered(lacking)
		lacking = slices.DeleteFunc(lacking, func(name string) bool { return slices.Contains(has, name) })
	}

	if len(lacking) > 0 {
		blockers = append(blockers,
			i18n.Textf("%s needs %s, which apt does not know on %s (%s); run roboconf packages "+
				"upgrade, or name a package without a version, or add a source there and run apt-get update",
				machine, strings.Join(lacking, ", "), choice.Host, choice.System.String()))
	}

	return notes, blockers
}
