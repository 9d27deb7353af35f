package saves

import (
	"path"
	"slices"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/build/route"
	"github.com/roboconf/workbench/runtime/patch"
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

// directHint says once that a restart has closed a port.
func (c *copier) directHint(tasks []*task) i18n.Text {
	closed := func(t *task) bool { return t.route.Direct && t.outcome.State == patch.Serving }
	if c.toldDirect || !slices.ContainsFunc(tasks, closed) {
		return ""
	}
	c.toldDirect = true
	return "without a balancer, a restart refuses requests: use roboconf init --balancer haproxy, " +
		"or with Compose a watch rule sync for files that need no restart"
}
