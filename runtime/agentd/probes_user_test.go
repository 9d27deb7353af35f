package agentd

import (
	"testing"

	"github.com/roboconf/workbench/runtime/agent"
)

// PL-73: probes run as the same user as recipes, in whatever letter case the graph names the installer.
func TestProbesRunAsTheUserOfTheInstaller(t *testing.T) {
	const path = "/vm/server"
	h := &effectHandler{cfg: Config{RunAs: map[string]string{"script": "nobody"}}}

	for _, installer := range []string{"script", "Script"} {
		place := agent.InstanceDir{Path: path, Installer: installer}
		p := &probeRunner{h: h, states: map[string]agent.Monitor{path: {Place: place}}}
		if user := p.describeInstance(path).RunAs; user != "nobody" {
			t.Errorf("with the installer %s, probes run as %q", installer, user)
		}
	}
}
