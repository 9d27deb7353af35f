package deployment

import (
	"testing"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/platform"
)

func TestAMoveNeedsItsOwnConfirmation(t *testing.T) {
	t.Parallel()

	c := Plan{environment: "prod", moves: []platform.Move{{Path: "/db", Host: "two", Loss: "empty"}, {Path: "/cache"}}}
	var p api.Plan
	c.addMoveLosses(&p)
	if !p.LosesData || p.Confirm != "prod" || len(p.Losses()) != 1 {
		t.Errorf("%+v", p)
	}

	if without := (Plan{}).Digest(); c.Digest() == without || len(c.Digest()) != len(without) {
		t.Errorf("the digests are %s and %s", c.Digest(), without)
	}
}
