package saves

import (
	"path"
	"slices"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/runtime/build/route"
)

// migrationHint says how to apply a saved migration that no job has got.
func migrationHint(files []string, tasks []*task) i18n.Text {
	at := slices.IndexFunc(tasks, func(t *task) bool { return t.copied || t.mounted })
	isJob := func(t *task) bool { return t.Job }
	if at < 0 || !slices.ContainsFunc(files, route.IsMigration) || slices.ContainsFunc(tasks, isJob) {
		return ""
	}
	command := "COMMAND"
	if tasks[at].route.Reloads == route.Django {
		command = "python manage.py migrate"
	}
	return i18n.Textf("no job runs migrations, so use roboconf exec %s -- %s", path.Base(tasks[at].Path), command)
}

// setupHint says why a program was not restarted.
func setupHint(tasks []*task) i18n.Text {
	at := slices.IndexFunc(tasks, func(t *task) bool { return t.withheld && !t.restarts })
	if at < 0 {
		return ""
	}
	t := tasks[at]
	return i18n.Textf("not restarted, because %s would run again; %s = true in the recipe of %s allows that",
		t.route.Setup.Name, image.KeyWatchSetup, t.Component)
}

// spareData refuses a build that would replace a program whose start deletes data.
func (r *round) spareData() {
	for _, of := range r.routes {
		if r.Rebuild && of.Setup.Deletes && of.Image != "" && len(r.since(r.built, of)) > 0 {
			r.Rebuild = false
			r.Fail("not built, because %s would run again and seems to delete data; %s = true in the recipe of %s allows that",
				of.Setup.Name, image.KeyWatchSetup, of.Component)
		}
	}
}
