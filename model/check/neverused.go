package check

import (
	"github.com/roboconf/workbench/model/command"
	"github.com/roboconf/workbench/model/diag"
)

// checkUnusedCommands reports commands that no rule, no job and no other command runs. The rule is off by default,
// because users may run them manually (DIA-41).
func checkUnusedCommands(s *checker) (found []diag.Problem) {
	files := s.filesWithExt("commands", commandsExt)
	used := make(map[string]bool)
	for _, r := range s.commandResults() {
		for _, in := range r.Instructions {
			if in.Kind == command.Execute && in.Command.Text != r.File.Command {
				used[in.Command.Text] = true
			}
		}
	}

	for _, name := range s.commandsRunByRules() {
		used[name] = true
	}

	for _, j := range s.readJobs() {
		used[j.Command] = true
	}

	for _, f := range files {
		if name := bareName(f.Name, commandsExt); !used[name] {
			found = append(found, diag.Problem{
				Code:    diag.XCmdNeverUsed,
				Place:   s.result.FirstLine(f.Name),
				On:      name,
				Details: []diag.Detail{detail(diag.KindName, name)},
			})
		}
	}

	return found
}
