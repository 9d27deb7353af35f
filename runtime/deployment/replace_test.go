package deployment

import (
	"testing"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/runtime/managerd/template"
)

func TestSingleMachineWaitsForNoName(t *testing.T) {
	t.Parallel()

	for want, machines := range map[string][]*model.Instance{
		"":       {{Name: "web"}},
		"web,db": {{Name: "web"}, {Name: "db"}},
	} {
		files := &template.Template{
			App:    &model.Application{Instances: machines},
			Images: map[string]*image.Spec{"Web": {}},
		}

		if got := peerNames(Plan{files: files, deployedFiles: files}); got != want {
			t.Errorf("the peers are %q, want %q", got, want)
		}
	}
}
