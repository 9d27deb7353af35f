package compose

import (
	"strconv"

	"github.com/roboconf/workbench/model/image"
)

// convertWatch sets the keys that define what happens when the user saves a file (compose-spec, develop.md).
func (c *conversion) convertWatch(s *service) {
	if s.Develop == nil {
		return
	}

	for n, rule := range s.Develop.Watch {
		name := strconv.Itoa(n + 1)

		action := image.WatchAction(rule.Action)
		value, _ := c.recipePath(rule.Path)
		if action.Copies() {
			value += ":" + rule.Target
		}

		s.setNonEmpty(image.KeyWatch+name, string(action)+" "+value)
		s.setNonEmpty(image.KeyWatchInclude+name, formatList(rule.Include))
		s.setNonEmpty(image.KeyWatchIgnore+name, formatList(rule.Ignore))
		s.setNonEmpty(image.KeyWatchExec+name, formatCommand(rule.Exec.Command))

		e := rule.Exec
		hasExecOptions := e.User != "" || e.WorkingDir != "" || e.Privileged || len(e.Environment) > 0
		if hasExecOptions {
			c.note(s.Name, Left, "develop", "exec runs with the user, the folder and the variables of the program")
		}
	}
}
