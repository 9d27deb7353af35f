package ssh

import (
	"strings"
	"testing"

	"github.com/roboconf/workbench/model/debian"
	sshtarget "github.com/roboconf/workbench/runtime/target/ssh"
)

func TestThePlanJudgesTheSystemOfAHost(t *testing.T) {
	ubuntu := debian.System{ID: "ubuntu", Version: "24.04"}
	for _, c := range []struct {
		system            debian.System
		packages, offered string
		notes, blockers   int
	}{
		{debian.Trixie.System(), "postgresql", "", 0, 0},
		{debian.Trixie.System(), "curl postgresql-15", "", 0, 1},
		{debian.Trixie.System(), "postgresql-15", "postgresql-15", 0, 0},
		{debian.Bookworm.System(), "postgresql-15", "", 0, 0},
		{ubuntu, "slapd", "", 1, 0},
		{ubuntu, "postgresql-15", "", 1, 1},
		{ubuntu, "", "", 0, 0},
		{debian.System{}, "postgresql-17", "", 0, 0},
	} {
		notes, blockers := checkSystemPackages(sshtarget.Choice{
			Host:   "a",
			System: c.system,
		}, "/db", strings.Fields(c.packages),
			func([]string) []string { return strings.Fields(c.offered) })
		if len(notes) != c.notes || len(blockers) != c.blockers {
			t.Errorf("%+v: %v, %v", c, notes, blockers)
		}
	}
}
