package compose

import (
	"regexp"
	"slices"

	"github.com/compose-spec/compose-go/v2/types"

	"github.com/roboconf/workbench/editor/detect"
)

// migrationImage matches the images of the tools that apply a mounted folder of migrations, and then exit.
var migrationImage = regexp.MustCompile(`(^|/)(migrate/migrate|flyway|liquibase|dbmate|goose(-docker)?|arigaio/atlas)([:@]|$)`)

// isMigrationTool reports whether a service of the Compose files only migrates a database.
func (c *conversion) isMigrationTool(s types.ServiceConfig) bool {
	return s.Build == nil && !c.source.EarlierModel && migrationImage.MatchString(c.resolveVariables(s.Image))
}

// addProgramsAfterTool is like addPrograms. If the Compose files run a migration tool, the programs wait for it, and get
// no job that would apply the same migrations.
func (c *conversion) addProgramsAfterTool(programs []*Program) error {
	names := sortedKeys(c.project.Services)
	at := slices.IndexFunc(names, func(name string) bool {
		s := c.project.Services[name]
		return c.isMigrationTool(s) && len(s.Profiles) == 0
	})
	if at < 0 {
		return c.addPrograms(programs)
	}

	for _, p := range programs {
		p.Release = ""
		for n := range p.Needs {
			p.Needs[n].Schema = ""
		}
	}

	if err := c.addPrograms(programs); err != nil {
		return err
	}

	for _, p := range c.programs {
		if !slices.ContainsFunc(p.Needs, func(n detect.Need) bool { return n.Service.IsSQL() }) {
			continue
		}

		for _, process := range p.processes {
			c.waitForJob(process, names[at])
		}
	}

	return nil
}
