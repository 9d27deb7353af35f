package display

import (
	"strings"

	"github.com/roboconf/workbench/cmd/roboconf/internal/appdir"
	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/runtime/api"
)

// writeSuspended prints which rules and schedules do not run, and how they resume.
func writeSuspended(s cli.Streams, selector appdir.Selector, suspended api.Suspended) {
	if suspended.RulesResume {
		s.Print("all rules are frozen since the restore; they resume when everything is started")
	} else if suspended.Rules {
		s.Print("all rules are frozen; %s lets them run again", selector.CommandWith("do", "thaw rules"))
	}

	var byRestore, byUser []string
	for _, job := range suspended.Jobs {
		if job.Resumes {
			byRestore = append(byRestore, job.Name)
		} else {
			byUser = append(byUser, job.Name)
		}
	}

	if len(byRestore) > 0 {
		s.Print("schedules suspended since the restore: %s; they resume when everything is started",
			strings.Join(byRestore, ", "))
	}
	if len(byUser) > 0 {
		s.Print("suspended schedules: %s; %s lets them run again",
			strings.Join(byUser, ", "), selector.CommandWith("do", "resume jobs"))
	}
}
