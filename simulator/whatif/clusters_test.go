package whatif

import (
	"regexp"
	"testing"
	"testing/fstest"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/load"
)

// replicatedStore returns an application that consists of a store with three members and a quorum of its own.
func replicatedStore(t *testing.T, replication model.Replication) *model.Application {
	t.Helper()

	files := fstest.MapFS{}
	for name, text := range map[string]string{
		"descriptor/application.properties": "name = a\nversion = 1.0\ndsl-id = roboconf-1.0\n" +
			"graph-entry-point = a.graph\ninstance-entry-point = a.instances",
		"graph/a.graph": "VM {\ninstaller: target;\nchildren: Store;\n}\n" +
			"Store {\ninstaller: script;\nexports: ip, port = 5432;\n}\n",
		"graph/Store/recipe.properties": "run = store\nquorum = majority\nfailover.time = 20s\nswitchover.time = 5s\n" +
			"replication = " + string(replication),
		"instances/a.instances": "instance of VM {\nname: db;\ncount: 3;\ninstance of Store {\nname: store;\n}\n}\n",
	} {
		files[name] = &fstest.MapFile{Data: []byte(text)}
	}

	r := load.Dir(files, load.Options{}, nil)
	if len(r.Problems) > 0 {
		t.Fatal(r.Problems)
	}

	return r.App
}

func TestFaultsOfACluster(t *testing.T) {
	const failsOver = `/db2/store becomes the primary, because /db1/store was lost, after 20\.000s\n` +
		`For users: unavailable for about 20 s, because Store fails over`

	for _, c := range []struct {
		replication  model.Replication
		change, want string
	}{
		{model.Synchronous, "crash /db1", failsOver},
		{model.Synchronous, "pause /db1", failsOver},
		{model.Synchronous, "partition /db1", failsOver},
		{model.Synchronous, "broker stop\ncrash /db1", failsOver},
		{model.Synchronous, "crash /db1/store", `For users: unavailable for about \d s, because Store restarts`},
		{model.Synchronous, "stop /db1/store", `about 5 s, because Store switches over`},
		{model.Synchronous, "crash /db3", `For users: no interruption`},
		{model.Synchronous, "broker stop\ncrash /db1\ncrash /db2", `For users: unavailable afterwards`},
		{model.Asynchronous, "crash /db1", `becomes the primary without the recent writes of /db1/store`},
	} {
		app := replicatedStore(t, c.replication)
		o := Try(after(t, app, "deploy all"), after(t, app, "deploy all"), steps(t, c.change))

		if text := i18n.Join("\n", Lines(o, 6)...).String(); !regexp.MustCompile(c.want).MatchString(text) {
			t.Errorf("%s: no %q in\n%s", c.change, c.want, text)
		}
	}
}
