package tui

import (
	"context"
	"fmt"
	"slices"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/operation"
	"github.com/roboconf/workbench/simulator/scenario"
	"github.com/roboconf/workbench/tui/live"
	"github.com/roboconf/workbench/tui/pane"
)

// bindApplications lets the user choose the other applications of the deployment from which this one gets variables.
func (rc *runController) bindApplications() {
	var list []live.External
	lab := rc.lab
	rc.jobs.start("looking for other applications", func(ctx context.Context, _ func(i18n.Text)) (err error) {
		list, err = lab.Externals(ctx)
		return err
	}, func(err error) {
		if err != nil {
			rc.showFailure("looking for other applications", err)
			return
		}
		rc.chooseBinding(list)
	})
}

// chooseBinding offers to add or remove a binding for each external import.
func (rc *runController) chooseBinding(list []live.External) {
	c := pane.Choose{Title: "Get variables of other applications"}
	add := func(title i18n.Text, prefix string, apps []string) {
		c.Options = append(c.Options, newAction(fmt.Sprintf("bind.%d", len(c.Options)), "", title, "", func() {
			rc.requestOperations(manager.Bind{Prefix: prefix, Apps: apps})
		}))
	}

	for _, e := range list {
		for _, app := range e.Others {
			add(i18n.Textf("%s from %s", e.Prefix, app), e.Prefix, append(slices.Clone(e.Bound), app))
		}

		for i, app := range e.Bound {
			remaining := slices.Delete(slices.Clone(e.Bound), i, i+1)
			add(i18n.Textf("No %s from %s any more", e.Prefix, app), e.Prefix, remaining)
		}
	}

	switch {
	case len(list) == 0:
		rc.message = pane.ShowStatus{Text: "it imports nothing from other applications"}
	case len(c.Options) == 0:
		text := i18n.Textf("no application of the deployment exports %s; roboconf up --domain adds one", list[0].Prefix)
		rc.message = pane.ShowStatus{Text: text, Problem: true}
	default:
		rc.dispatch(c)
	}
}

// setLoad sets what the probes of the simulation measure.
func (rc *runController) setLoad(l scenario.Load) {
	switch off := rc.kind().Lacks(live.SetLoad); {
	case rc.currentView() == nil:
		rc.message = pane.ShowStatus{Text: pane.NothingRuns}
	case off != "":
		rc.message = pane.ShowStatus{Text: off, Problem: true}
	case rc.offerBranchIfInPast(l):
		// The past is displayed, so the user was offered a new branch.
	default:
		if err := rc.sim.Load(l); err != nil {
			rc.message = errorStatus(err)
			return
		}
		rc.showRun()
	}
}

// operationPrompt returns a dialog in which the user can type any operation, in the syntax of "roboconf do".
func (rc *runController) operationPrompt() pane.Ask {
	return pane.Ask{
		Title: "Ask the manager",
		Hint:  "as roboconf do takes it: resync, stop all, ping",
		Then: func(line string) []pane.Intent {
			op, err := operation.Read(line)
			if err != nil {
				return []pane.Intent{errorStatus(err)}
			}
			return []pane.Intent{pane.Operate{Op: op}}
		},
	}
}
