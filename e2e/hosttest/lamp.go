package hosttest

import (
	_ "embed"
	"os"
	"path/filepath"
	"testing"

	"github.com/roboconf/workbench/runtime/deployment/deploymenttest"
)

var (
	//go:embed testdata/tomcat.pl
	smallTomcat string
	//go:embed testdata/mariadbd.pl
	smallDatabase string
)

// ShrinkLamp replaces Tomcat and MariaDB with servers that start immediately, in the copy of the lamp sample in dir. It
// is meant for tests of machines rather than of the application. The graph, packages, accounts, ports, HAProxy and the
// scripts of the guest book are unchanged, and the page still comes from the database on another machine.
func ShrinkLamp(t testing.TB, dir string) {
	t.Helper()

	graph := filepath.Join(dir, "graph")
	for name, text := range map[string]string{
		"Tomcat/files/tomcat.pl":  smallTomcat,
		"MySQL/files/mariadbd.pl": smallDatabase,
		"MySQL/scripts/deploy.sh": "#!/bin/sh\ncp \"$ROBOCONF_FILES_DIR/mariadbd.pl\" \"$ROBOCONF_DATA_DIR\"\n",
	} {
		file := filepath.Join(graph, name)
		if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
			t.Fatal(err)
		}

		if err := os.WriteFile(file, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}

	edit := func(name, old, text string) { deploymenttest.Edit(t, filepath.Join(graph, name), old, text) }
	edit("Tomcat/scripts/deploy.sh", "{server,web}.xml", "tomcat.pl")
	edit("Tomcat/scripts/run.sh", "/usr/share/tomcat10/bin/catalina.sh run", `perl "$CATALINA_BASE/conf/tomcat.pl"`)
	edit("MySQL/recipe.properties", "run = mariadbd", `run = perl "$ROBOCONF_DATA_DIR/mariadbd.pl"`)
}
