package pane

import "testing"

func TestNamed(t *testing.T) {
	r := Recipe{files: []string{"files/app.js", "scripts/start.sh", "templates/nginx.conf"}, paths: map[string]string{}}
	for _, file := range r.files {
		r.paths[file] = "graph/Web/" + file
	}

	for output, want := range map[string]Open{
		"/var/lib/a+b/scripts/start.sh: 7: port: parameter not set": {File: "graph/Web/scripts/start.sh", Line: 7},
		"./start.sh: line 12: x: command not found":                 {File: "graph/Web/scripts/start.sh", Line: 12},
		"    at Object.<anonymous> (/srv/files/app.js:3:9)":         {File: "graph/Web/files/app.js", Line: 3},
		`unknown directive "x" in /srv/config/nginx.conf:8`:         {File: "graph/Web/templates/nginx.conf"},
		"/usr/lib/node/other/app.js:3":                              {},
		"listening on 10.0.0.1:8080":                                {},
	} {
		if got, _ := r.FindPlace(output); got != want {
			t.Errorf("%q names %+v, want %+v", output, got, want)
		}
	}
}
