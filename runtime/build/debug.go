package build

import (
	"os"

	"github.com/roboconf/workbench/runtime/managerd/template"
)

// debugSettings returns what makes the program run as for development.
func (c *component) debugSettings() []string {
	runs := c.mergedProgram()
	found := template.DebugSettings(runs.Env, runs.Args)
	if c.build != nil && c.Environment != "" {
		found = append(found, template.DebugSource(os.DirFS(c.build.Context))...)
	}

	return found
}
