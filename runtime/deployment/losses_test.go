package deployment

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/deployment/release"
	"github.com/roboconf/workbench/runtime/fsmtest"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/managerd/template"
	"github.com/roboconf/workbench/runtime/plan"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/target"
)

// listingEngine is a provider that lists written files.
type listingEngine struct {
	platform.Replacer
	files string
	moved bool
	err   error
}

func (e listingEngine) WrittenFiles(context.Context, target.Spec) ([]string, bool, error) {
	return strings.Fields(e.files), e.moved, e.err
}

func TestLossesOfAnImage(t *testing.T) {
	t.Parallel()

	for name, tt := range map[string]struct {
		where                 platform.Replacer
		had, has              string // volumes
		removed, surge, loses bool
	}{
		"nothing written":       {where: listingEngine{}},
		"removed without data":  {where: listingEngine{}, removed: true},
		"files that move":       {where: listingEngine{files: "db", moved: true}},
		"the same volume":       {where: listingEngine{}, had: "a:/data", has: "a:/data"},
		"a left surge machine":  {removed: true, surge: true},
		"files that stay":       {where: listingEngine{files: "db"}, loses: true},
		"removed with files":    {where: listingEngine{files: "db", moved: true}, removed: true, loses: true},
		"removed with a volume": {where: listingEngine{}, had: "a:/data", removed: true, loses: true},
		"another volume":        {where: listingEngine{}, had: "a:/data", has: "b:/data", loses: true},
		"an engine that fails":  {where: listingEngine{err: errors.New("no answer")}, loses: true},
		"a cluster":             {loses: true},
	} {
		app := &model.Application{
			Graph: model.NewGraph([]*model.Component{
				{Name: "VM", Installer: model.Ref{Name: "target"}}, {Name: "Web"},
			}, nil),
			Instances: []*model.Instance{{
				Name: "vm", Component: "VM", Data: map[string]string{model.DockerVolumes: tt.has},
				Children: []*model.Instance{{Name: "web", Component: "Web"}},
			}},
		}

		c := Plan{deployedFiles: &template.Template{App: app}}
		c.Before.Graph = app.Graph
		c.Before.Instances = app.Instances
		c.Before.Statuses = []manager.Status{{Path: "/vm", Machine: true, Surge: tt.surge}}
		c.Before.Requested = map[string]map[string]string{
			"/vm": {model.DockerImageID: "1", model.DockerVolumes: tt.had},
		}
		c.Diff.Steps = []plan.Step{{Number: 1, Kind: plan.Undeploy, Path: "/vm", Destroy: true}}

		if !tt.removed {
			c.Diff.Machines = []string{"/vm"}
		}

		p := planner{capabilities: platform.Capabilities{WrittenFileLister: tt.where}}
		p.findLosses(t.Context(), &c, release.Choice{}, writtenFilesCache{})
		if (c.losses[1] != "") != tt.loses {
			t.Errorf("%s: the loss is %q", name, c.losses[1])
		}
	}
}

func TestARemovedReplicaOnlyLeavesItsOwnVolumes(t *testing.T) {
	t.Parallel()

	const mount = model.DockerMountPrefix + "0"
	volumes := map[string]string{model.DockerVolumes: "own:/cache", mount: "uploads:/uploads"}

	app := &model.Application{
		Graph:     model.NewGraph([]*model.Component{{Name: "VM", Installer: model.Ref{Name: "target"}}}, nil),
		Instances: []*model.Instance{{Name: "web", Component: "VM", Data: volumes}},
	}

	c := Plan{deployedFiles: &template.Template{App: app}}
	c.Before.Statuses = []manager.Status{{Path: "/web2", Component: "VM", Machine: true}}
	c.Before.Requested = map[string]map[string]string{"/web2": volumes}

	if got := c.imageLoss("/web2", writtenFileSet{}).String(); got != "it no longer mounts own:/cache" {
		t.Errorf("the loss is %q", got)
	}
}

func TestAnotherPlaceOfDataIsALoss(t *testing.T) {
	t.Parallel()

	g := fsmtest.Graph("VM target", "Server < VM exports port=1 folder=/srv", "Binding < Server exports database=shop")
	tree := func(server, binding string) []*model.Instance {
		return fsmtest.Tree("/vm VM", "/vm/db Server"+server, "/vm/db/shop Binding"+binding)
	}
	for want, next := range map[string][]*model.Instance{
		"":                 tree(" port=2", ""),
		"another folder":   tree(" folder=/data", ""),
		"another database": tree("", " database=tv"),
	} {
		c := Plan{
			deployedFiles: &template.Template{App: &model.Application{Graph: g, Instances: next}},
			losses:        map[int]i18n.Text{},
		}

		c.Before.Graph = g
		c.Before.Instances = tree("", "")
		c.Diff.Steps = []plan.Step{{Number: 1, Kind: plan.Restart, Path: "/vm/db"}}

		if notes := c.findDataMoves(nil); !strings.Contains(c.losses[1].String(), want) ||
			(want == "") != (len(notes)+len(c.losses) == 0) {
			t.Errorf("want %q: %q, %q", want, c.losses[1], notes)
		}
	}
}

func TestLoadBalancerHasNoDataToLose(t *testing.T) {
	t.Parallel()

	backends := []model.Import{{Prefix: "http-backend"}}
	g := model.NewGraph([]*model.Component{
		{Name: "VM", Installer: model.Ref{Name: "target"}},
		{Name: "HAProxy", Imports: backends},
		{Name: "OwnProxy", Imports: backends},
		{Name: "Nginx"}, // a web server of the user's
	}, nil)

	for components, loses := range map[string]bool{
		"HAProxy": false, "OwnProxy": true, "Nginx": true, "HAProxy Nginx": true,
	} {
		machine := &model.Instance{Name: "vm", Component: "VM"}
		for name := range strings.FieldsSeq(components) {
			machine.Children = append(machine.Children, &model.Instance{Name: name, Component: name})
		}

		c := Plan{deployedFiles: &template.Template{App: &model.Application{Graph: g}}}
		c.Before.Graph = g
		c.Before.Instances = []*model.Instance{machine}
		c.Before.Statuses = []manager.Status{{Path: "/vm", Machine: true}}
		c.Diff.Steps = []plan.Step{{Number: 1, Kind: plan.Undeploy, Path: "/vm", Destroy: true}}

		new(planner).findLosses(t.Context(), &c, release.Choice{}, writtenFilesCache{})
		if (c.losses[1] != "") != loses {
			t.Errorf("%s: the loss is %q", components, c.losses[1])
		}

		c.Diff.Machines = []string{"/vm"}
		if notes := new(planner).replacementNotes(c); (notes != nil) != loses {
			t.Errorf("%s: the warnings are %v", components, notes)
		}
	}
}
