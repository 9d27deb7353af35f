package detect

import (
	"cmp"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
)

// Services returns a description with only the services of a project that has its own Dockerfile. That Dockerfile
// decides how the project is built, so nothing about the build is an error or a finding. ApplyOwnImage adds the rest.
func Services(languages []Language, p *Project) *Description {
	p.hasOwnImage = true
	d := &Description{}
	if l, err := p.chooseLanguage(languages); err == nil {
		p.keepsWeb = p.listsOnlyWorkers(l)
		if full := l.Describe(p); full != nil {
			d.Needs = full.Needs
			d.Variables = full.Variables
			d.LegacyMongoDB = full.LegacyMongoDB
			d.generated = full
		}
	}

	p.readAppJSON(d)
	p.Findings = slices.DeleteFunc(p.Findings, func(f Finding) bool { return !slices.Contains(p.programFindings, f) })
	p.Apps = nil
	d.Env = nil
	p.finalizeNeeds(d)
	p.adaptToProxy(d)

	return d
}

// HasOwnImage reports whether the project is built with its own Dockerfile, so that no stage is used.
func (p *Project) HasOwnImage() bool { return p.hasOwnImage }

// AboutProgram calls check, whose findings are about the program itself. Unlike the findings about the build, they also
// apply to a project with its own Dockerfile.
func (p *Project) AboutProgram(check func()) {
	before := len(p.Findings)
	check()
	p.programFindings = append(p.programFindings, p.Findings[before:]...)
}

// ApplyOwnImage adds the migration, the workers, the secrets and the volumes to a description from Services, as far as
// the image of the Dockerfile can use them. The rest becomes findings.
func (d *Description) ApplyOwnImage(p *Project, dockerfile string) {
	generated := d.generated
	if generated == nil {
		return
	}

	image := p.readOwnImage(dockerfile)
	d.stack = cmp.Or(generated.stack, &Stack{})
	d.KeepsWeb = p.keepsWeb && !backgroundCommand.MatchString(image.Command)

	lines := append(p.Commands(), image.Entrypoint)
	if !p.HasProcess() {
		lines = append(lines, image.Command)
	}

	p.addProcesses(d, p.startupText(d.stack, lines...))
	if p.KeepsProcesses() {
		if d.Release != "" {
			p.noteNotAdded(*d.migration)
		}
		d.Release = ""
		return
	}

	d.SkipsEntrypoint = p.entrypointIsForWeb(d.stack, image)
	p.adaptData(d, image)
	p.adaptVariables(d, image)

	hasDriver := d.needsSQL()
	p.finalizeNeeds(d)
	p.adaptProcesses(d, image)
	p.finalizeRelease(d, hasDriver)
	if generated.Release != "" && d.migration == nil && !d.migratesItself && p.Processes[ReleaseProcess] == "" {
		p.Warn(Place{File: p.Manifest}, "nothing seems to create the tables of the models; "+
			"add migrations, or write into a Procfile: release: COMMAND")
	}

	p.finalizeWorkers(d)
}

// entrypointIsForWeb reports whether the entry point is a script that migrates, or that ignores its arguments.
func (p *Project) entrypointIsForWeb(s *Stack, image OwnImage) bool {
	text := p.startupText(s, image.Entrypoint)
	isScript := slices.ContainsFunc(strings.Fields(image.Entrypoint), func(word string) bool {
		return p.findScript(word) != ""
	})
	return isScript && (migrationCall.MatchString(text) || !argumentsUse.MatchString(text))
}

var argumentsUse = regexp.MustCompile(`\$\{?[@*]`)

// adaptProcesses rewrites the commands of the tools for the image, and leaves out those that it may be unable to run.
func (p *Project) adaptProcesses(d *Description, image OwnImage) {
	adapt := func(proc Process) string {
		line := d.stack.lineInImage(image, proc)
		if line == "" {
			p.Warn(proc.At, "this does not run, because the image of your Dockerfile may lack its program or its files; "+
				"once it has them, write into a Procfile: %s: %s", proc.Name, image.withOwnPaths(proc.Command))
		}
		return line
	}

	if d.Release != "" {
		d.Release = adapt(*d.migration)
	}

	for n, proc := range d.Workers {
		d.Workers[n].Command = adapt(proc)
	}
	d.Workers = slices.DeleteFunc(d.Workers, func(proc Process) bool { return proc.Command == "" })

	if d.seed != nil {
		d.seed.Command = cmp.Or(d.stack.lineInImage(image, *d.seed), d.seed.Command)
	}
}

// lineInImage returns the line that runs a process in the image, or "" if the image may be unable to run it.
func (s *Stack) lineInImage(image OwnImage, proc Process) string {
	if s.Adapt == nil || minimalImage.MatchString(image.Base) {
		return ""
	}

	dir, found := image.dirOf(proc.File)
	if proc.File != "" && !found {
		return ""
	}

	if dir = cmp.Or(dir, "."); dir != "." {
		proc.Command = strings.NewReplacer(
			Line("env PYTHONPATH=%s ", dir), "",
			Line("cd %s && ", path.Join(AppDir, dir)), "",
			" "+dir+"/", " ",
		).Replace(proc.Command)
	}

	return image.withOwnPaths(s.Adapt(image, proc))
}

var appDirPrefix = regexp.MustCompile(`(^|[ :=])` + AppDir + `/`)

// withOwnPaths rewrites the paths of a generated image in a text, so that they are relative to the working directory.
func (i OwnImage) withOwnPaths(text string) string {
	return appDirPrefix.ReplaceAllString(text, "${1}./")
}

// adaptData keeps the program's data folders in volumes. A single file only stays if it has a folder of its own,
// because a volume can only replace a folder.
func (p *Project) adaptData(d *Description, image OwnImage) {
	p.findData(d.generated)
	d.existingVolumes = p.Choices.Volumes
	d.ownDir = image.Workdir
	if !slices.Contains(image.locate("."), image.Workdir) && !image.Has(p.Manifest) {
		return // the paths in the code may be relative to any folder
	}

	for _, name := range d.generated.Data {
		dir := path.Dir(name) // a folder has a trailing slash
		isInImage := p.HasDir(dir) && image.Has(dir)
		isCreated := slices.ContainsFunc(image.Steps, func(step string) bool {
			return strings.Contains(step, "mkdir") && strings.Contains(step, dir)
		})

		switch {
		case dir == "." || dir == ".." || image.Workdir == "" || p.dirHasCode(dir):
			p.Warn(Place{File: p.Manifest}, "a new image loses %s; move it to a folder of its own, such as data/", name)
		case !image.runsAsRoot() && !isInImage && !isCreated:
			p.Warn(Place{File: p.Manifest}, "a new image loses %s; to keep it in a volume, create its folder in your "+
				"Dockerfile, for the program's user: RUN mkdir -p %s", name, dir)
		case !slices.Contains(d.Data, dir+"/"):
			d.Data = append(d.Data, dir+"/")
		}
	}
}

// adaptVariables adds the secrets and the other variables of the framework that the Dockerfile does not set.
func (p *Project) adaptVariables(d *Description, image OwnImage) {
	p.findSecrets(d.generated)
	for _, name := range slices.Sorted(maps.Keys(d.generated.Env)) {
		value := d.generated.Env[name]
		namesMissingVolume := strings.Contains(value, AppDir+"/") && len(d.Data) == 0
		if _, isSet := image.Env[name]; !isSet && !namesMissingVolume {
			d.setEnv(name, strings.ReplaceAll(value, AppDir+"/", image.Workdir+"/"))
		}
	}
}
