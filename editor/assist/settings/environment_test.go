package settings_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/roboconf/workbench/editor/assist/settings"
)

// An environment can set each variable that an instance exports.
func TestExportsOfAnEnvironment(t *testing.T) {
	snap, at := marked(t, staging, "target = paris\nexport|")
	got := labels(settings.Environment{}.Complete(snap, staging, at))
	if !slices.ContainsFunc(got, func(l string) bool {
		return strings.HasPrefix(l, "export./") &&
			strings.HasSuffix(l, ".Server.port")
	}) {
		t.Errorf("%q", got)
	}
}

// MOD-119: an environment can replace each binding that has a URL.
func TestBindingsOfAnEnvironment(t *testing.T) {
	const text = "target = paris\nbind"
	snap := snapshotOf(map[string]string{
		staging: text,
		"graph/main.graph": strings.Replace(shop["graph/main.graph"],
			"port = 8080", "port = 80, url = http://$(ip)", 1),
		"instances/main.instances": strings.Replace(shop["instances/main.instances"],
			"name: s;", "name: s;\n\t\tfor: Files;", 1),
	})

	got := labels(settings.Environment{}.Complete(snap, staging, len(text)))
	if !slices.Contains(got, "bind./h/s") || slices.Contains(got, "bind./h/f") {
		t.Errorf("%q", got)
	}
}
