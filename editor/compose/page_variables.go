package compose

import (
	"cmp"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"

	"github.com/roboconf/workbench/editor/detect"
	"github.com/roboconf/workbench/editor/detect/routes"
	"github.com/roboconf/workbench/model/image"
)

// developmentCommand matches a command that starts a development server, which reads public variables when it starts.
var developmentCommand = regexp.MustCompile(`\b((npm|pnpm|yarn|bun)\W+(run\W+)?(dev|serve)|next\W+dev|react-scripts\W+start)\b`)

// pageEnvFiles are the files in the folder of a front end from which bundlers read variables.
var pageEnvFiles = []string{".env", ".env.local", ".env.development", ".env.production"}

// completePageVariables looks for the addresses that a sample or the README tells developers to write into the .env of
// a front end. If there is no such file, a development server gets them as defaults, and a build gets a finding.
func (c *conversion) completePageVariables(p *routes.Part) {
	s := c.findService(p.Service)
	if len(s.EnvFiles) > 0 || c.setsOwnVariables(p) {
		return
	}

	for _, setting := range c.documentedAddresses(p) {
		if _, isSet := p.Variables[setting.Name]; isSet || !routes.Reads(p, setting.Name) {
			continue
		}

		if !developmentCommand.MatchString(c.startCommand(s)) {
			c.noteAt(Position(setting.At), p.Service, Changed, "", "nothing sets %s; if the pages do not reach their "+
				"server, write this line into %s", setting.Name, filepath.ToSlash(filepath.Join(p.Dir, ".env")))
			continue
		}

		if s.Environment == nil {
			s.Environment = types.MappingWithEquals{}
		}

		s.Environment[setting.Name] = new(escapeDollars(setting.Value))
		p.Variables[setting.Name] = setting.Value
		c.noteAt(Position(setting.At), p.Service, Changed, "", "%s comes from here, because %s does not exist",
			setting.Name, filepath.ToSlash(filepath.Join(p.Dir, ".env")))
	}
}

// setsOwnVariables reports whether a front end has one of pageEnvFiles, which git may ignore, or sets a public variable
// in its Dockerfile.
func (c *conversion) setsOwnVariables(p *routes.Part) bool {
	if d, _ := c.serviceDockerfile(c.findService(p.Service)); d != nil && d.declaresPublic {
		return true
	}

	return slices.ContainsFunc(pageEnvFiles, func(name string) bool {
		file := filepath.Join(c.source.Root, p.Dir, name)
		c.source.willRead(file)
		return isFile(file)
	})
}

// documentedAddresses returns the public variables with an address on localhost from the sample of a front end, or else
// from that of the project. Their places are relative to the project.
func (c *conversion) documentedAddresses(p *routes.Part) []detect.Setting {
	settings := p.Project.Sample(&detect.Description{})
	for n := range settings {
		settings[n].At = p.Locate(settings[n].At)
	}

	if len(settings) == 0 {
		settings = c.source.Built(".").Project.Sample(&detect.Description{})
	}

	return slices.DeleteFunc(settings, func(s detect.Setting) bool {
		isLocal := strings.Contains(s.Value, "//localhost:") || strings.Contains(s.Value, "//127.0.0.1:")
		return !image.IsPublic(s.Name) || !isLocal
	})
}

// startCommand returns the command of a service, or else that of its Dockerfile.
func (c *conversion) startCommand(s *service) string {
	command := strings.Join(s.Command, " ")
	if d, _ := c.serviceDockerfile(s); d != nil {
		return cmp.Or(command, d.command.text)
	}

	return command
}
