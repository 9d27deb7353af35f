package build

import (
	"strings"
	"testing"

	"github.com/roboconf/workbench/model"
)

func TestOnlyVolumesOfDependenciesFollowTheImage(t *testing.T) {
	const built = "build = .\nvolumes = .:/app, "
	manifests := texts{"composer.json": "{}", "ui/package.json": "{}", "storage/package.json": "{}", "api/a.csproj": ""}

	for recipe, want := range map[string]bool{
		built + "/app/node_modules":                      true,
		built + "/app/packages/ui/node_modules":          true,
		built + "/app/.venv":                             true,
		built + "/app/vendor":                            true,
		built + "/app/ui/dist":                           true,
		built + "/app/api/obj":                           true,
		built + "/app/dist":                              false,
		built + "/app/target":                            false,
		built + "/app/lib":                               false,
		built + "/data/node_modules":                     false,
		"build = .\nvolumes = /app/node_modules":         true,
		built + "/app/data":                              false,
		built + "/app/uploads":                           false,
		built + "/app/something":                         false,
		built + "/app/storage/dist":                      false,
		built + "/var/lib":                               false,
		"build = .\nvolumes = /srv/dist":                 false,
		"image = a\nvolumes = .:/app, /app/node_modules": false,
	} {
		got := newFixture(t, texts{"web": recipe}, manifests).lock().Components["web"].Properties
		folder := recipe[strings.LastIndex(recipe, " ")+1:]

		same(t, recipe+": renewed", got[model.DockerDependencies] == folder, want)
		same(t, recipe+": kept", strings.HasSuffix(got[model.DockerVolumes], ":"+folder), !want)
	}
}

func TestANamedVolumeIsNeverRenewed(t *testing.T) {
	f := newFixture(t, texts{"web": "build = .\nvolumes = .:/app, modules:/app/node_modules"}, nil)
	f.engine.config.Volumes = []string{"/app/node_modules", "/app/.next"}

	same(t, "renewed", f.lock().Components["web"].Properties[model.DockerDependencies], "/app/.next")
}
