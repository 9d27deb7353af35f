package server

import (
	"cmp"
	"context"
	"errors"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/services"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/fault"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/message"
	"github.com/roboconf/workbench/runtime/operation"
)

// This file has the safety rules of an environment. A manager enforces them for all its clients. A gateway enforces
// them too, because it also acts without a manager, and because older managers do not have these rules.

// logLevels are the log levels that agents accept.
var logLevels = []string{
	message.LevelOff, message.LevelError, message.LevelWarn, message.LevelInfo, message.LevelDebug, message.LevelTrace,
}

// checkOperation decodes and returns the operation of a request. It returns an error if the operation is invalid, if
// the caller lacks the role for it, or if the caller did not give a required confirmation.
func checkOperation(ctx context.Context, f deployment.Record, q api.OperationRequest) (manager.Op, error) {
	op, err := q.Op()
	if err != nil {
		return nil, api.ErrBadRequest.Errorf("%w", err)
	}

	if set, ok := op.(manager.SetLogLevel); ok && !slices.Contains(logLevels, set.Level) {
		return nil, api.ErrBadRequest.Errorf("%q is no log level; write one of %s",
			set.Level, strings.Join(logLevels, ", "))
	}

	if op, err = authorizeOperation(ctx, q, op); err != nil {
		return nil, err
	}

	return op, confirmOperation(ctx, f, op)
}

// confirmOperation requires a confirmation if an operation stops or destroys something; see requireConfirmation.
func confirmOperation(ctx context.Context, f deployment.Record, op manager.Op) error {
	action := operation.Text(op)
	harms := false
	switch op := op.(type) {
	case manager.Request:
		harms = op.State != lifecycle.DeployedStarted
	case manager.Rollout:
		return api.ErrBadRequest.Errorf("a rollout begins with a plan: use POST /v1/apply")
	case manager.StopAll, manager.UndeployAll, manager.Restart,
		manager.ContinueRollout, manager.PromoteRollout, manager.AbortRollout:
		harms = true
	// Nothing of the application is deployed, and scripts that use the socket never had to confirm this.
	case manager.Delete:
		_, harms = api.GrantOf(ctx)
	case manager.RunCommand: // its effect depends on a user's script, as does that of Raise
		action = i18n.Textf("run the command %s", op.Command)
		harms = isProtected(ctx, f)
	case manager.Raise:
		harms = isProtected(ctx, f)
	}

	if !harms {
		return nil
	}

	return requireConfirmation(ctx, f, action)
}

// checkFault parses and returns the fault of a request. Every fault requires a confirmation, except healing and
// starting the broker.
func checkFault(ctx context.Context, f deployment.Record, q api.FaultRequest) (fault.Fault, error) {
	what, err := fault.Read(q.Fault)
	if err != nil {
		return nil, api.ErrBadRequest.Errorf("%w", err)
	}

	switch what.(type) {
	case fault.Heal, fault.StartBroker:
		return what, nil
	}

	return what, requireConfirmation(ctx, f, i18n.Textf("inject the fault %s", q.Fault))
}

// checkDrift requires a confirmation if a drift is to be resolved by replacing the machine.
func checkDrift(ctx context.Context, f deployment.Record, q api.DriftRequest) error {
	if q.Choice != api.DriftReplace {
		return nil
	}
	return requireConfirmation(ctx, f, i18n.Textf("replace the machine %s", q.Path))
}

// checkRemoval requires a confirmation for the removal of the application. The error that asks for the confirmation
// lists the steps of the removal.
func checkRemoval(ctx context.Context, view deployment.View, volumes bool) error {
	if err := view.Current().CheckRemovable(); err != nil {
		return err
	}

	action := i18n.Text("destroy the application")
	if volumes {
		action = "destroy the application and its volumes"
	}

	err := requireConfirmation(ctx, view.Current().Record, action)
	if question, ok := err.(*api.Error); ok && question.Is(api.ErrConfirm) {
		steps, count := removalSteps(ctx, view, volumes)
		return question.WithText("steps", steps).With("stepCount", strconv.Itoa(count))
	}

	return err
}

// removalSteps returns a text that lists the steps to remove an application, and the number of steps.
func removalSteps(ctx context.Context, view deployment.View, volumes bool) (text i18n.Text, count int) {
	app, err := view.App(ctx)
	if err != nil {
		return i18n.Textf("its instances cannot be listed: %s", err), 0
	}

	f := view.Current()
	lines := []i18n.Text{i18n.Textf("To remove %s from %s, Roboconf will:", f.Name, f.Environment)}
	_, _, err = f.OnHost().FindManager(ctx, "", f.Reference())

	recipes := !errors.Is(err, api.ErrNoManager) || f.NeedsManagerToEnd(time.Now())
	lines = append(lines, serviceRemovalSteps(app)...)
	if !f.Platform().Containers { // a container goes with its service
		lines = append(lines, hostRemovalSteps(app, f.Platform().Regional)...)
	}

	count = len(lines) - 1
	if recipes {
		lines = append(lines, "the cleanup scripts of the services run, and may delete data")
	} else {
		lines = append(lines, "no manager runs, so the stop and cleanup scripts are skipped")
	}

	if volumes {
		lines = append(lines, "the volumes are deleted, with all their data")
	} else {
		lines = append(lines, "the volumes are kept; files outside of them are lost")
	}

	return i18n.Join("\n  ", lines...), count
}

// serviceRemovalSteps returns a step for each service that has a deployed replica.
func serviceRemovalSteps(app api.App) (steps []i18n.Text) {
	if app.Graph == nil { // the manager has not received the application yet
		return nil
	}

	for _, service := range services.Of(&model.Application{Graph: app.Graph, Instances: app.Instances}).Services {
		replicas := 0
		for _, replica := range service.Copies {
			if host, _ := app.Status(replica.Machine); host.State != lifecycle.NotDeployed {
				replicas++
			}
		}

		switch {
		case replicas == 1:
			steps = append(steps, i18n.Textf("- stop and remove %s", service.Name))
		case replicas > 1:
			steps = append(steps, i18n.Textf("- stop and remove %s (%d replicas)", service.Name, replicas))
		}
	}

	return steps
}

// hostRemovalSteps returns a step for each deployed machine. Only in a cloud does the removal delete a server.
func hostRemovalSteps(app api.App, inCloud bool) (steps []i18n.Text) {
	for _, st := range app.Statuses {
		if !st.Machine || st.State == lifecycle.NotDeployed {
			continue
		}

		step := i18n.Textf("- release the host %s", path.Base(st.Path))
		if inCloud {
			step = i18n.Textf("- delete the server %s", path.Base(st.Path))
		}

		steps = append(steps, i18n.Join("  ", step, i18n.Raw(st.Address)))
	}

	return steps
}

// isProtected reports whether the environment is protected, according to either the caller or the stored record.
func isProtected(ctx context.Context, f deployment.Record) bool {
	return api.CallerOf(ctx).Protected || f.Protected()
}

// requireConfirmation returns an error unless the caller may perform an action that stops or destroys something. The
// caller must give the name of the environment if the environment is protected, or if the client can ask a user. action
// completes the sentence "this will ...".
func requireConfirmation(ctx context.Context, f deployment.Record, action i18n.Text) error {
	caller := api.CallerOf(ctx)
	caller.Protected = isProtected(ctx, f)
	return caller.Confirm(f.Environment, action)
}

// checkApproval returns an error unless the plan is the one that the user approved, and may be applied.
func checkApproval(ctx context.Context, p api.Plan, a api.Approval) error {
	if err := cmp.Or(p.Is(a.Digest), p.Is(a.Shown), p.Blocked()); err != nil {
		return err
	}

	if len(p.Joins) > 0 {
		return checkJoin(ctx, p, a)
	}

	losses := i18n.Join("\n", p.Losses()...)

	if a.Upgrade && p.LosesData && p.Rollout == nil { // an open rollout was confirmed when it started
		return api.ErrLosesData.With("digest", p.Digest).WithText("losses", losses).Errorf(
			"the plan can lose data, so it is no mere upgrade: if that is right, give only its digest %s", p.Digest)
	}

	if p.Confirm == "" || a.Digest != "" || a.Upgrade {
		return nil
	}

	if answer := api.CallerOf(ctx).Confirmed; answer != "" {
		return api.CheckName(answer, p.Confirm)
	}

	return api.ErrConfirm.With("environment", p.Confirm).With("digest", p.Digest).WithText("losses", losses).Errorf(
		"the plan stops something that runs: if that is right, give its digest %s, or confirm with the name %s",
		p.Digest, p.Confirm)
}

// checkJoin is the part of checkApproval for a plan that adds another application to the deployment. Such a plan needs
// a confirmation, because a push adds the application automatically, even if its name is a mistake. A script that sends
// no approval at all needs none, because it has asked for the application in a separate request.
func checkJoin(ctx context.Context, p api.Plan, a api.Approval) error {
	if a.Digest != "" || a == (api.Approval{}) {
		return nil
	}

	if answer := api.CallerOf(ctx).Confirmed; answer != "" {
		return api.CheckName(answer, p.Confirm)
	}

	return api.ErrConfirm.With("environment", p.Confirm).With("digest", p.Digest).Errorf(
		"the plan adds the application %s: if that is right, give its digest %s, or confirm with the name %s",
		p.App, p.Digest, p.Confirm)
}
