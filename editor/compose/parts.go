package compose

import (
	"path/filepath"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"

	"github.com/roboconf/workbench/editor/detect"
)

// Part describes a part of the project in the summary.
type Part struct {
	// Folder contains the code of the part.
	Folder string
	// Language is like Application.Language.
	Language string
	// Services lists the names of the part's services.
	Services []string
}

// programs returns the parts of the project, or else its only program. dockerfile is the Dockerfile at its root, if any.
func (s Source) programs(dockerfile string) ([]*Program, error) {
	if s.Parts != nil {
		if parts, err := s.Parts(dockerfile); len(parts) > 0 || err != nil {
			return parts, err
		}
	}

	if s.Describe == nil {
		return []*Program{{Description: &detect.Description{}, Project: &detect.Project{}, Dockerfile: dockerfile}}, nil
	}

	p, err := s.Describe(dockerfile)
	return []*Program{p}, err
}

// addPrograms adds the services of all programs, and puts a balancer in front of them.
func (c *conversion) addPrograms(described []*Program) error {
	for _, d := range described {
		c.programs = append(c.programs, &program{
			Program:  *d,
			dir:      filepath.Join(c.dir, filepath.FromSlash(d.Part.Dir)),
			commands: map[string]string{},
		})
	}

	c.findRoutes()

	for _, p := range c.programs {
		if err := c.addProgram(p); err != nil {
			return err
		}
		c.addPartSummary(p)
	}

	if len(c.programs) == 1 && c.programs[0].Part.Folder == "" {
		c.app.Apps = c.programs[0].Project.Apps
	}

	c.waitForAllJobs()

	if c.balanceParts() {
		return nil
	}

	for _, p := range slices.Backward(c.programs) { // front ends come last
		if p.web != "" {
			c.chooseBalancer(c.project.Services[p.web])
			break
		}
	}

	return nil
}

func (c *conversion) addPartSummary(p *program) {
	if p.Part.Folder == "" {
		return
	}

	part := Part{Folder: p.Part.Folder, Services: p.processes}
	if p.isGenerated() {
		part.Language = strings.Join(p.Summary, ", ")
	}

	c.app.Parts = append(c.app.Parts, part)
}

// addData records a file or folder of a program that is kept in a volume.
func (c *conversion) addData(p *program, name string) {
	inProject := p.Part.Path(name)
	if strings.HasSuffix(name, "/") {
		inProject += "/"
	}

	if !slices.Contains(c.app.Data, inProject) {
		c.app.Data = append(c.app.Data, inProject)
	}
}

// dotenvFiles returns the .env files of a program: the one of the project, then the one of its part.
func (c *conversion) dotenvFiles(p *program) (files []types.EnvFile) {
	for _, dir := range slices.Compact([]string{c.dir, p.dir, filepath.Join(c.dir, filepath.FromSlash(p.Part.Folder))}) {
		files = append(files, types.EnvFile{Path: filepath.Join(dir, ".env")})
		if readsLocalDotenv(p) {
			files = append(files, types.EnvFile{Path: filepath.Join(dir, localDotenv)})
		}
	}
	return files
}

// waitForAllJobs makes the parts that have a relational database wait for each other's jobs, because they share that
// database. The jobs run one after the other.
func (c *conversion) waitForAllJobs() {
	sharing := slices.DeleteFunc(slices.Clone(c.programs), func(p *program) bool {
		return !slices.ContainsFunc(p.Needs, func(n detect.Need) bool { return n.Service.IsSQL() })
	})

	c.offerSeparateDatabases(sharing)

	last := ""
	for _, p := range sharing {
		for _, job := range p.jobs {
			c.waitForJob(job, last)
			last = job
		}
	}

	for _, p := range sharing {
		for _, name := range p.processes {
			if !slices.Contains(p.jobs, name) {
				c.waitForJob(name, last)
			}
		}
	}
}

// offerSeparateDatabases adds a finding for each further program that migrates the database that the programs share.
func (c *conversion) offerSeparateDatabases(sharing []*program) {
	migrating := slices.DeleteFunc(slices.Clone(sharing), func(p *program) bool { return len(p.jobs) == 0 })
	for n, p := range migrating {
		if n == 0 {
			continue
		}

		at := Position(p.Part.Locate(detect.Place{File: p.Project.Manifest}))
		first := migrating[0].Part.Folder + "/"
		database := p.Needs[slices.IndexFunc(p.Needs, func(n detect.Need) bool { return n.Service.IsSQL() })].Service

		if !slices.Contains(p.facets, database.Facet()) {
			c.noteAt(at, "", ToDo, "", "this part and %s migrate the same database; if they need separate ones, create "+
				"another, and change its name in the recipes of this part, in roboconf/graph", first)
			continue
		}

		name := p.Part.ServiceName(detect.WebProcess)
		p.component = componentName(name) + ProgramComponent
		c.noteAt(at, "", ToDo, "", "this part and %s migrate the same database; if they need separate ones, run: "+
			"roboconf add %s --as %s --for %s", first, database, name+"-db", p.component)
	}
}

// waitForJob makes a service start after a job has succeeded. It does nothing if job is "".
func (c *conversion) waitForJob(service, job string) {
	if job != "" {
		c.project.Services[service].DependsOn[job] = types.ServiceDependency{
			Condition: types.ServiceConditionCompletedSuccessfully,
			Required:  true,
		}
	}
}

// programOf returns the program that has a process with the given name, or nil.
func (c *conversion) programOf(service string) *program {
	for _, p := range c.programs {
		if slices.Contains(p.processes, service) {
			return p
		}
	}
	return nil
}

// extendsProgram reports whether the component of a service extends ProgramComponent, and so gets the packages. A part
// that needs none of them does not, unless it is a server, for which the user may add one.
func (c *conversion) extendsProgram(s *service) bool {
	p := s.program
	switch {
	case p == nil:
		return false
	case len(c.programs) > 1:
		return len(p.facets) > 0 || p.Role() == detect.Server
	}

	return p.isGenerated() || len(p.facets) > 0 || c.source.Shared
}

// programFacets returns the facets that ProgramComponent imports.
func (c *conversion) programFacets() (facets []string) {
	for _, p := range c.programs {
		for _, facet := range p.facets {
			if !slices.Contains(facets, facet) {
				facets = append(facets, facet)
			}
		}
	}

	return facets
}

// AddFinding adds a finding about the project to the notes.
func (a *Application) AddFinding(f detect.Finding) {
	note := Note{Fate: Left, Text: f.Text.String(), At: Position(f.At), reason: f.Text}
	if f.Urgent {
		note.Fate = ToDo
	}

	a.Notes = append(a.Notes, note)
}
