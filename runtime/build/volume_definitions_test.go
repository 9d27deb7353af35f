package build

import (
	"fmt"
	"strings"
	"testing"

	"github.com/roboconf/workbench/model/image"
)

func TestEnvironmentsShareOnlyExternalVolumes(t *testing.T) {
	const recipe = `image = a
volumes = ext:/ext:subpath=part, named:/named, dev:/dev-files
volume.ext = external
volume.named = name=fixed
volume.dev = option.o=bind, option.device=./files`

	definitions := func(f *fixture) texts {
		all := texts{}
		for _, v := range image.Mounts(f.lock().Components["web"].Properties) {
			all[v.Source+"/"+v.Subpath] = strings.Join(v.Definition.Items(), " ")
		}
		return all
	}

	lab := newFixture(t, texts{"web": recipe}, nil)
	same(t, "the lab", definitions(lab), texts{
		"ext/part": "external name=ext", "named/": "name=fixed",
		"dev/": "option.device=" + lab.Project + "/files option.o=bind",
	})

	prod := newFixture(t, texts{"web": recipe}, nil)
	prod.Environment = "prod"
	prod.CopiesMounts = true
	same(t, "the environment", definitions(prod), texts{
		"ext/part": "external name=ext", "named/": "copy-from=fixed", "dev/": "",
	})
}

func TestThePasswordOfAVolumeIsSealed(t *testing.T) {
	recipes := texts{"web": "image = a\nvolumes = share:/share\nvolume.share = option.o=password=${NAS_PASSWORD}"}
	f := newFixture(t, recipes, texts{".env": "NAS_PASSWORD=correct-horse"})
	f.Seal = func(string) (string, error) { return "sealed", nil }

	same(t, "the option", f.lock().Components["web"].Properties[image.VolumeOptionPrefix+"share/o"], "sealed")
}

func TestDefinitionsThatWouldSplitOrLoseDataAreRefused(t *testing.T) {
	for want, recipes := range map[string]texts{
		"worker mounts this volume too": {
			"web":    "image = a\nvolumes = rows:/rows\nvolume.rows = external",
			"worker": "image = a\nvolumes = rows:/rows",
		},
		"the key volumes has no volume row": {"web": "image = a\nvolumes = rows:/rows\nvolume.row = external"},
		`"name=" is not external`:           {"web": "image = a\nvolumes = rows:/rows\nvolume.rows = name=${UNSET}"},
	} {
		f := newFixture(t, recipes, nil)
		if _, err := Run(t.Context(), f.engine, f.Request); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}
