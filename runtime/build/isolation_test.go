package build

import (
	"strings"
	"testing"

	"github.com/roboconf/workbench/model/image"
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
