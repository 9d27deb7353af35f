package workbench

import (
	"context"
	"slices"

	"github.com/roboconf/workbench/cmd/roboconf/internal/appdir"
	"github.com/roboconf/workbench/cmd/roboconf/internal/reach"
	"github.com/roboconf/workbench/cmd/roboconf/internal/userconfig"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/tui"
)

// recentApplications returns the applications that are deployed from this host, followed by the others that were opened
// recently.
func recentApplications(ctx context.Context, h *reach.Host, p userconfig.Store, root string) (list []tui.Recent) {
	if root == "" {
		return nil
	}

	entry := func(dir string) *tui.Recent {
		at := slices.IndexFunc(list, func(r tui.Recent) bool { return appdir.SameFolder(r.Dir, dir) })
		if at < 0 {
			at = len(list)
			list = append(list, tui.Recent{Dir: dir})
		}
		return &list[at]
	}

	deployments, _ := h.At(root).List() // roboconf status reports the damaged ones
	for _, f := range deployments {
		if appdir.CheckFolder(f.Source) != nil {
			continue
		}

		ctx, cancel := context.WithTimeout(ctx, api.AnswerTimeout)
		st, err := readStatus(ctx, h, f)
		cancel()
		if err == nil && !slices.ContainsFunc(st.Instances, isDeployed) {
			continue
		}

		if r := entry(f.Source); err == nil && st.Running {
			r.Running = append(r.Running, f.Environment)
		} else {
			r.Unknown = append(r.Unknown, f.Environment)
		}
	}

	for _, dir := range p.RecentFolders() {
		entry(dir)
	}

	return list
}

func isDeployed(i api.Instance) bool { return i.State != lifecycle.NotDeployed }
