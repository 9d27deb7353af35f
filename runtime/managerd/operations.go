package managerd

import (
	"context"
	"errors"
	"io"
	"os"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/api/feed"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/managerd/template"
)

// Do requests an operation and waits until it is accepted or refused. The id identifies it in notifications, in
// messages and for manager.Cancel. An accepted operation continues when ctx ends.
func (m *Manager) Do(ctx context.Context, app string, op manager.Op) (id string, err error) {
	answer := make(chan []error, 1)

	m.mu.Lock()
	id = m.ids.Next()
	m.answers[id] = answer
	m.mu.Unlock()

	m.loop.Post(manager.Do{ID: id, App: app, Op: op})

	select {
	case errs := <-answer:
		return id, errors.Join(errs...)
	case <-m.ended:
		err = m.over()
	case <-ctx.Done():
		err = i18n.Errorf("ask the manager: %w", ctx.Err())
	}

	m.mu.Lock()
	delete(m.answers, id)
	m.mu.Unlock()

	return id, err
}

// Feed returns the feed of changes (MG-70 to MG-73).
func (m *Manager) Feed() *feed.Feed { return m.feed }

// Load loads a folder or a zip archive as a template (MG-11, MG-14). Severe findings refuse it with
// *template.Refused, and nothing is stored. With again it replaces the template with the same name and version.
// Existing applications keep their recipes until they get new ones.
func (m *Manager) Load(ctx context.Context, source string, again bool) (*template.Template, error) {
	return m.LoadApart(ctx, source, again, "")
}

// LoadApart is Load for a template whose targets may have the ids of others: apart is added to them.
func (m *Manager) LoadApart(ctx context.Context, source string, again bool, apart string) (*template.Template, error) {
	how := template.Loading{Replace: again, Keep: func(t *template.Template) error { return m.keep(ctx, t, apart) }}
	if info, err := os.Stat(source); err == nil && info.Mode().IsRegular() &&
		strings.HasSuffix(strings.ToLower(source), ".zip") {
		return m.templates.LoadArchive(ctx, source, how)
	}
	return m.templates.Load(ctx, source, how)
}

// keep stores the files of a template, then registers it with its targets. After a crash, the state machine may know
// a template whose files are missing; reconcile removes it.
func (m *Manager) keep(ctx context.Context, t *template.Template, apart string) error {
	files := os.DirFS(t.Dir)
	for _, r := range t.Recipes {
		for i, f := range r.Files {
			if m.store.HasBlob(f.SHA256) {
				continue
			}

			content, err := r.Open(files, i)
			if err == nil {
				err = m.putBlob(content, f.SHA256)
			}

			if err != nil {
				return i18n.Errorf("keep %s of the recipe of %s: %w", f.Name, r.Component, err)
			}
		}
	}

	_, err := m.Do(ctx, "", loading(t, apart))
	return err
}

// putBlob stores the content of a file and closes it.
func (m *Manager) putBlob(content io.ReadCloser, digest string) error {
	defer content.Close()

	got, _, err := m.store.PutBlob(content)
	if err == nil && got != digest {
		err = i18n.Errorf("it changed while it was read; load it again")
	}

	return err
}

func loading(t *template.Template, apart string) manager.LoadTemplate {
	op := manager.LoadTemplate{ID: manager.TemplateID(t.ID), Prefix: t.App.Descriptor.ExportsPrefix, Again: true}
	for _, found := range t.Targets {
		b := manager.Brought{
			Target: manager.Target{ID: found.ID + apart, Text: found.Text, Properties: found.Properties()},
		}
		if found.Default {
			b.Component = found.Component
		}
		op.Targets = append(op.Targets, b)
	}

	return op
}

// RecipesOf returns the recipe files of a template, in the form that applications use.
func RecipesOf(t *template.Template) []manager.Recipe {
	list := make([]manager.Recipe, len(t.Recipes))
	for i, r := range t.Recipes {
		list[i] = manager.Recipe{Component: r.Component, Files: r.Files}
	}
	return list
}

// DeleteTemplate removes a template that no application uses (MG-13). With targets it also removes the targets that
// it contained, if nothing else refers to them.
func (m *Manager) DeleteTemplate(ctx context.Context, id template.ID, targets bool) error {
	if _, err := m.Do(ctx, "", manager.DeleteTemplate{ID: manager.TemplateID(id), Targets: targets}); err != nil {
		return err
	}
	return m.templates.Delete(id)
}

// Create makes an application from a template without deploying anything (MG-20).
func (m *Manager) Create(ctx context.Context, app string, id template.ID, description string) error {
	t, ok := m.templates.Find(id)
	switch {
	case !model.IsAppName(app):
		return i18n.Errorf("create %q: the name of an application begins with a letter or _, followed by letters, "+
			"digits, blanks, _ - . ( )", app)
	case !ok:
		return i18n.Errorf("create %s: there is no template %s", app, id)
	}

	_, err := m.Do(ctx, app, manager.Create{Template: t.App, Description: description, Recipes: RecipesOf(t)})
	return err
}

// Shutdown undeploys every root instance at once (MG-23). Use Wait to wait for the end.
func (m *Manager) Shutdown(ctx context.Context, app string) error {
	_, err := m.Do(ctx, app, manager.UndeployAll{Now: true})
	return err
}

// Abandon cancels machine creations that Shutdown would wait for. The caller must remove machines that exist already;
// the target finds them by their label.
func (m *Manager) Abandon(app string) { m.machines.giveUp(app) }

// Delete removes an application of which nothing is deployed (MG-24).
func (m *Manager) Delete(ctx context.Context, app string) error {
	_, err := m.Do(ctx, app, manager.Delete{})
	return err
}

// Bind sets the applications whose exports have an external prefix; none removes the binding (MG-22).
func (m *Manager) Bind(ctx context.Context, app, prefix string, apps ...string) error {
	_, err := m.Do(ctx, app, manager.Bind{Prefix: prefix, Apps: apps})
	return err
}
