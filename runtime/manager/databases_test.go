package manager

import (
	"testing"

	"github.com/roboconf/workbench/model"
)

func TestCachedDataFollowsItsInputs(t *testing.T) {
	newGraph := func() *model.Graph {
		reference := model.Variable{Name: "database", Value: model.Text("$(ANCESTOR_Server_database)")}
		return model.NewGraph([]*model.Component{
			{Name: "Server", Exports: []model.Variable{{Name: "database"}}},
			{Name: "Binding", Exports: []model.Variable{reference}},
		}, nil)
	}
	newServer := func(database string) *model.Instance {
		return &model.Instance{Component: "Server", Overrides: []model.Override{{Name: "database", Value: database}}}
	}

	const path = "/server/binding"
	g := newGraph()
	decls := map[string]*model.Instance{"/server": newServer("one"), path: {Component: "Binding"}}
	find := func(path string) *model.Instance { return decls[path] }

	first := computeData(g, path, find)
	if !first.isCurrent(g, path, find) || first.digest != DataOf(g, path, find) {
		t.Fatalf("the result %+v is not that of its own inputs", first)
	}
	if first.isCurrent(newGraph(), path, find) || first.isCurrent(g, "/server/other", find) {
		t.Error("the result is kept for another graph or another path")
	}

	decls["/server"] = newServer("two")
	if first.isCurrent(g, path, find) || computeData(g, path, find).digest == first.digest {
		t.Error("the result does not follow the values of the parent")
	}
}
