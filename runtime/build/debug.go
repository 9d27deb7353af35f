package build

import (
	"os"

	"github.com/roboconf/workbench/runtime/managerd/template"
)

// debugSettings returns the settings that make the program run in development mode.
func (c *component) debugSettings() []string {
	runs := c.mergedProgram()
	found := template.DebugSettings(runs.Env, runs.Args)
	if c.build != nil && c.Environment != "" {
		found = append(found, template.DebugSource(os.DirFS(c.build.Context))...)
	}

	return found
}
