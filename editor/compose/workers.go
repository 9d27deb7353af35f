package compose

import (
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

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

// schemaBuild returns the build of the job that loads a program's SQL files.
func (c *conversion) schemaBuild(p *program) *types.BuildConfig {
	context := p.dir
	if p.hasSharedSchema {
		context = c.dir
	}

	file := filepath.Join(c.source.Model, p.generatedFile(detect.SchemaProcess))
	return &types.BuildConfig{Context: context, Dockerfile: escapeDollars(relativePath(context, file))}
}

// partFolders returns the folders below the root that have the code of a part.
func (c *conversion) partFolders() (folders []string) {
	for _, p := range c.programs {
		if p.Part.Folder != "." {
			folders = append(folders, p.Part.Folder)
		}
	}
	return folders
}

// serverAppliesMigrations reports whether the database of the Compose file loads the program's migrations when it is
// created, and adds a finding if so. The detection of a part cannot see that file.
func (c *conversion) serverAppliesMigrations(p *program, b Binding) bool {
	if !b.HasMigrations() {
		return false
	}

	dir := filepath.Join(c.dir, p.Part.SchemaPath(b.Need))
	for _, v := range c.project.Services[b.Server].Volumes {
		_, isMigration := detect.CutDir(filepath.ToSlash(v.Source), filepath.ToSlash(dir))
		if isMigration && strings.HasPrefix(v.Target, firstScriptsDir) {
			c.note(b.Server, Changed, "", "it only loads %s into a new database, so later files are not applied; "+
				"to apply them, write into a Procfile: release: COMMAND", p.Part.SchemaPath(b.Need))
			return true
		}
	}

	return false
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
