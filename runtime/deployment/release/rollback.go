package release

import "github.com/roboconf/workbench/runtime/api"

// RollbackTarget returns the release that the manager would roll back to if the chosen files failed.
func (p Choice) RollbackTarget() (number int, exists bool) {
	current := p.Kept.Current()
	if current.Result == api.ReleaseGood {
		return current.Number, !p.Same
	}

	target, exists := p.Kept.previousGood()
	return target.Number, exists && target.Content != p.Content
}

// automaticRollback describes the automatic rollback that created the current release. It returns nil if there was
// none, or if the rollback followed an abort by a user.
func (list List) automaticRollback() *api.Rollback {
	current := list.Current()
	left, kept := list.find(current.Undoes)
	abortedByUser := left.Result == api.ReleaseAborted && left.Reason == ""
	if !kept || abortedByUser {
		return nil
	}

	return &api.Rollback{From: left.Number, To: current.Returns, Cause: left.Outcome(), Warnings: current.Warnings}
}
