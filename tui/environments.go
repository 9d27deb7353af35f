package tui

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"

	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/internal/config"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/sanitize"
	"github.com/roboconf/workbench/runtime/environment/setup"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/tui/overlay"
	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/tui/pane/promote"
)

// environmentActions returns the action that adds an environment. Its title contains the words that users search for.
func (rc *runController) environmentActions() []pane.Action {
	off := rc.jobs.whyBusy()
	if rc.cfg.Setup == nil {
		off = promote.NoSetup
	}

	const title = "Add an environment: push to a server, a cloud or hosts"
	return []pane.Action{newAction(promote.AddID, "", title, off, rc.chooseDestinationKind)}
}

// chooseDestinationKind lists the kinds of environments. The container engine and a server come first, because they
// need no account.
func (rc *runController) chooseDestinationKind() {
	if rc.cfg.Reopen != nil {
		rc.dispatch(reopen{})
		return
	}

	if rc.plain {
		rc.dispatch(rc.plainKindMenu())
		return
	}

	var engine, server, others []pane.Option
	for _, k := range setup.Kinds() {
		o := pane.Option{Title: k.Title, Do: func() []pane.Intent {
			rc.openDestinationForm(k)
			return nil
		}}

		switch k.Name {
		case "docker":
			o.Title = "Docker or Podman: a container engine, such as the one on this computer"
			engine = append(engine, o)
		case "ssh":
			o.Title = "Your own server, or several hosts, over SSH"
			server = append(server, o)
		default:
			others = append(others, o)
		}
	}

	rc.dispatch(pane.Pick{Title: "Add an environment", Options: slices.Concat(engine, server, others)})
}

// plainKindMenu returns the menu of kinds for the plain mode. Scripts rely on its letters and its order.
func (rc *runController) plainKindMenu() pane.Choose {
	c := pane.Choose{Title: "Add an environment"}
	taken := ""
	for _, k := range setup.Kinds() {
		key := strings.TrimLeft(k.Name, taken)[:1] // the first letter of the name that is not taken
		taken += key
		c.Options = append(c.Options,
			newAction("destination."+k.Name, key, k.Title, "", func() { rc.openDestinationForm(k) }))
	}

	return c
}

// destinationForm asks for the settings of a new environment.
type destinationForm struct {
	*overlay.Form
	runs    *runController
	app     setup.Application
	draft   setup.Draft
	answers target.Answers
	cancel  context.CancelFunc // cancels the last request to the provider
	isMove  bool               // the form describes the new place of an existing environment
}

// openDestinationForm opens the form for a new environment of the given kind.
func (rc *runController) openDestinationForm(k setup.Kind) {
	f := &destinationForm{runs: rc, app: rc.cfg.Setup(rc.ws.Dir()), draft: setup.Draft{Kind: k, Reviewed: true}}
	f.answers = target.Answers{}
	f.open("Add it and show the plan", f.writeEnvironment)
}

// open shows the form, whose button calls accept.
func (f *destinationForm) open(button i18n.Text, accept func()) {
	f.Form = overlay.NewForm(f.draft.Kind.Title, button, "Reading the defaults...", overlay.FormActions{
		Retry:  f.updateDraft,
		Accept: accept,
		Change: func(id, value string) {
			setup.Answer(f.answers, target.Topic(id), value)
			f.updateDraft()
		},
	})

	f.cancel = func() {}
	f.runs.pushOverlay(f)
	f.updateDraft()
}

// updateDraft computes the draft for the current answers in the background. It cancels the previous computation.
func (f *destinationForm) updateDraft() {
	f.cancel()
	ctx, cancel := context.WithCancel(context.Background())
	last := f.draft

	answers := maps.Clone(f.answers)
	f.cancel = cancel
	f.runs.queueCmd(func() tea.Msg {
		d := f.app.Propose(ctx, last, answers)
		return callbackMsg(func() {
			if ctx.Err() == nil {
				f.draft = d
				f.Show(f.formContent())
			}
		})
	})
}

// formContent returns the draft as the content of the form. It removes escape sequences from the texts of the provider.
func (f *destinationForm) formContent() (c overlay.FormContent) {
	for _, field := range f.fields() {
		value, detail := field.Shown()
		row := overlay.Field{
			ID:      string(field.Topic),
			Label:   i18n.Raw(field.Label),
			Hint:    i18n.Raw(field.Hint),
			Value:   oneLine(value),
			Detail:  i18n.Raw(oneLine(detail)),
			Secret:  field.Topic == target.TopicPassword || field.IsSecretURL(),
			Advised: field.Topic == setup.TopicDomain || field.Topic == setup.TopicBackup,
		}

		for _, choice := range field.Choices {
			value := oneLine(choice.Value)
			detail := i18n.Raw(oneLine(choice.Detail))
			row.Choices = append(row.Choices, overlay.Choice{Value: value, Detail: detail})
		}

		c.Fields = append(c.Fields, row)
	}

	for _, line := range f.draft.Summary {
		c.Lines = append(c.Lines, i18n.Raw(sanitize.Plain(line)))
	}

	// The plan for a single server is only made when the destination is opened.
	if strings.EqualFold(f.draft.Value(setup.TopicLayout), setup.OneServer) && !f.isMove {
		c.Button = "Add the environment"
	}

	if err := f.draft.Err; err != nil {
		c.Lines = []i18n.Text{i18n.FromError(err).MapRaw(sanitize.Plain)}
		c.Failed = true
	}

	if m, ok := errors.AsType[*setup.Mistake](f.draft.Err); ok {
		c.Wrong = string(m.Topic)
		c.Empty = m.Missing && m.Err == nil
	}

	return c
}

// oneLine removes escape sequences from a text and joins its lines.
func oneLine(text string) string { return strings.ReplaceAll(sanitize.Plain(text), "\n", " ") }

// fields returns the fields that the form shows.
func (f *destinationForm) fields() []setup.Field {
	if f.isMove {
		return f.draft.ForMove().Fields
	}

	return f.draft.Fields
}

// flags returns the flags with which a command gives the answers of the form, except for credentials.
func (f *destinationForm) flags() (flags []string) {
	for _, field := range f.fields() {
		// The form proposes a remote manager by itself, but the command in a script does not.
		proposed := field.Topic == setup.TopicManager && field.Value != config.LocalManager
		chosen := f.answers[field.Topic] != "" || proposed
		isCredential := field.Topic == target.TopicPassword || field.IsSecretURL()
		if chosen && field.Topic != setup.TopicName && !isCredential {
			flags = append(flags, field.Flag()...)
		}
	}

	return flags
}

// writeEnvironment writes the files of the environment, then shows the plan for the new destination.
func (f *destinationForm) writeEnvironment() {
	rc := f.runs
	draft := f.draft
	name := f.draft.Value(setup.TopicName)
	command := append([]string{"env", "add", name, rc.ws.Dir(), "--on", draft.Kind.Name}, f.flags()...)

	write := func(context.Context) (setup.Changes, error) { return f.app.Write(draft) }
	rc.changeFiles(i18n.Textf("adding %s", name), write, func() {
		rc.recordCommand(i18n.Textf("added the environment %s", name), command...)
		rc.showPromote()
		rc.panes["promote"].Update(promote.Added(name))
		rc.message = pane.ShowStatus{Text: i18n.Textf("added %s; e opens its files", name)}
	})
}

// changeFiles runs change as a job, and rescans the folder. If the change has succeeded, it calls then and shows the
// notes of the change.
func (rc *runController) changeFiles(
	what i18n.Text, change func(context.Context) (setup.Changes, error), then func(),
) {
	ws := rc.ws
	var changes setup.Changes
	rc.jobs.start(what, func(ctx context.Context, _ func(i18n.Text)) (err error) {
		changes, err = change(ctx)
		return err
	}, func(err error) {
		rc.queueCmd(func() tea.Msg {
			_, changed, rescanErr := ws.Rescan()
			return callbackMsg(func() {
				rc.files.handleRescan(ws, changed, rescanErr)

				if rc.ws != ws {
					return
				}

				if err != nil {
					rc.showFailure(what, err)
					return
				}

				then()

				if changes.Notes != nil {
					rc.dispatch(pane.Read{
						Title: i18n.Textf("Done: %s", what),
						Text:  i18n.Join("\n", i18n.RawAll(changes.Notes)...),
					})
				}
			})
		})
	})
}

// editEnvironment lets the user open one of the files of an environment.
func (rc *runController) editEnvironment(name string) {
	app := rc.cfg.Setup(rc.ws.Dir())
	rc.queueCmd(func() tea.Msg {
		files := app.Files(name)
		return callbackMsg(func() {
			c := pane.Choose{
				Title: i18n.Textf("The files of %s", name),
				Lines: []i18n.Text{"After you save, ^K 3 shows the plan."},
			}

			for _, file := range files {
				c.Options = append(c.Options, newAction("destination.file", "", i18n.Raw(file), "", func() {
					rc.switchLens(Design, "editor")
					rc.dispatch(pane.Open{File: file})
				}))
			}

			rc.dispatch(c)
		})
	})
}

// fetchPrices fetches the prices for an environment again.
func (rc *runController) fetchPrices(name string) {
	app := rc.cfg.Setup(rc.ws.Dir())
	fetch := func(ctx context.Context) (setup.Changes, error) { return app.FetchPrices(ctx, name) }
	rc.askToSave(func() {
		rc.changeFiles(i18n.Textf("fetching the prices for %s", name), fetch, func() {
			rc.recordCommand(i18n.Textf("fetched the prices for %s", name), "env", "prices", name, app.Dir)
			rc.replan()
		})
	})
}

// removeEnvironment deletes the files of an environment after a confirmation.
func (rc *runController) removeEnvironment(name string) {
	app := rc.cfg.Setup(rc.ws.Dir())
	remove := func(ctx context.Context) (setup.Changes, error) { return app.Remove(ctx, name) }
	lines := []i18n.Text{"Its file is deleted, and so is its target unless another environment uses it."}
	rc.confirmForRun(pane.Confirm{Title: i18n.Textf("Remove the environment %s?", name), Lines: lines}, func() {
		rc.changeFiles(i18n.Textf("removing %s", name), remove, func() {
			rc.recordCommand(i18n.Textf("removed the environment %s", name), "env", "remove", name, app.Dir)
			rc.replan()
			rc.message = pane.ShowStatus{Text: i18n.Textf("removed the environment %s", name)}
		})
	})
}

// offerCleanup looks for the volumes that an environment has left behind, and offers to remove them. If there are none,
// it says so only if the user has requested the cleanup.
func (rc *runController) offerCleanup(name string, requested bool) {
	if rc.cfg.Setup == nil {
		return
	}

	ws := rc.ws
	app := rc.cfg.Setup(rc.ws.Dir())
	where := Lab{Environment: name}.displayName()
	if requested {
		rc.message = pane.ShowStatus{Text: i18n.Textf("looking for what is left in %s", where)}
	}

	rc.queueCmd(func() tea.Msg {
		leftovers, err := app.Leftovers(context.Background(), name)
		return callbackMsg(func() {
			switch {
			case rc.ws != ws:
				// The user has opened another application in the meantime.
			case len(leftovers) > 0 && requested && rc.topOverlay() == nil:
				rc.confirmCleanup(app, name, leftovers)
			case len(leftovers) > 0: // a dialog that the user did not request would swallow keys
				text := i18n.Textf("volumes or other things are left in %s; ^K 3, then v removes them", where)
				rc.message = pane.ShowStatus{Text: text}
			case err != nil && requested:
				rc.showFailure(i18n.Textf("looking for what is left in %s", where), err)
			case requested:
				rc.message = pane.ShowStatus{Text: i18n.Textf("nothing is left in %s", where)}
			}
		})
	})
}

// confirmCleanup lists the leftovers of an environment, and removes them after the user has typed its name.
func (rc *runController) confirmCleanup(app setup.Application, name string, leftovers []setup.Leftover) {
	where := Lab{Environment: name}.displayName()
	c := pane.Confirm{Title: i18n.Textf("Remove what is left in %s?", where), Name: name}
	c.Lines = []i18n.Text{"This is removed, with its data:"}
	for _, l := range leftovers {
		c.Lines = append(c.Lines, i18n.Textf("  %s", oneLine(l.ID+"  "+l.Path)))
	}

	rc.message = pane.ShowStatus{}
	rc.confirmForRun(c, func() {
		what := i18n.Textf("cleaning %s", where)
		clean := func(ctx context.Context, _ func(i18n.Text)) error { return app.Clean(ctx, name, leftovers) }
		rc.jobs.start(what, clean, func(err error) {
			if err != nil {
				rc.showFailure(what, err)
				return
			}
			rc.replan()
			rc.message = pane.ShowStatus{Text: i18n.Textf("nothing is left in %s", where)}
		})
	})
}
