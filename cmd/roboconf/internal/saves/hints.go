package saves

import (
	"path"
	"slices"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/build/route"
)

// migrationHint returns advice on how to apply a saved migration file if no job has received it, and "" otherwise.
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
