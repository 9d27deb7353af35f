package compose

import (
	"strings"
	"testing"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/properties"
)

func TestTargetIDsAreValid(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, name := range []string{"c app", "café", "_shop", strings.Repeat("long ", 20) + "name"} {
		from := Source{Files: []string{"-"}, Stdin: strings.NewReader("services: {db: {image: a}, web: {image: b}}")}
		app, err := ReadFrom(t.Context(), from, name)
		if err != nil {
			t.Fatal(err)
		}
		db := properties.Parse(app.text("graph/DbMachine/target.properties")).Value("id")
		web := properties.Parse(app.text("graph/WebMachine/target.properties")).Value("id")
		if !model.IsTargetID(db) || !model.IsTargetID(web) || db == web {
			t.Errorf("%s: the ids are %q and %q", name, db, web)
		}
	}
}

// Deployments on one host share /tmp and the paths of their instances, but not the directory of an instance.
func TestFilesOfAProgramAreInTheDirectoryOfItsInstance(t *testing.T) {
	app := folder(t, map[string]string{"compose.yaml": "services: {db: {image: a, command: db, stop_signal: INT}}"})
	if files := app.holds("/tmp"); len(files) > 0 {
		t.Errorf("/tmp is in %v", files)
	}
	if files := app.holds(`"$ROBOCONF_DATA_DIR/program.pid"`); len(files) != 2 {
		t.Errorf("run.sh and stop.sh must share a pid file in the directory of the instance, got %v", files)
	}
}
