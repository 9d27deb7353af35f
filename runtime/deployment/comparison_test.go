package deployment

import (
	"testing"

	"github.com/roboconf/workbench/internal/trust"
	"github.com/roboconf/workbench/runtime/api/planline"
)

func TestOnlyNewUsesStandAboveTheSteps(t *testing.T) {
	uses := []trust.Use{{Line: "a"}, {Line: "b"}, {Line: "c"}, {Line: "d"}}
	c := Plan{Uses: uses, untrusted: uses[3:]}
	c.Images = append(c.Images, "an image")

	l := c.Lines()
	if len(l) != 3 || l[0].Kind != planline.Warning ||
		l[2].String() != "uses of this host that were allowed before: 3" {
		t.Error(l)
	}
}
