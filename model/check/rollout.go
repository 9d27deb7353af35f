package check

import (
	"path"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/rollout"
)

// rolloutLines reports the invalid lines of the rollout file.
func rolloutLines(s *subject) []diag.Problem {
	if f := s.result.Files[path.Join(s.result.Base, model.RolloutFile)]; f != nil {
		return rollout.Parse(f.Name, f.Text).Problems
	}
	return nil
}
