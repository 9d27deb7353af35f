package server

import (
	"testing"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/target"
)

// A client cannot remove what may still be needed by calling it an orphan.
func TestCleanChecksWhatItRemoves(t *testing.T) {
	d := prepare(t, ordinary)
	c, disconnect := d.gateway().Connect()
	defer disconnect()

	_, err := d.Infra.Handler().Create(t.Context(), target.Spec{
		Key:        target.Key{Domain: "other", App: "shop", Scope: "/vm", Gen: 1},
		Origin:     target.Origin{Environment: ordinary},
		Properties: map[string]string{"fake.image": "any"},
	})

	d.Must(err)

	clean := func(q api.CleanRequest) []api.Orphan {
		d.Must(client.Post(t.Context(), c, api.PostClean, q))
		left, err := client.List(t.Context(), c, api.GetOrphans, api.None{})
		d.Must(err)
		return left
	}

	list := clean(api.CleanRequest{Lost: "other"})
	if len(list) != 1 || list[0].Certain {
		t.Fatalf("without a list, these are left: %+v", list)
	}

	list[0].Certain = true

	if left := clean(api.CleanRequest{Orphans: list}); len(left) != 1 {
		t.Error("the machine of another deployment was removed")
	}

	if left := clean(api.CleanRequest{Orphans: list, Lost: "other"}); len(left) != 0 {
		t.Errorf("these are left: %+v", left)
	}
}
