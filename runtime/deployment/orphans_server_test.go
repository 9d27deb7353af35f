package deployment

import (
	"testing"

	"github.com/roboconf/workbench/runtime/target"
)

func TestOneServerIsNoOrphan(t *testing.T) {
	var f Record
	f.Name = "shop"
	f.Environment = "prod"
	f.Domain = "here"

	origin := target.Origin{Environment: "prod"}
	lost := target.Key{Domain: readableName("server_shop"), App: "shop"}
	if f.isOrphanCandidate(nil, target.ServerKey("shop", "prod"), origin) || !f.isOrphanCandidate(nil, lost, origin) {
		t.Error("the server is not told from the machine of a lost manager")
	}
}
