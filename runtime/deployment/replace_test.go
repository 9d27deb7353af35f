package deployment

import (
	"testing"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/runtime/managerd/template"
)

func TestAMachineWaitsForTheNamesInItsNetworks(t *testing.T) {
	t.Parallel()

	vm := &model.Component{Name: "VM", Installer: model.Ref{Name: "target"}}
	web := &model.Instance{Name: "web", Component: "VM"}
	db := &model.Instance{Name: "db", Component: "VM"}
	apart := &model.Instance{Name: "db", Component: "VM", Data: map[string]string{image.NetworksProperty: "back"}}

	for want, machines := range map[string][]*model.Instance{"": {web}, "web,db": {web, db}, "web": {web, apart}} {
		files := &template.Template{
			App:    &model.Application{Graph: model.NewGraph([]*model.Component{vm}, nil), Instances: machines},
			Images: map[string]*image.Spec{"Web": {}},
		}

		if got := peerNames(Plan{files: files, deployedFiles: files})["VM"]; got != want {
			t.Errorf("the peers are %q, want %q", got, want)
		}
	}
}
