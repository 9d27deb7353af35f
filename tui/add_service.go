package tui

import (
	"cmp"
	"context"

	"github.com/roboconf/workbench/catalogue/edit"
	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/tui/pane/topology"
)

// handleIntent executes the edits that the user makes in the diagram of services. It returns false for other intents.
func (ap *appController) handleIntent(intent pane.Intent) bool {
	switch i := intent.(type) {
	case topology.AddService:
		ap.whenSaved("Save these files, then change the application?", func() {
			ap.offerForms("Add a service", diagramForms(ap.snap.Result, ap.projectDir(), i.Beside))
		})
	case topology.EditService:
		ap.whenSaved("Save these files, then change the application?", func() { ap.openServiceForm(i.Service) })
	case topology.Connect:
		ap.editServices(func(_ context.Context, d *edit.Draft) error { return d.Connect(i.From, i.To) }, i.To, i.From)
	case topology.Disconnect:
		ap.editServices(func(_ context.Context, d *edit.Draft) error { return d.Disconnect(i.From, i.To) }, i.To, i.From)
	case topology.Recount:
		ap.editServices(func(ctx context.Context, d *edit.Draft) error {
			count := i.By
			if s := d.Services().Named(i.Service); s != nil {
				count += len(s.Copies)
			}
			return d.SetCount(ctx, i.Service, count)
		}, i.Service)
	case topology.RenameService:
		ap.renameService(i)
	case topology.DeleteService:
		ap.editServices(func(_ context.Context, d *edit.Draft) error { return d.Delete(i.Service) }, i.Service)
	case topology.UpgradeService:
		ap.editServices(func(ctx context.Context, d *edit.Draft) error {
			return d.UpgradeService(ctx, i.Service)
		}, i.Service)
	case topology.Redo:
		ap.runs.edits.redoLast()
	default:
		return false
	}

	return true
}

// renameService renames a service. If the new name is invalid, it asks the user again.
func (ap *appController) renameService(i topology.RenameService) {
	switch err := edit.CheckName(ap.snap.Result.App, i.To); {
	case i.To == i.Service:
		// The name is unchanged.
	case err != nil:
		ap.dispatch(i.Ask())
		ap.message = errorStatus(err)
		ap.typedAhead = nil
	default:
		ap.editServices(func(_ context.Context, d *edit.Draft) error { return d.Rename(i.Service, i.To) }, i.Service)
	}
}

// reset drops the edits and the keys that are still waiting.
func (ap *appController) reset() {
	ap.pendingEdits = nil
	ap.typedAhead = nil
}

// projectDir returns the root of the project that contains the model, or the folder of the model if there is none.
func (ap *appController) projectDir() string {
	return cmp.Or(workspace.RootOf(ap.ws.Dir()), ap.ws.Dir())
}
