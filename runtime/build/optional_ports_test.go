package build

import (
	"testing"

	"github.com/roboconf/workbench/runtime/plugin/program"
)

func TestPortsAreOnlyOptionalInALab(t *testing.T) {
	for _, c := range []struct{ keys, environment, want string }{
		{"ports = 80", "", "true"},
		{"ports = 80", "prod", ""},
		{"ports = 80\nweb = 80", "", ""},
		{"ports = 80\ntimeout.start = 30", "", ""},
	} {
		f := newFixture(t, texts{"web": "image = a\n" + c.keys}, nil)
		f.Environment = c.environment

		got := f.lock().Components["web"].Properties[variablePrefix+program.OptionalPortsVariable]
		same(t, c.keys+" in "+c.environment, got, c.want)
	}
}
