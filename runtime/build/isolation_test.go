package build

import (
	"encoding/base64"
	"strings"
	"testing"

	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/runtime/plugin/program"
)

func TestTheAgentKeepsOnlyTheCapabilitiesThatItNeeds(t *testing.T) {
	setUID, _ := image.ParseCapabilities("cap_setuid")
	netRaw, _ := image.ParseCapabilities("NET_RAW")

	for _, c := range []struct {
		dropped         image.Capabilities
		user, kept      string
		noNewPrivileges bool
	}{
		{image.AllCapabilities, "", "", false},
		{image.AllCapabilities &^ setUID, "root", "KILL SETPCAP", false},
		{image.AllCapabilities, "1234", "CHOWN DAC_OVERRIDE FOWNER KILL SETGID SETPCAP SETUID", true},
		{netRaw, "1234", "", false},
	} {
		r, fromContainer := restrictionsFor(c.dropped, c.user)

		kept := strings.Join((c.dropped &^ fromContainer).Names(), " ")
		if kept != c.kept || r.NoNewPrivileges != c.noNewPrivileges || r.Capabilities != uint64(c.dropped) {
			t.Errorf("user %q without %x: the agent keeps %q, and the program has %+v", c.user, c.dropped, kept, r)
		}
	}
}

func TestOnlyARestrictedProgramIsRefusedByEarlierAgents(t *testing.T) {
	for key, isRefused := range map[string]bool{
		"": false, "networks = back": false, "cap-drop = NET_RAW": true, "process-one = true": true, "post-start.a = b": true,
	} {
		f := newFixture(t, texts{"web": "image = a\n" + key}, nil)
		encoded := f.lock().Components["web"].Properties[variablePrefix+program.Variable("web")]

		// This is how the agents of version 0.4 decode a program.
		if _, err := base64.StdEncoding.DecodeString(encoded); (err != nil) != isRefused {
			t.Errorf("%q: %v", key, err)
		}
		if _, err := program.Decode(encoded); err != nil {
			t.Errorf("%q: %v", key, err)
		}
	}
}

func TestTheEntryPointOfS6IsProcessOne(t *testing.T) {
	f := newFixture(t, texts{"web": "image = a"}, nil)
	f.engine.config.Entrypoint = []string{"/init"}

	p, err := program.Decode(f.lock().Components["web"].Properties[variablePrefix+program.Variable("web")])
	if err != nil || !p.ProcessOne {
		t.Errorf("the program is %+v: %v", p, err)
	}
}
