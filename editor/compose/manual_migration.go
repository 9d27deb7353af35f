package compose

import (
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"

	"github.com/roboconf/workbench/editor/detect"
)

// firstScriptsDir is the folder from which the official images of databases load files into a new database.
const firstScriptsDir = "/docker-entrypoint-initdb.d"

// addManualMigrations looks for migrations that the Compose files leave to the user. It adds a job for each that the
// README lists as a step, and a finding for the others.
func (c *conversion) addManualMigrations() {
	if c.source.Built == nil || c.source.EarlierModel || c.hasMigrationService() {
		return
	}

	root := c.source.Built(".").Project
	c.noteSetupSteps(root.DocumentedSetups())

	steps := root.DocumentedMigrations()
	for dir, names := range c.servicesByFolder() { // any order: each has its own services, and notes are sorted
		p := c.source.Built(dir)
		migration := detect.FindMigration(c.source.Languages, p.Project, c.startupLines(names))
		at := slices.IndexFunc(steps, func(s detect.ManualStep) bool { return slices.Contains(names, s.Service) })
		inReadme := root.FindInReadme(migration.Command)

		switch {
		case migration.RunsAtStart:
			// Nothing is left to the user.
		case at >= 0:
			c.addMigrationJob(steps[at], names)
		case inReadme.File != "" && c.hasSQLServer():
			c.addMigrationJob(detect.ManualStep{Service: names[0], Command: strings.Fields(migration.Command), At: inReadme}, names)
		case migration.Command != "":
			c.noteAt(Position(p.Part.Locate(migration.At)), names[0], ToDo, "",
				"nothing seems to apply the migrations; if tables are missing, run: roboconf exec %s -- %s",
				names[0], migration.Command)
		case migration.SQLDir != "" && !c.loadsFirstScripts():
			c.noteAt(Position{File: p.Part.Path(migration.SQLDir)}, names[0], ToDo, "",
				"nothing seems to apply these migrations; if tables are missing, add a service that applies them to the "+
					"Compose file, such as the image migrate/migrate")
		}
	}
}

// noteSetupSteps adds a note for each step that creates tables. No job runs such a step, because it may delete data.
func (c *conversion) noteSetupSteps(steps []detect.ManualStep) {
	for _, step := range steps {
		if _, exists := c.project.Services[step.Service]; exists {
			c.noteAt(Position(step.At), step.Service, ToDo, "", "nothing runs this step, because it may delete data; "+
				"if tables are missing, run once: roboconf exec %s -- %s", step.Service, strings.Join(step.Command, " "))
		}
	}
}

// hasSQLServer reports whether the Compose files run a database, so that a migration is not meant for one elsewhere.
func (c *conversion) hasSQLServer() bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(c.project.Services)), func(s types.ServiceConfig) bool {
		return c.providedService(s).IsSQL() && len(s.Profiles) == 0
	})
}

// hasMigrationService reports whether the Compose files run the image of a migration tool.
func (c *conversion) hasMigrationService() bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(c.project.Services)), func(s types.ServiceConfig) bool {
		return c.isMigrationTool(s) && len(s.Profiles) == 0
	})
}

// loadsFirstScripts reports whether a database of the Compose files gets SQL files for its first start.
func (c *conversion) loadsFirstScripts() bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(c.project.Services)), func(s types.ServiceConfig) bool {
		return slices.ContainsFunc(s.Volumes, func(v types.ServiceVolumeConfig) bool {
			return strings.HasPrefix(v.Target, firstScriptsDir)
		})
	})
}

// servicesByFolder returns the sorted names of the services that always run and are built from each folder.
func (c *conversion) servicesByFolder() map[string][]string {
	folders := map[string][]string{}
	for _, name := range sortedKeys(c.project.Services) {
		s := c.project.Services[name]
		if s.Build == nil || len(s.Profiles) > 0 {
			continue
		}

		if dir := c.codeFolder(&service{ServiceConfig: s}); filepath.IsLocal(dir) {
			folders[dir] = append(folders[dir], name)
		}
	}

	return folders
}

// startupLines returns the commands that the given services may run when they start, and those of the services without
// a build, which may use the same image.
func (c *conversion) startupLines(names []string) (lines []string) {
	for _, name := range sortedKeys(c.project.Services) {
		s := c.project.Services[name]
		if len(s.Profiles) > 0 || (s.Build != nil && !slices.Contains(names, name)) {
			continue
		}

		lines = append(lines, strings.Join(slices.Concat(s.Entrypoint, s.Command), " "))

		d, _ := c.serviceDockerfile(&service{ServiceConfig: s})
		if d != nil && s.Entrypoint == nil {
			lines = append(lines, d.entrypoint.text)
		}
		if d != nil && s.Entrypoint == nil && s.Command == nil {
			lines = append(lines, d.command.text)
		}
	}

	return lines
}

// addMigrationJob adds a job that runs a step after the databases have started, and before the given services do.
func (c *conversion) addMigrationJob(step detect.ManualStep, dependents []string) {
	job := jobLike(c.project.Services[step.Service])
	job.Name = c.freeServiceName(step.Service + "-" + detect.ReleaseProcess)
	job.Command = step.Command
	if !step.UsesEntrypoint {
		job.Entrypoint = []string{}
	}

	for name, s := range c.project.Services { // any order: each has its own name
		if (c.providedService(s) != "" || c.isBuiltOnServer(s)) && len(s.Profiles) == 0 {
			job.DependsOn[name] = types.ServiceDependency{Condition: readyCondition(s), Required: true}
		}
	}

	c.project.Services[job.Name] = job
	for _, name := range dependents {
		s := c.project.Services[name]
		if s.DependsOn == nil {
			s.DependsOn = types.DependsOnConfig{}
			c.project.Services[name] = s
		}

		c.waitForJob(name, job.Name)
	}

	c.noteAt(Position(step.At), job.Name, Changed, "", "this job runs the step %s before %s starts",
		strings.Join(step.Command, " "), step.Service)
}

// isBuiltOnServer reports whether the Dockerfile of a service only adds files to the image of a known server, such as the
// first scripts of a database.
func (c *conversion) isBuiltOnServer(s types.ServiceConfig) bool {
	d, _ := c.serviceDockerfile(&service{ServiceConfig: s})
	if d == nil || d.command.line+d.entrypoint.line > 0 {
		return false
	}

	var base types.ServiceConfig
	base.Image = d.base

	return c.providedService(base) != ""
}

// readyCondition returns the condition that waits until a known server accepts connections; see isAwaitedServer.
func readyCondition(s types.ServiceConfig) string {
	if s.HealthCheck != nil && !s.HealthCheck.Disable {
		return types.ServiceConditionHealthy
	}
	return types.ServiceConditionStarted
}

// jobLike returns a service with the image, the variables, the files and the networks of another, but without its
// addresses. It waits for nothing, because what the other waits for may wait for the job.
func jobLike(s types.ServiceConfig) types.ServiceConfig {
	job := types.ServiceConfig{ContainerSpec: s.ContainerSpec, WorkloadSpec: s.WorkloadSpec}
	job.Image = ""
	job.Hostname = ""
	job.MacAddress = ""
	job.Labels = nil
	job.Ports = nil
	job.Expose = nil
	job.Environment = maps.Clone(s.Environment)
	job.DependsOn = types.DependsOnConfig{}
	job.HealthCheck = &types.HealthCheckConfig{Disable: true}

	job.Networks = map[string]*types.ServiceNetworkConfig{}
	for name := range s.Networks { // any order: each has its own name
		job.Networks[name] = nil
	}

	return job
}
