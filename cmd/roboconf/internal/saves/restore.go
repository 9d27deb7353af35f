package saves

import (
	"context"
	"slices"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/present"
)

// Restore resets the files of some containers to their images, and restarts the programs whose files were different.
func Restore(ctx context.Context, lab Lab, containers []string) error {
	c := &copier{lab: lab}
	r := &round{isOvertaken: func() bool { return false }, report: func(present.Save) {}}
	if err := c.refreshMachines(ctx); err != nil {
		return err
	}
	defer forEachParallel(c.machines, (*machine).close)

	var tasks []*task
	for _, m := range c.machines {
		for _, i := range m.Instances {
			if !slices.Contains(containers, m.Container) {
				continue
			} else if m.err != nil {
				return m.err
			}
			tasks = append(tasks, &task{Instance: i, machine: m})
		}
	}

	c.runTasks(ctx, r, tasks)

	if len(r.Problems) > 0 {
		return i18n.Errorf("%s", r.Line())
	}

	return nil
}
