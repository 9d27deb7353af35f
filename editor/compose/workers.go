package compose

import (
	"fmt"
	"slices"
	"strconv"

	"github.com/compose-spec/compose-go/v2/types"

	"github.com/roboconf/workbench/editor/detect"
)

// detectedRelease returns the program's migration, or nil if a Procfile names it.
func (p *program) detectedRelease() *detect.Process {
	if p.Project.Processes[detect.ReleaseProcess] != "" {
		return nil
	}
	return &detect.Process{Name: detect.ReleaseProcess, Command: p.Release}
}

// configureDetected sets what a migration or a worker needs besides its command, unless a Procfile names it.
func (c *conversion) configureDetected(p *program, s *types.ServiceConfig, proc process) {
	detected := proc.detected
	if detected == nil {
		return
	}

	s.StopSignal = detected.StopSignal
	if detected.IsScheduler() {
		p.schedulers = append(p.schedulers, s.Name)
	}

	if detected.Port != 0 {
		port := strconv.Itoa(int(detected.Port))
		*s = c.withPublishedPorts(*s, []string{port})
		s.Environment["PORT"] = &port
	}

	if p.isGenerated() || p.Project.KeepsProcesses() {
		return
	}

	p.commands[s.Name] = proc.command
	s.HealthCheck = &types.HealthCheckConfig{Disable: true} // the image's check is meant for the web process
	if p.SkipsEntrypoint {
		s.Entrypoint = []string{}
	}
}

// schedulerLines returns the lines of the rollout file that keep each scheduler from running twice.
func (c *conversion) schedulerLines() (lines string) {
	for _, s := range c.services {
		if s.program != nil && slices.Contains(s.program.schedulers, s.Name) {
			lines += fmt.Sprintf("at most 1 %s\n", s.component)
		}
	}

	if lines == "" {
		return ""
	}

	return "\n# Two schedulers would start each task twice.\n" + lines
}
