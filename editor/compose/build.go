package compose

import (
	"cmp"
	"path/filepath"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"

	"github.com/roboconf/workbench/model/image"
)

// convertImage sets the keys that name or build the image (compose-spec, build.md).
func (c *conversion) convertImage(s *service) {
	s.set(image.KeyImage, s.Image)

	if s.Build != nil {
		c.convertBuild(s)
	}

	var after []string
	for _, other := range s.builtAfter {
		after = append(after, other.component)
	}

	s.set(image.KeyBuildAfter, list(after))
	s.set(image.KeyPlatform, s.Platform)

	if strings.Contains(s.Image, "linuxserver/") {
		c.note(s.Name, Left, "image", needsProcess1)
	}
}

const needsProcess1 = "it starts with s6-overlay, which ends unless it is process 1, and that is the agent here; " +
	"set entrypoint to the program itself"

func (c *conversion) convertBuild(s *service) {
	b := s.Build
	context, dir := c.pathOf(cmp.Or(b.Context, "."))
	s.set(image.KeyBuild, undotted(context))
	switch {
	case b.DockerfileInline != "":
		name := "graph/" + s.component + "/Dockerfile"
		c.file(name, strings.TrimRight(b.DockerfileInline, "\n")+"\n")
		s.set(image.KeyDockerfile, literal(relative(cmp.Or(dir, c.source.Root), filepath.Join(c.source.Model, name))))
	case b.Dockerfile != "Dockerfile":
		s.set(image.KeyDockerfile, b.Dockerfile)
	}

	s.set(image.KeyTarget, b.Target)
	s.set(image.KeyBuildNetwork, b.Network)
	c.assign(s, image.KeyBuildArg, image.KeyBuildPass, b.Args)

	for _, name := range sortedKeys(b.AdditionalContexts) {
		value, _ := c.pathOf(b.AdditionalContexts[name])
		if other := c.contextService(value); other != nil {
			value = image.FromComponent + other.component
		}
		s.set(image.KeyBuildContext+name, value)
	}

	for _, use := range b.Secrets {
		from := c.content(s, "secrets", use.Source, types.FileObjectConfig(c.project.Secrets[use.Source]))
		s.set(image.KeyBuildSecret+cmp.Or(use.Target, use.Source), from)
	}

	if c.isProcess(s) {
		s.set(image.KeyLocalhost, strings.Join(c.program.localhost, ", "))
	}

	if c.isProcess(s) && c.program.isGenerated() {
		c.convertGenerated(s)
	} else if d, file := c.dockerfileOf(s); d != nil && d.startsS6() && s.Entrypoint == nil {
		c.note(s.Name, Left, "build", needsProcess1)
	} else if d == nil && file != "" {
		c.note(s.Name, ToDo, "build", "%s is missing, so the image cannot be built", c.lines.shown(file))
	}
}

// undotted removes ./ from a path that cannot be taken for anything else.
func undotted(name string) string {
	if rest, cut := strings.CutPrefix(name, "./"); cut && rest != "" && !strings.ContainsAny(rest[:1], "$~") {
		return rest
	}
	return name
}

// contextService returns the service whose image is a context of a build; nil if the context is none.
func (c *conversion) contextService(context string) *service {
	if name, ok := strings.CutPrefix(context, types.ServicePrefix); ok {
		return c.named(name)
	}
	return nil
}

// dockerfileOf returns the Dockerfile of a service, or nil if it cannot be read. file is "" if its path is not known.
func (c *conversion) dockerfileOf(s *service) (d *dockerfile, file string) {
	if s.Build == nil || (c.isProcess(s) && c.program.isGenerated()) {
		return nil, ""
	}

	text := s.Build.DockerfileInline
	if text == "" {
		_, dir := c.pathOf(cmp.Or(s.Build.Context, "."))
		file = cmp.Or(c.resolve(s.Build.Dockerfile), "Dockerfile")
		if dir == "" {
			return nil, ""
		}

		if !filepath.IsAbs(file) {
			file = filepath.Join(dir, file)
		}

		// The client of Docker tries this name too (docker/cli, cli/command/image/build/context.go).
		if lower := filepath.Join(dir, "dockerfile"); file == filepath.Join(dir, "Dockerfile") &&
			!isFile(file) && isFile(lower) {
			file = lower
		}

		var err error
		if text, err = readText(file); err != nil && !isFile(file) {
			return nil, file
		}
	}

	args := map[string]string{}
	for name, value := range s.Build.Args {
		if value != nil {
			args[name] = c.resolve(*value)
		}
	}

	return parseDockerfile(text, args, c.resolve(s.Build.Target)), file
}

// resolve returns a written value with the values that its variables have now.
func (r *reader) resolve(written string) string {
	value, _ := r.substitute(written, func(string) (string, bool) { return "", false }) // loading has validated it
	return value
}

// orderBuilds finds the builds that each image needs: its contexts, those that make it or its bases, and those of its
// dependencies. The later ones give way where they would close a cycle.
func (c *conversion) orderBuilds() {
	makers := map[string]*service{}
	for _, s := range slices.Backward(c.services) {
		if s.Build != nil {
			makers[tagOf(cmp.Or(c.resolve(s.Image), c.project.Name+"-"+s.Name))] = s
		}
	}

	for _, s := range c.services {
		bases := []string{c.resolve(s.Image)}
		if s.Build != nil {
			for _, name := range sortedKeys(s.Build.AdditionalContexts) {
				s.buildAfter(c.contextService(s.Build.AdditionalContexts[name]))
			}
			bases = nil
		}

		if d, _ := c.dockerfileOf(s); d != nil {
			bases = d.images
		}

		for _, base := range bases {
			if maker := makers[tagOf(base)]; maker != nil && maker != s {
				maker.Image = cmp.Or(maker.Image, c.project.Name+"-"+maker.Name) // the tag that Compose sets
				s.buildAfter(maker)
			}
		}
	}

	for _, s := range c.services {
		for _, d := range s.imports {
			if d.on.copies > 0 && !c.isProcess(s) { // processes have one image, which is built once
				s.buildAfter(d.on)
			}
		}
	}
}

func tagOf(reference string) string { return strings.TrimSuffix(reference, ":latest") }

func (s *service) buildAfter(other *service) {
	if other != nil && s.Build != nil && other.Build != nil && !slices.Contains(s.builtAfter, other) &&
		!other.needsBuild(s, map[*service]bool{}) {
		s.builtAfter = append(s.builtAfter, other)
	}
}

// needsBuild reports whether a service is another one, or is built after it.
func (s *service) needsBuild(other *service, seen map[*service]bool) bool {
	if s == other || seen[s] {
		return s == other
	}
	seen[s] = true
	return slices.ContainsFunc(s.builtAfter, func(before *service) bool { return before.needsBuild(other, seen) })
}
