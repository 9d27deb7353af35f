package managerd

import (
	"errors"
	"fmt"
	"log/slog"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/eventloop"
	"github.com/roboconf/workbench/runtime/fsm"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/managerd/store"
	"github.com/roboconf/workbench/runtime/message"
	"github.com/roboconf/workbench/runtime/operation"
	"github.com/roboconf/workbench/runtime/status"
)

// journal persists the state machine. Each step that changes the state is stored before its effects are executed. From
// time to time, a snapshot replaces the old steps.
type journal struct {
	*store.Store
	state *manager.Manager // used by the event loop only
	log   *slog.Logger

	compacting  sync.WaitGroup
	busy        chan struct{} // holds one value while a snapshot is being written
	hasLostStep bool          // a step could not be stored, so no later state may be stored either

	// crashHook lets tests simulate a crash before or after steps are stored. It is nil otherwise.
	crashHook func(after bool) error
}

// openJournal opens the store and restores the state machine of the previous process. It also returns the event that
// makes the state machine resume, or nil if the store is new.
func openJournal(c Config) (*journal, fsm.Event, error) {
	s, err := store.Open(c.Dir, store.Options{Log: c.Log})
	if err != nil {
		return nil, nil, err
	}

	loaded, err := s.Load()
	if err != nil {
		return nil, nil, errors.Join(err, s.Close())
	}

	for _, what := range loaded.Damaged {
		c.Log.Error("the store is damaged", "what", what)
	}

	j := &journal{
		Store: s,
		state: manager.Restore(c.stateMachineConfig(), loaded.Journal),
		log:   c.Log,
		busy:  make(chan struct{}, 1),
	}

	if loaded.Empty() { // a replay must start with the random values of this process
		if err := s.Compact(j.state.Journal(), s.Mark()); err != nil {
			return nil, nil, errors.Join(err, s.Close())
		}
		return j, nil, nil
	}

	for _, step := range loaded.Steps {
		// The original time zone is used, because jobs may depend on it.
		j.state.Step(step.At.Local(), step.Event)
	}

	return j, j.state.Restored(), nil
}

// recordSteps stores the steps that changed the state, in order, and starts a compaction if one is due. The event loop
// calls it.
func (j *journal) recordSteps(steps []eventloop.Step) error {
	var keep []store.Step
	for _, s := range steps {
		if s.Saves {
			keep = append(keep, store.Step{
				At:      s.At,
				Event:   manager.JournalEvent(s.Event, s.Effects),
				History: historyRecords(s),
			})
		}
	}

	if keep == nil {
		return nil
	}

	if err := j.appendSteps(keep); err != nil {
		j.hasLostStep = true
		return err
	}

	if j.NeedsCompaction() {
		j.startCompaction()
	}

	return nil
}

// appendSteps appends steps to the store, and calls crashHook before and after if it is set.
func (j *journal) appendSteps(steps []store.Step) error {
	if j.crashHook != nil {
		if err := j.crashHook(false); err != nil {
			return err
		}
	}

	if err := j.Append(steps); err != nil || j.crashHook == nil {
		return err
	}

	return j.crashHook(true)
}

// startCompaction writes a snapshot in the background, unless one is already being written.
func (j *journal) startCompaction() {
	select {
	case j.busy <- struct{}{}:
	default:
		return
	}

	now := j.state.Journal()
	mark := j.Mark()
	j.compacting.Go(func() {
		defer func() { <-j.busy }()
		if err := j.Compact(now, mark); err != nil {
			j.log.Warn("write a snapshot", "error", err)
		}
	})
}

// close writes a last snapshot, unless a step was lost, and closes the store. It must be called after the event loop
// has stopped.
func (j *journal) close() error {
	j.compacting.Wait()
	if j.hasLostStep {
		return j.Close()
	}
	return errors.Join(j.Compact(j.state.Journal(), j.Mark()), j.Close())
}

// changeKind returns the kind of history record for a change. A restart for changed imports has its own kind, because
// it changes no state.
func changeKind(e manager.Changed) string {
	if e.Why.Kind == message.WhyRestarting {
		return "restart"
	}
	return "change"
}

// recordList collects the history records of one step.
type recordList struct {
	at   time.Time
	list []store.Record
}

func (h *recordList) add(kind, app, instance, id string, text i18n.Text) *store.Record {
	h.list = append(h.list, store.Record{At: h.at, Kind: kind, App: app, Instance: instance, Operation: id, Text: text})
	return &h.list[len(h.list)-1]
}

func (h *recordList) addOperation(app, id string, op manager.Op) *store.Record {
	r := h.add("operation", app, "", id, "")
	r.Text, r.Action = describeOperation(op)
	return r
}

// historyRecords returns the records that describe a step in the history that users read.
func historyRecords(s eventloop.Step) []store.Record {
	h := &recordList{at: s.At}
	add := h.add
	do, _ := s.Event.(manager.Do)
	switch e := s.Event.(type) {
	case manager.Do:
		h.addOperation(e.App, e.ID, e.Op).Failed = isWhollyRefused(e, s)
	case manager.MachineCreated:
		if e.Error == "" {
			add("created", e.App, e.Path, "", i18n.Textf("machine of generation %d", e.Gen))
		}
	case manager.MachineConfigured:
		if e.Error == "" {
			add("configured", e.App, e.Path, "", i18n.Textf("machine of generation %d", e.Gen))
		}
	}

	for _, e := range s.Effects {
		switch e := e.(type) {
		case manager.Changed:
			r := add(changeKind(e), e.App, e.Path, e.ID, changeText(e))
			r.From = e.From.String()
			r.To = e.To.String()
			r.Failed = e.Failure != nil
			r.Action.Verb = changeVerb(e)

		case manager.Finished:
			add("result", e.App, e.Path, e.ID, i18n.Textf("%s: %s", string(e.Outcome), e.Reason))

		case manager.Answer:
			for _, err := range e.Errors {
				add("refusal", do.App, "", e.ID, i18n.FromError(err)).Action = refusedAction(err)
			}

		case manager.CreateMachine:
			add("machine", e.App, e.Path, "", i18n.Textf("create, generation %d, of target %s", e.Gen, e.Target))

		case manager.TerminateMachine:
			add("machine", e.App, e.Path, "", i18n.Textf("end, generation %d", e.Gen))

		case manager.Requested:
			h.addOperation(e.App, e.ID, e.Op)

		case manager.RolloutChanged:
			add("rollout", e.App, "", e.ID, e.Rollout.Headline())

		case manager.RuleRan:
			add("rule", e.App, e.Instance, e.ID, e.Words())

		case manager.TakeoverNote:
			add(TakeoverRecord, e.App, "", "", e.Text)

		case manager.Alarm:
			add("rule", e.App, "", "", e.Words())

		case manager.CommandEnded:
			for _, l := range e.Lines {
				add("instruction", e.App, "", e.ID, l.Words())
			}
			add("command", e.App, "", e.ID, e.Words()).Run = e.Run()

		case manager.AppChanged:
			add("application", e.App, "", e.ID, i18n.Textf("%s %s", e.Kind.String(), e.Reason))

		case manager.TemplateChanged:
			add("template", "", "", e.ID, i18n.Textf("%s %s", e.Kind.String(), e.Template.String()))

		case manager.TargetChanged:
			add("target", "", "", e.ID, i18n.Textf("%s %s", e.Kind.String(), e.Target))
		}
	}

	return h.list
}

// isWhollyRefused reports whether a step executed nothing of an operation. A bulk operation continues after an error,
// so it is only wholly refused if its instance does not exist.
func isWhollyRefused(do manager.Do, s eventloop.Step) bool {
	for _, e := range s.Effects {
		if a, ok := e.(manager.Answer); ok && a.ID == do.ID && len(a.Errors) > 0 {
			switch do.Op.(type) {
			case manager.DeployAndStart, manager.StopAll, manager.UndeployAll:
				return errors.As(a.Errors[0], new(*manager.NoInstanceError))
			}
			return true
		}
	}

	return false
}

// changeText returns the reason for a change, followed by its failure if that adds information.
func changeText(e manager.Changed) i18n.Text {
	if e.Failure == nil || e.Failure.Message == e.Reason().String() {
		return e.Reason()
	}
	return i18n.Textf("%s; %s: %s", e.Reason(), e.Failure.Operation, e.Failure.Reason())
}

// changeVerb returns the verb for an instance that was added or removed, and "" for any other change.
func changeVerb(e manager.Changed) status.Verb {
	switch {
	case e.Renamed:
	case e.Created:
		return status.VerbAdd
	case e.Removed:
		return status.VerbRemove
	}

	return ""
}

// refusedAction returns the action that an error refuses, with the reason.
func refusedAction(err error) status.Action {
	refusal, ok := err.(*manager.RequestError) // a wrapped error would lose the text around it
	if !ok {
		return status.Action{Verb: status.VerbOther}
	}

	_, action := describeOperation(refusal.Request)
	action.Reason = i18n.FromError(refusal.Reason)
	return action
}

// describeOperation returns the text and the action that stand for an operation in the history. They omit its content,
// because files, graphs and properties may contain secrets.
func describeOperation(op manager.Op) (i18n.Text, status.Action) {
	switch op := op.(type) {
	case manager.Request:
		action := status.Action{Verb: status.VerbRequest, Path: op.Path, State: op.State}
		return i18n.Textf("request %s of %s", op.State.String(), op.Path), action
	case manager.DeployAndStart:
		return i18n.Textf("deploy and start %s", op.Path), status.Action{Verb: status.VerbStartAll, Path: op.Path}
	case manager.StopAll:
		return i18n.Textf("stop %s", op.Path), status.Action{Verb: status.VerbStopAll, Path: op.Path}
	case manager.UndeployAll:
		return i18n.Textf("undeploy %s", op.Path), status.Action{Verb: status.VerbUndeployAll, Path: op.Path}
	case manager.Add:
		if op.Instance != nil {
			path := op.Parent + "/" + op.Instance.Name
			return i18n.Textf("add %s", path), status.Action{Verb: status.VerbAdd, Path: path}
		}
	case manager.Remove:
		return i18n.Textf("remove %s", op.Path), status.Action{Verb: status.VerbRemove, Path: op.Path}
	case manager.Rename:
		action := status.Action{Verb: status.VerbRename, Path: op.Path, Name: op.Name}
		return i18n.Textf("rename %s to %s", op.Path, op.Name), action
	}

	if text := otherOperationText(op); text != "" {
		return text, status.Action{Verb: status.VerbOther}
	}

	_, name, _ := strings.Cut(fmt.Sprintf("%T", op), ".")
	return i18n.Raw(name), status.Action{Verb: status.VerbInternal}
}

// otherOperationText describes the operations that have no verb of their own. It returns "" for internal operations.
func otherOperationText(op manager.Op) i18n.Text {
	switch op := op.(type) {
	case manager.Replicate:
		return i18n.Textf("replicate %s as %s", op.Path, op.Name)
	case manager.Upgrade:
		return i18n.Textf("[[template]]move to %s", op.Template)
	case manager.Restart:
		return i18n.Textf("restart %s", op.Path)
	case manager.Reload:
		return i18n.Textf("reload %s", op.Path)
	case manager.Watch:
		return i18n.Textf("wait at a gate: %s", op.StageWords())
	case manager.PromoteRollout:
		return "promote rollout"
	case manager.PauseRollout:
		return "pause rollout"
	case manager.ContinueRollout:
		return "continue rollout"
	case manager.AbortRollout:
		return "abort rollout"
	case manager.RunCommand:
		return i18n.Textf("execute %s", op.Command)
	case manager.SetJob, manager.SetRule:
		return operation.Text(op)
	case manager.Associate:
		return i18n.Textf("associate %s with %s", op.Element, op.Target)
	}

	return ""
}

// Peek returns the applications that are stored in a folder in which no manager is running. It changes nothing.
func Peek(dir string, log *slog.Logger) ([]App, error) {
	if _, err := os.Stat(dir); errors.Is(err, os.ErrNotExist) {
		return nil, nil
	}

	c := Config{Dir: dir, Log: log}.withDefaults()

	s, err := store.Open(dir, store.Options{Log: log})
	if err != nil {
		return nil, err
	}

	loaded, err := s.Load()
	if err != nil {
		return nil, errors.Join(err, s.Close())
	}

	m := &Manager{
		cfg:              c,
		log:              c.Log,
		store:            &journal{Store: s, state: manager.Restore(c.stateMachineConfig(), loaded.Journal)},
		views:            map[string]App{},
		viewsChanged:     make(chan struct{}),
		exportedVersions: map[string]uint64{},
		exports:          make(chan exportBatch, 1),
	}

	for _, step := range loaded.Steps {
		m.store.state.Step(step.At.Local(), step.Event)
	}

	m.initViews()
	apps := m.Apps()
	for i := range apps {
		apps[i].Automation = apps[i].Automation.Stored()
	}

	return apps, s.Close()
}
