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

// trimDotSlash removes a leading ./ from a path, unless the rest could be mistaken for something else.
func undotted(name string) string {
	if rest, cut := strings.CutPrefix(name, "./"); cut && rest != "" && !strings.ContainsAny(rest[:1], "$~") {
		return rest
	}
	return name
}

// contextService returns the service whose image a build context refers to, or nil if the context is not a service.
func (c *conversion) contextService(context string) *service {
	if name, ok := strings.CutPrefix(context, types.ServicePrefix); ok {
		return c.named(name)
	}
	return nil
}

// serviceDockerfile returns the parsed Dockerfile of a service, or nil if it cannot be read. file is "" if the path of
// the Dockerfile is not known.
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

		// The Docker client tries this name too (docker/cli, cli/command/image/build/context.go).
		lower := filepath.Join(dir, "dockerfile")
		isDefault := file == filepath.Join(dir, "Dockerfile")
		if isDefault && !isFile(file) && isFile(lower) {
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

// resolveVariables replaces the variables in a written value with their current values.
func (r *reader) resolve(written string) string {
	value, _ := r.substitute(written, func(string) (string, bool) { return "", false }) // loading has validated it
	return value
}

// orderBuilds finds the builds that must precede each image: its contexts, the builds that produce the image or its
// bases, and the builds of its dependencies. Where that would close a cycle, the later constraint is dropped.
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
			if d.on.copies > 0 && !c.isProcess(s) { // processes share one image, which is built once
				s.buildAfter(d.on)
			}
		}
	}
}

func tagOf(reference string) string { return strings.TrimSuffix(reference, ":latest") }

// addBuildDependency records that s is built after other, if both are built and no cycle results.
func (s *service) buildAfter(other *service) {
	if other == nil || s.Build == nil || other.Build == nil {
		return
	}

	if !slices.Contains(s.builtAfter, other) && !other.needsBuild(s, map[*service]bool{}) {
		s.builtAfter = append(s.builtAfter, other)
	}
}

// dependsOnBuild reports whether s is other, or is built after other, directly or indirectly.
func (s *service) needsBuild(other *service, seen map[*service]bool) bool {
	if s == other || seen[s] {
		return s == other
	}
	seen[s] = true
	return slices.ContainsFunc(s.builtAfter, func(before *service) bool { return before.needsBuild(other, seen) })
}
