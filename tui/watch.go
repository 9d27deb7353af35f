package tui

import (
	"context"

	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/editor/watch"
	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/runtime/sources"
)

// Watcher returns a function for Config.Watch that uses file system notifications until ctx is cancelled. The function
// belongs to one terminal, and only the event loop of that terminal may call it.
func Watcher(ctx context.Context) func(*workspace.Workspace) tea.Cmd {
	folders := map[*workspace.Workspace]<-chan watch.Rescan{}
	return func(ws *workspace.Workspace) tea.Cmd {
		scans := folders[ws]
		if scans == nil {
			scans = watch.StartScoped(ctx, ws.Dir(), sources.ScopeOf)
			folders[ws] = scans
		}

		return func() tea.Msg {
			scan, open := <-scans
			if !open {
				return nil
			}
			return Disk{Workspace: ws, Source: scan.Source}
		}
	}
}
