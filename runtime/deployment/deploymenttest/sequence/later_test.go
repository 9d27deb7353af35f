package sequence_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/roboconf/workbench/runtime/deployment/deploymenttest/fixture"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
)

// Only a command creates the tool, so the change of its variable needs no step.
func TestLaterContainerGetsTheValuesOfTheLastUp(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		l := newLab(t)
		graph, err := os.ReadFile(filepath.Join(l.Options.Source, fixture.Graph))
		l.Must(err)

		l.Write(fixture.Files{
			fixture.Graph: string(graph) +
				"ToolMachine { extends: Container; children: Tool; }\nTool { installer: script; }\n",
			"commands/tool.commands": "create ToolMachine as tool\ncreate Tool as tool under /tool\n" +
				"deploy and start all /tool\n",
			"graph/Tool/recipe.properties": "image = busybox\ncommand = sleep 60\nenv.VALUES = ${TOOL}\n",
		})

		for _, value := range []string{"old", "new"} {
			fixture.Write(t, l.dir, fixture.Files{".env": "SHARED=0\nWEB=0\nJOB=0\nTOOL=" + value + "\n"})
			l.Must(l.Up(0))
		}

		l.Send(manager.RunCommand{Command: "tool"})
		l.Reach(lifecycle.DeployedStarted, "/tool/tool")

		if got := l.Values("tool"); got != "new" {
			t.Errorf("the tool runs with %q", got)
		}
	})
}
