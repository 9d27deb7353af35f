package refactor

import (
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/diag"
)

// fixSecondSource offers to leave a consumer with one server, by removing the count that creates replicas, or the
// second instance.
func fixSecondSource(s *fixSearch) {
	second := s.findingInstance()
	if second == nil {
		return
	}

	if b, p, ok := s.findingProperty(); ok && b.chunkText(p.Name()) == "count" {
		s.offer(diag.Say("Remove the count, to keep one instance"), b.removeNode(p))
		return
	}

	// A parent that contains nothing else is removed too.
	top := s.problem.On
	for {
		parent := model.Find(s.Result.App.Instances, model.Parent(top))
		if parent == nil || len(parent.Children) > 1 {
			break
		}
		top = model.Parent(top)
	}

	if edits, err := DeleteBlock(s.Result, top); err == nil {
		s.offer(diag.Say("Remove %s", top), edits...)
	}
}
