package tui

import (
	"context"

	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/editor/watch"
	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/runtime/sources"
)

// Watcher returns a function for Config.Watch that uses file system notifications, until ctx ends. It belongs to one
// terminal: only its loop may call it.
func Watcher(ctx context.Context) func(*workspace.Workspace) tea.Cmd {
	folders := map[*workspace.Workspace]<-chan watch.Look{}
	return func(ws *workspace.Workspace) tea.Cmd {
		looks := folders[ws]
		if looks == nil {
			looks = watch.StartScoped(ctx, ws.Dir(), sources.ScopeOf)
			folders[ws] = looks
		}
		return func() tea.Msg {
			look, open := <-looks
			if !open {
				return nil
			}
			return Disk{Workspace: ws, Source: look.Source}
		}
	}
}
