package main

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/tui"
)

// mostRecent is the number of folders that are remembered.
const mostRecent = 12

// recentFile has the folders that the workbench opened, one a line, the latest first.
func (p userConfig) recentFile() string { return filepath.Join(filepath.Dir(p.sessions), "recent") }

// recentFolders returns the remembered folders that still exist.
func (p userConfig) recentFolders() []string {
	data, _ := os.ReadFile(p.recentFile()) // without the file, the list is empty
	return slices.DeleteFunc(strings.Split(string(data), "\n"), func(dir string) bool {
		info, err := os.Stat(dir)
		return !filepath.IsAbs(dir) || err != nil || !info.IsDir()
	})
}

// remember puts a folder first among the recent ones. Exercises and the tour have their own entries on the welcome
// screen.
func (p userConfig) remember(dir string) error {
	home, _ := dataHome(os.Getenv) // without one, there are no exercises
	exercise := home != "" && strings.HasPrefix(dir, filepath.Join(home, "exercises")+string(filepath.Separator))
	tour := strings.HasPrefix(filepath.Base(filepath.Dir(dir)), tourPrefix)
	if p.sessions == "" || exercise || tour || strings.Contains(dir, "\n") {
		return nil
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	list := slices.Insert(slices.DeleteFunc(p.recentFolders(), func(other string) bool { return other == dir }), 0, dir)
	return replace(p.recentFile(), []byte(strings.Join(list[:min(len(list), mostRecent)], "\n")+"\n"))
}

// recent returns the applications that are deployed from this host, then the others that were opened lately.
func recent(ctx context.Context, p userConfig, root string) (list []tui.Recent) {
	if root == "" {
		return nil
	}
	entry := func(dir string) *tui.Recent {
		at := slices.IndexFunc(list, func(r tui.Recent) bool { return sameFolder(r.Dir, dir) })
		if at < 0 {
			at, list = len(list), append(list, tui.Recent{Dir: dir})
		}
		return &list[at]
	}
	deployments, _ := hostAt(root).List() // roboconf status reports the damaged ones
	for _, f := range deployments {
		if isFolder(f.Source) != nil {
			continue
		}
		ctx, cancel := context.WithTimeout(ctx, answerTimeout)
		st, err := deployment.ReadStatus(ctx, f)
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
	for _, dir := range p.recentFolders() {
		entry(dir)
	}
	return list
}

func isDeployed(i api.Instance) bool { return i.State != lifecycle.NotDeployed }

// sameFolder reports whether two paths lead to the same folder, also through links.
func sameFolder(a, b string) bool {
	x, errA := os.Stat(a)
	y, errB := os.Stat(b)
	return errA == nil && errB == nil && os.SameFile(x, y)
}
