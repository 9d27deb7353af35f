package deployment

import (
	"regexp"
	"slices"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment/outputlog"
	"github.com/roboconf/workbench/runtime/explain"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
)

// LastOutput returns the last lines that the latest run of a recipe of an instance printed. op is the recipe, as in
// lifecycle.Failure.
func (f Record) LastOutput(path, op string) []string {
	const searched = 100
	var texts []string
	for _, l := range outputlog.Last(f.path(f.logName()), path, op, searched) {
		texts = append(texts, l.Text)
	}
	return excerpt(texts)
}

// errorLine matches the line with which Node, Python, Java, Ruby or Go name what has ended a program.
var errorLine = regexp.MustCompile(
	`^(Caused by: |Exception in thread |panic: |fatal error: |[\w.$]*(Error|Exception)( \[\w+\])?: )|Error\)$`)

// excerpt returns the last lines of some output. They follow the last error, if a stack trace has pushed that out.
func excerpt(lines []string) []string {
	const shown = 5
	first := max(0, len(lines)-shown)
	for k, line := range slices.Backward(lines) {
		if errorLine.MatchString(line) {
			if k >= first {
				break
			}
			return slices.Concat([]string{line, "…"}, lines[first:])
		}
	}
	return lines[first:]
}

// instances converts the statuses of the manager.
func (f Record) instances(g *model.Graph, list []manager.Status) []api.Instance {
	out, present := make([]api.Instance, len(list)), explain.At(time.Now(), g, list)
	for i, s := range list {
		if out[i] = f.instance(present, s); g != nil && s.State.Waits() {
			out[i].Waits, out[i].WaitsOutline = reasonsOf(present.Why(s.Path))
		}
	}
	return out
}

// instance converts one status.
func (f Record) instance(present *explain.Present, s manager.Status) api.Instance {
	i := api.Instance{
		Path: s.Path, Component: s.Component, Machine: s.Machine, State: s.State, Since: s.Since, Address: s.Address,
		MachineID: s.MachineID, Job: s.Job, UpdateFailed: s.UpdateFailed(), Unknown: s.Unknown,
		UsesUnreachable: s.UsesUnreachable,
	}
	if u := s.Unreachable; u != nil {
		i.Unreachable = &api.Unreachable{Machine: u.Machine, Since: u.Since, Reason: u.Why, Withdrawn: u.Withdrawn}
	}
	if s.Failure != nil {
		i.Problem = s.Failure.Words()
		if !s.Failure.Next.IsZero() {
			i.Problem = i18n.Textf("%s; %s", i.Problem, s.Failure.Retry(time.Now()))
		}
		if !s.Service || s.Failure.Cause.Output != "" { // otherwise the last lines are those of an earlier process
			i.Output = f.LastOutput(s.Path, s.Failure.Operation)
		}
	}
	describe(&i, s, present.Summary(s))
	return i
}

// describe adds what an instance runs, and its condition if that says more than its state.
func describe(i *api.Instance, s manager.Status, sum explain.Summary) {
	i.Digest, i.Upgrade = s.Version.Short(), explain.Needs(s).String()
	i.Service, i.Crashes, i.Draining = s.Service, s.Crashes, s.Draining
	i.Age, i.Weight, i.Surge = s.Age, s.Weight, s.Surge
	if word, _ := i.Now(); word.Pack() != sum.Word.Pack() && s.Unreachable == nil {
		i.Condition, i.Details = sum.Word, sum.Reason()
	} else if s.Service && s.State == lifecycle.Starting {
		i.Details = sum.Reason()
	}
	if s.Failure != nil && explain.Failing(s) {
		i.Cause = s.Failure.Cause
	}
}
