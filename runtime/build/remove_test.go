package build

import (
	"slices"
	"testing"

	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/runtime/managerd/template"
)

func TestOwnTagsSpareOtherProjectsAndEnvironments(t *testing.T) {
	const alone, inBoth, foreign = "aaaaaaaaaaaa", "bbbbbbbbbbbb", "cccccccccccc"
	request := func(application, folder, environment string) Request {
		files := &template.Template{}
		files.Name = application

		return Request{Template: files, Source: folder, Environment: environment}
	}

	var all []string
	build := func(q Request, id string) (shared, private string) {
		c := &component{project: &project{Request: q}, name: "Web"}
		shared, private = c.tagFor(id), tagWithID(c.privateTagPrefix(), id)
		all = append(all, shared, private)

		return shared, private
	}

	lab := request("shop", "/src/shop", "")
	sharedAlone, privateAlone := build(lab, alone)
	_, privateInBoth := build(lab, inBoth)
	build(request("shop", "/src/clone", ""), inBoth)
	build(request("shop", "/src/clone", ""), foreign)
	build(request("shop", "/src/shop", "prod"), alone)
	build(request("shop", "/src/shop", "lab-2"), alone)
	build(request("shop2", "/src/shop", ""), alone)

	tests := lab
	tests.Mode = image.Test
	sharedOfTests, privateOfTests := build(tests, alone)

	want := []string{privateAlone, privateInBoth, privateOfTests, sharedAlone, sharedOfTests}
	if got := OwnTags(lab, "shop", all); !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
