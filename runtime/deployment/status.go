package deployment

import (
	"time"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment/outputlog"
	"github.com/roboconf/workbench/runtime/explain"
	"github.com/roboconf/workbench/runtime/manager"
)

// LastOutput returns the last lines that the latest run of a recipe of an instance printed. op is the recipe, as in lifecycle.Failure.
func (f Record) LastOutput(path, op string) []string {
	const shown = 5
	var texts []string
	for _, l := range outputlog.Last(f.path(f.logName()), path, op, shown) {
		texts = append(texts, l.Text)
	}
	return texts
}

// instances converts the statuses of the manager.
func (f Record) instances(g *model.Graph, list []manager.Status) []api.Instance {
	out := make([]api.Instance, len(list))
	for i, s := range list {
		out[i] = api.Instance{
			Path: s.Path, Component: s.Component, Machine: s.Machine, State: s.State, Since: s.Since, Address: s.Address, MachineID: s.MachineID,
			Job: s.Job, UpdateFailed: s.UpdateFailed(), Unknown: s.Unknown, UsesUnreachable: s.UsesUnreachable,
		}
		if u := s.Unreachable; u != nil {
			out[i].Unreachable = &api.Unreachable{Machine: u.Machine, Since: u.Since, Reason: u.Why, Withdrawn: u.Withdrawn}
		}
		if s.Failure != nil {
			out[i].Problem = s.Failure.String()
			if !s.Failure.Next.IsZero() {
				out[i].Problem += "; " + s.Failure.Again(time.Now())
			}
			out[i].Output = f.LastOutput(s.Path, s.Failure.Operation)
		}
		if g != nil && s.State.Waits() {
			out[i].Waits = explain.Answer{Reasons: explain.Why(g, list, s.Path).Reasons}.Lines()
		}
	}
	return out
}
