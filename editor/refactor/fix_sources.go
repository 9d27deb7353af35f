package refactor

import (
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/diag"
)

// fixSecondSource offers to leave a consumer with one server, by removing the count that creates replicas, or the
// second instance.
func secondSource(c *fixSearch) {
	second := c.instance()
	if second == nil {
		return
	}

	if b, p, ok := c.property(); ok && b.word(p.Name()) == "count" {
		c.offer(diag.Say("Remove the count, to keep one instance"), b.remove(p))
		return
	}

	// A parent that contains nothing else is removed too.
	top := c.p.On
	for {
		parent := model.Find(c.Result.App.Instances, model.Parent(top))
		if parent == nil || len(parent.Children) > 1 {
			break
		}
		top = model.Parent(top)
	}

	if edits, err := DeleteBlock(c.Result, top); err == nil {
		c.offer(diag.Say("Remove %s", top), edits...)
	}
}
