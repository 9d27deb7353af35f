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
func (rs *runs) environmentActions() []pane.Action {
	off := rs.jobs.busy()
	if rs.cfg.Setup == nil {
		off = promote.NoSetup
	}

	const title = "Add a destination: an environment to push to, in a cloud or on hosts"
	return []pane.Action{act(promote.AddID, "", title, off, rs.chooseKind)}
}

// chooseDestinationKind lists the kinds of destinations. The container engine comes first, because it needs no account.
func (rs *runs) chooseKind() {
	if rs.plain {
		rs.do(rs.kindMenu())
		return
	}

	list := pane.Pick{Title: "Add a destination"}
	for _, k := range setup.Kinds() {
		o := pane.Option{Title: k.Title, Do: func() []pane.Intent {
			rs.fillIn(k)
			return nil
		}}

		at := len(list.Options)
		if k.Name == "docker" {
			o.Title = "Docker or Podman: a container engine"
			at = 0
		}

		list.Options = slices.Insert(list.Options, at, o)
	}

	rs.do(list)
}

// plainKindMenu returns the menu of kinds for the plain mode. Scripts rely on its letters and its order.
func (rs *runs) kindMenu() pane.Choose {
	c := pane.Choose{Title: "Add a destination"}
	taken := ""
	for _, k := range setup.Kinds() {
		key := strings.TrimLeft(k.Name, taken)[:1] // the first letter of the name that is not taken
		taken += key
		c.Options = append(c.Options, act("destination."+k.Name, key, k.Title, "", func() { rs.fillIn(k) }))
	}

	return c
}

// destinationForm asks for the settings of a new environment.
type destinationForm struct {
	*overlay.Form
	rs      *runs
	app     setup.Application
	draft   setup.Draft
	answers target.Answers
	cancel  context.CancelFunc // cancels the last request to the provider
}

// openDestinationForm opens the form for a new environment of the given kind.
func (rs *runs) fillIn(k setup.Kind) {
	f := &destinationForm{rs: rs, app: rs.cfg.Setup(rs.ws.Dir()), draft: setup.Draft{Kind: k, Reviewed: true}}
	f.Form = overlay.NewForm(k.Title, "Add it and show the plan", "Reading the defaults...", overlay.FormActions{
		Retry:  f.propose,
		Accept: f.write,
		Change: func(id, value string) {
			setup.Answer(f.answers, target.Topic(id), value)
			f.propose()
		},
	})

	f.answers = target.Answers{}
	f.cancel = func() {}
	rs.push(f)
	f.propose()
}

// updateDraft computes the draft for the current answers in the background. It cancels the previous computation.
func (f *destinationForm) propose() {
	f.cancel()
	ctx, cancel := context.WithCancel(context.Background())
	last := f.draft

	answers := maps.Clone(f.answers)
	f.cancel = cancel
	f.rs.later(func() tea.Msg {
		d := f.app.Propose(ctx, last, answers)
		return outcome(func() {
			if ctx.Err() == nil {
				f.draft = d
				f.Show(f.content())
			}
		})
	})
}

// formContent returns the draft as the content of the form. It removes escape sequences from the texts of the provider.
func (f *destinationForm) content() (c overlay.FormContent) {
	for _, field := range f.draft.Fields {
		value, detail := field.Shown()
		row := overlay.Field{
			ID:      string(field.Topic),
			Label:   i18n.Raw(field.Label),
			Hint:    i18n.Raw(field.Hint),
			Value:   oneLine(value),
			Detail:  i18n.Raw(oneLine(detail)),
			Secret:  field.Topic == target.TopicPassword,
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
	if strings.EqualFold(f.draft.Value(setup.TopicLayout), setup.OneServer) {
		c.Button = "Add the destination"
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

// writeEnvironment writes the files of the environment, then shows the plan for the new destination.
func (f *destinationForm) write() {
	rs := f.rs
	draft := f.draft
	name := f.draft.Value(setup.TopicName)
	command := []string{"env", "add", name, rs.ws.Dir(), "--on", draft.Kind.Name}
	for _, field := range draft.Fields {
		// The form proposes a remote manager by itself, but the command in a script does not.
		proposed := field.Topic == setup.TopicManager && field.Value != config.LocalManager
		chosen := f.answers[field.Topic] != "" || proposed
		if chosen && field.Topic != setup.TopicName && field.Topic != target.TopicPassword {
			command = append(command, field.Flag()...)
		}
	}

	write := func(context.Context) (setup.Changes, error) { return f.app.Write(draft) }
	rs.changeFiles(i18n.Textf("adding %s", name), write, func() {
		rs.ran(i18n.Textf("added the destination %s", name), command...)
		rs.showPromote()
		rs.panes["promote"].Update(promote.Added(name))
		rs.message = pane.ShowStatus{Text: i18n.Textf("added %s; e opens its files", name)}
	})
}

// changeFiles runs change as a job, and rescans the folder. If the change has succeeded, it calls then and shows the
// notes of the change.
func (rs *runs) changeFiles(
	what i18n.Text, change func(context.Context) (setup.Changes, error), then func(),
) {
	ws := rs.ws
	var c setup.Changes
	rs.jobs.work(what, func(ctx context.Context, _ func(i18n.Text)) (err error) {
		c, err = change(ctx)
		return err
	}, func(err error) {
		rs.later(func() tea.Msg {
			_, changed, unread := ws.Rescan()
			return outcome(func() {
				rs.texts.rescanned(ws, changed, unread)

				if rs.ws != ws {
					return
				}

				if err != nil {
					rs.failed(what, err)
					return
				}

				then()

				if c.Notes != nil {
					rs.do(pane.Read{
						Title: i18n.Textf("Done: %s", what),
						Text:  i18n.Join("\n", i18n.RawAll(c.Notes)...),
					})
				}
			})
		})
	})
}

// editEnvironment lets the user open one of the files of an environment.
func (rs *runs) editEnvironment(name string) {
	app := rs.cfg.Setup(rs.ws.Dir())
	rs.later(func() tea.Msg {
		files := app.Files(name)
		return outcome(func() {
			c := pane.Choose{
				Title: i18n.Textf("The files of %s", name),
				Lines: []i18n.Text{"After you save, ^K 3 shows the plan."},
			}

			for _, file := range files {
				c.Options = append(c.Options, act("destination.file", "", i18n.Raw(file), "", func() {
					rs.lens(Design, "editor")
					rs.do(pane.Open{File: file})
				}))
			}

			rs.do(c)
		})
	})
}

// fetchPrices fetches the prices for an environment again.
func (rs *runs) fetchPrices(name string) {
	app := rs.cfg.Setup(rs.ws.Dir())
	fetch := func(ctx context.Context) (setup.Changes, error) { return app.FetchPrices(ctx, name) }
	rs.askToSave(func() {
		rs.changeFiles(i18n.Textf("fetching the prices for %s", name), fetch, func() {
			rs.ran(i18n.Textf("fetched the prices for %s", name), "env", "prices", name, app.Dir)
			rs.replan()
		})
	})
}

// removeEnvironment deletes the files of an environment after a confirmation.
func (rs *runs) removeEnvironment(name string) {
	app := rs.cfg.Setup(rs.ws.Dir())
	remove := func(ctx context.Context) (setup.Changes, error) { return app.Remove(ctx, name) }
	lines := []i18n.Text{"Its file is deleted, and its target unless another destination uses it."}
	rs.confirm(pane.Confirm{Title: i18n.Textf("Remove the destination %s?", name), Lines: lines}, func() {
		rs.changeFiles(i18n.Textf("removing %s", name), remove, func() {
			rs.ran(i18n.Textf("removed the destination %s", name), "env", "remove", name, app.Dir)
			rs.replan()
			rs.message = pane.ShowStatus{Text: i18n.Textf("removed the destination %s", name)}
		})
	})
}

// offerCleanup looks for the volumes that an environment has left behind, and offers to remove them. If there are none,
// it says so only if the user has requested the cleanup.
func (rs *runs) offerCleanup(name string, asked bool) {
	if rs.cfg.Setup == nil {
		return
	}

	ws := rs.ws
	app := rs.cfg.Setup(rs.ws.Dir())
	where := Lab{Environment: name}.where()
	if asked {
		rs.message = pane.ShowStatus{Text: i18n.Textf("looking for what is left in %s", where)}
	}

	rs.later(func() tea.Msg {
		left, err := app.Leftovers(context.Background(), name)
		return outcome(func() {
			switch {
			case rs.ws != ws:
				// The user has opened another application in the meantime.
			case len(left) > 0 && asked && rs.top() == nil:
				rs.confirmCleanup(app, name, left)
			case len(left) > 0: // a dialog that the user did not request would swallow keys
				text := i18n.Textf("volumes or other things are left in %s; ^K 3, then v removes them", where)
				rs.message = pane.ShowStatus{Text: text}
			case err != nil && asked:
				rs.failed(i18n.Textf("looking for what is left in %s", where), err)
			case asked:
				rs.message = pane.ShowStatus{Text: i18n.Textf("nothing is left in %s", where)}
			}
		})
	})
}

// confirmCleanup lists the leftovers of an environment, and removes them after the user has typed its name.
func (rs *runs) confirmCleanup(app setup.Application, name string, left []setup.Leftover) {
	where := Lab{Environment: name}.where()
	c := pane.Confirm{Title: i18n.Textf("Remove what is left in %s?", where), Name: name}
	c.Lines = []i18n.Text{"This is removed, with its data:"}
	for _, l := range left {
		c.Lines = append(c.Lines, i18n.Textf("  %s", oneLine(l.ID+"  "+l.Path)))
	}

	rs.message = pane.ShowStatus{}
	rs.confirm(c, func() {
		what := i18n.Textf("cleaning %s", where)
		clean := func(ctx context.Context, _ func(i18n.Text)) error { return app.Clean(ctx, name, left) }
		rs.jobs.work(what, clean, func(err error) {
			if err != nil {
				rs.failed(what, err)
				return
			}
			rs.replan()
			rs.message = pane.ShowStatus{Text: i18n.Textf("nothing is left in %s", where)}
		})
	})
}
