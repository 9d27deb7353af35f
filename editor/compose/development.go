package compose

import (
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/editor/detect"
	"github.com/roboconf/workbench/model/image"
)

// developmentSuffix ends the name of a generated Dockerfile for development and tests.
const developmentSuffix = ".dev"

// developmentStage matches the line that begins a stage for development, by the usual names of such a stage.
var developmentStage = regexp.MustCompile(`(?im)^FROM\s+\S+\s+AS\s+(dev|develop|development)\s*$`)

// addDevelopment adds the Dockerfile of a program for development and tests. It must be called after the processes
// were added.
func (c *conversion) addDevelopment(p *program) error {
	if !p.isGenerated() {
		c.noteDevelopmentStage(p)
		return nil
	}

	p.isLive = p.Development.Live
	for _, name := range p.processes {
		if p.isLive && p.sqlFiles[name] == "" && !p.runsInDevelopment(name) {
			p.isLive = false
			c.note(name, Changed, "", "it needs the production build, so up --watch builds again at each save; "+
				"to avoid that, give it a command that runs the source")
		}
	}

	if p.Development.Stages == nil || (!p.isLive && p.Development.Test == nil) {
		return nil
	}

	text, err := p.DevelopmentDockerfile()
	name := p.generatedFile(detect.WebProcess) + developmentSuffix
	c.addFile(name, text)
	p.developmentFile = escapeDollars(relativePath(p.dir, filepath.Join(c.source.Model, name)))

	return err
}

// noteDevelopmentStage tells the user how to use a development stage of the project's own Dockerfile.
func (c *conversion) noteDevelopmentStage(p *program) {
	text, _ := readText(p.Dockerfile) // readDockerfile has reported errors
	found := developmentStage.FindStringSubmatchIndex(text)
	if found == nil || !strings.Contains(strings.ToUpper(text[found[1]:]), "\nFROM ") {
		return
	}

	at := Position{p.dockerfile, strings.Count(text[:found[0]], "\n") + 1}
	c.noteAt(at, "", Changed, "", "to run this stage with up --watch, add to recipe.properties: %s = %s",
		image.KeyDevTarget, text[found[2]:found[3]])
}

// mainProcess returns the process that runs the command of the image, or else the first one that is not a job.
func (p *program) mainProcess() string {
	if p.web != "" {
		return p.web
	}

	at := slices.IndexFunc(p.processes, func(name string) bool { return !slices.Contains(p.jobs, name) })
	if at < 0 {
		return ""
	}

	return p.processes[at]
}

// runsInDevelopment reports whether a process works in the image for development.
func (p *program) runsInDevelopment(name string) bool {
	dev := p.Development
	hasDevelopmentServer := name == p.mainProcess() && dev.Start != ""

	return hasDevelopmentServer || (p.sqlFiles[name] == "" && dev.CanRun != nil && dev.CanRun(p.commands[name]))
}

// convertDevelopment sets the keys of a process for a lab with live reload, and for the tests.
func (c *conversion) convertDevelopment(s *service) {
	p := s.program
	isMain := s.Name == p.mainProcess()

	switch {
	case p.isLive && p.runsInDevelopment(s.Name):
		c.convertLive(s, isMain)
	case isMain, slices.Contains(p.jobs, s.Name) && p.runsInDevelopment(s.Name):
		s.setNonEmpty(image.KeyTestDockerfile, p.developmentFile)
	}

	test := p.Development.Test
	if test == nil || !isMain {
		return
	}

	s.setKey(image.KeyTestCommand, formatWords(test.Command))
	if test.Dir != "" {
		s.setKey(image.KeyTestWorkdir, escapeDollars(path.Join(detect.AppDir, test.Dir)))
	}

	for _, name := range sortedKeys(test.Env) {
		s.setKey(image.KeyTestEnv+name, escapeDollars(test.Env[name]))
	}

	if test.CreatesDatabase {
		s.setKey(image.KeyTestDatabase, image.DatabaseRunner)
	}
}

// convertLive sets the keys of a process for a lab with live reload.
func (c *conversion) convertLive(s *service, isMain bool) {
	p := s.program
	dev := p.Development
	s.setNonEmpty(image.KeyDevDockerfile, p.developmentFile)

	if isMain && dev.Start != "" {
		line := strings.ReplaceAll(dev.Start, "--port $PORT", "--port "+strconv.Itoa(int(p.Port)))
		s.setKey(image.KeyDevCommand, formatWords(detect.Command(line)))
	}

	for _, name := range sortedKeys(dev.Env) {
		s.setKey(image.KeyDevEnv+name, escapeDollars(dev.Env[name]))
	}

	var folders []string
	for _, dir := range dev.Rebuild {
		folders = append(folders, escapeDollars(p.Part.Path(dir)))
	}

	s.setNonEmpty(image.KeyDevRebuild, formatList(folders))
}

// formatWords formats a command whose words contain no variables for a recipe.
func formatWords(words []string) string {
	var escaped []string
	for _, word := range words {
		escaped = append(escaped, escapeDollars(word))
	}

	return formatCommand(escaped)
}
