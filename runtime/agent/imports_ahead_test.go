package agent

import (
	"strings"
	"testing"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
)

func TestLatestViewsHaveTheImportsThatWaitForARecipe(t *testing.T) {
	x := newSite(t, site(1, "", "80", model.Import{Prefix: "Db", Name: "*"}))

	publish := func(path string, seq uint64) {
		vars := []model.Variable{{Name: "Db.port", Value: model.Text("5432")}}
		x.ask(&message.ImportAdd{App: "app", Prefix: "Db", Path: path, Gen: 1, Seq: seq, Vars: vars})
	}

	wantImports := func(when string, viewOf func(string) View, want string) {
		t.Helper()

		var paths []string
		for _, imp := range viewOf("/vm/s").Imports[0].From {
			paths = append(paths, imp.Path)
		}

		if got := strings.Join(paths, " "); got != want {
			t.Errorf("%s: the imports are %q, want %q", when, got, want)
		}
	}

	x.request("/vm/s", lifecycle.DeployedStarted)
	x.finish()
	publish("/standby", 1)
	wantImports("at the start", x.a.LatestViews(), "/standby")

	publish("/primary", 1)
	wantImports("after a publication", x.a.LatestViews(), "/standby /primary")

	x.ask(&message.ImportRemove{App: "app", Prefix: "Db", Path: "/primary", Gen: 1, Seq: 2})
	publish("/third", 1)
	publish("/primary", 1)
	wantImports("after a withdrawal and a stale publication", x.a.LatestViews(), "/standby /third")
	wantImports("in the agent itself", x.a.ViewOf, "/standby")

	x.wantRuns("start /vm/s, update /vm/s, update /vm/s, update /vm/s")
	wantImports("after the recipes", x.a.ViewOf, "/standby /third")
}
