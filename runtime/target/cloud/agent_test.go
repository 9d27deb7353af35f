package cloud_test

import (
	"os"
	"regexp"
	"testing"

	"github.com/roboconf/workbench/runtime/target/cloud"
)

// Only the command differs, and the mark by which a host that stays finds the processes of its machine.
func TestAgentUnitIsThatOfHosts(t *testing.T) {
	script, err := os.ReadFile("../ssh/machine.sh")
	if err != nil {
		t.Fatal(err)
	}

	unit := regexp.MustCompile(`(?s)\[Unit\]\n.*?\[Install\]\n.*?\n`).FindString(string(script))
	unit = regexp.MustCompile(`Environment=ROBOCONF_MACHINE=.*\n`).ReplaceAllString(unit, "")
	unit = regexp.MustCompile(`ExecStart=.*`).ReplaceAllString(unit, "ExecStart=agent")
	if got := cloud.AgentUnit("agent"); got != unit {
		t.Errorf("machines of clouds have\n%s\nhosts have\n%s", got, unit)
	}
}
