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

// Do requests an operation and waits until it is accepted or refused. The returned id identifies the operation in
// notifications, in messages and for manager.Cancel. An accepted operation continues even if ctx is cancelled.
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
		err = m.stoppedError()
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

// Load loads a folder or a zip archive as a template (MG-11, MG-14). If the template has severe findings, Load returns
// *template.Refused and stores nothing. If replace is set, it replaces the template with the same name and version.
// Existing applications keep their recipes until they are given new ones.
func (m *Manager) Load(ctx context.Context, source string, replace bool) (*template.Template, error) {
	return m.LoadWithTargetSuffix(ctx, source, replace, "")
}

// LoadWithTargetSuffix is like Load, but appends targetSuffix to the ids of the template's targets, so that they do not
// collide with other targets.
func (m *Manager) LoadWithTargetSuffix(
	ctx context.Context, source string, replace bool, targetSuffix string,
) (*template.Template, error) {
	how := template.Loading{
		Replace: replace,
		Keep:    func(t *template.Template) error { return m.registerTemplate(ctx, t, targetSuffix) },
	}
	if info, err := os.Stat(source); err == nil && info.Mode().IsRegular() &&
		strings.HasSuffix(strings.ToLower(source), ".zip") {
		return m.templates.LoadArchive(ctx, source, how)
	}
	return m.templates.Load(ctx, source, how)
}

// registerTemplate stores the recipe files of a template, and then registers the template and its targets with the
// state machine. After a crash, the state machine may know a template whose files are missing; reconcileTemplates
// removes it.
func (m *Manager) registerTemplate(ctx context.Context, t *template.Template, targetSuffix string) error {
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

	_, err := m.Do(ctx, "", loadTemplateOp(t, targetSuffix))
	return err
}

// putBlob stores the content of a file, verifies its digest, and closes the reader.
func (m *Manager) putBlob(content io.ReadCloser, digest string) error {
	defer content.Close()

	got, _, err := m.store.PutBlob(content)
	if err == nil && got != digest {
		err = i18n.Errorf("it changed while it was read; load it again")
	}

	return err
}

// loadTemplateOp returns the operation that registers a template and its targets.
func loadTemplateOp(t *template.Template, targetSuffix string) manager.LoadTemplate {
	op := manager.LoadTemplate{ID: manager.TemplateID(t.ID), Prefix: t.App.Descriptor.ExportsPrefix, Again: true}
	for _, found := range t.Targets {
		b := manager.Brought{
			Target: manager.Target{ID: found.ID + targetSuffix, Text: found.Text, Properties: found.Properties()},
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

// DeleteTemplate removes a template that no application uses (MG-13). If targets is set, it also removes the targets
// that the template contained, unless something else refers to them.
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
			"digits, spaces, _ - . ( )", app)
	case !ok:
		return i18n.Errorf("create %s: there is no template %s", app, id)
	}

	_, err := m.Do(ctx, app, manager.Create{Template: t.App, Description: description, Recipes: RecipesOf(t)})
	return err
}

// Shutdown requests that all root instances be undeployed immediately (MG-23). Use Wait to wait for the result.
func (m *Manager) Shutdown(ctx context.Context, app string) error {
	_, err := m.Do(ctx, app, manager.UndeployAll{Now: true})
	return err
}

// CancelCreations cancels the machine creations that Shutdown would wait for. The caller must remove the machines that
// already exist, which the target finds by their label.
func (m *Manager) CancelCreations(app string) { m.machines.cancelCreations(app) }

// Delete removes an application that has no deployed instances (MG-24).
func (m *Manager) Delete(ctx context.Context, app string) error {
	_, err := m.Do(ctx, app, manager.Delete{})
	return err
}

// Bind sets the applications that provide the imports with an external prefix. Without applications, it removes the
// binding (MG-22).
func (m *Manager) Bind(ctx context.Context, app, prefix string, apps ...string) error {
	_, err := m.Do(ctx, app, manager.Bind{Prefix: prefix, Apps: apps})
	return err
}
