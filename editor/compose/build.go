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
	s.setNonEmpty(image.KeyImage, s.Image)

	if s.Build != nil {
		c.convertBuild(s)
	}

	var after []string
	for _, other := range s.builtAfter {
		after = append(after, other.component)
	}

	s.setNonEmpty(image.KeyBuildAfter, formatList(after))
	s.setNonEmpty(image.KeyPlatform, s.Platform)
}

// convertBuild sets the recipe keys of a service from its Compose section "build". It adds an inline Dockerfile to the
// generated files, and adds a note if the Dockerfile is missing.
func (c *conversion) convertBuild(s *service) {
	b := s.Build
	context, dir := c.recipePath(cmp.Or(b.Context, "."))
	s.setNonEmpty(image.KeyBuild, trimDotSlash(context))
	switch {
	case b.DockerfileInline != "":
		name := "graph/" + s.component + "/Dockerfile"
		c.addFile(name, strings.TrimRight(b.DockerfileInline, "\n")+"\n")
		s.setNonEmpty(image.KeyDockerfile,
			escapeDollars(relativePath(cmp.Or(dir, c.source.Root), filepath.Join(c.source.Model, name))))
	case b.Dockerfile != "Dockerfile":
		s.setNonEmpty(image.KeyDockerfile, b.Dockerfile)
	}

	s.setNonEmpty(image.KeyTarget, b.Target)
	s.setNonEmpty(image.KeyBuildNetwork, b.Network)
	c.setVariableKeys(s, image.KeyBuildArg, image.KeyBuildPass, b.Args)

	for _, name := range sortedKeys(b.AdditionalContexts) {
		value, _ := c.recipePath(b.AdditionalContexts[name])
		if other := c.contextService(value); other != nil {
			value = image.FromComponent + other.component
		}
		s.setNonEmpty(image.KeyBuildContext+name, value)
	}

	for _, use := range b.Secrets {
		from := c.contentSource(s, "secrets", use.Source, types.FileObjectConfig(c.project.Secrets[use.Source]))
		s.setNonEmpty(image.KeyBuildSecret+cmp.Or(use.Target, use.Source), from)
	}

	if s.program != nil {
		s.setNonEmpty(image.KeyLocalhost, strings.Join(s.program.localhost, ", "))
		for _, name := range sortedKeys(s.program.Files) {
			s.setKey(image.KeyFile+name, image.FromText+escapeDollars(s.program.Files[name]))
		}
	}

	isSchemaJob := s.program != nil && s.program.sqlFiles[s.Name] != ""
	if isSchemaJob && s.program.hasSharedSchema {
		c.convertGenerated(s, c.partFolders())
		return
	}

	if s.program != nil && s.program.isGenerated() {
		c.convertGenerated(s, s.program.Part.Excluded)
		return
	}

	if d, file := c.serviceDockerfile(s); d == nil && file != "" && !isSchemaJob {
		c.note(s.Name, ToDo, "build", "%s is missing, so the image cannot be built", c.lines.displayName(file))
		if len(s.Profiles) == 0 {
			c.app.MissingDockerfile = c.lines.displayName(file)
		}
	}
}

// trimDotSlash removes a leading ./ from a path, unless the rest could be mistaken for something else.
func trimDotSlash(name string) string {
	if rest, cut := strings.CutPrefix(name, "./"); cut && rest != "" && !strings.ContainsAny(rest[:1], "$~") {
		return rest
	}
	return name
}

// contextService returns the service whose image a build context refers to, or nil if the context is not a service.
func (c *conversion) contextService(context string) *service {
	if name, ok := strings.CutPrefix(context, types.ServicePrefix); ok {
		return c.findService(name)
	}
	return nil
}

// serviceDockerfile returns the parsed Dockerfile of a service, or nil if it cannot be read. file is "" if the path of
// the Dockerfile is not known.
func (c *conversion) serviceDockerfile(s *service) (d *dockerfile, file string) {
	if s.Build == nil || (s.program != nil && s.program.isGenerated()) {
		return nil, ""
	}

	text := s.Build.DockerfileInline
	if text == "" {
		_, dir := c.recipePath(cmp.Or(s.Build.Context, "."))
		file = cmp.Or(c.resolveVariables(s.Build.Dockerfile), "Dockerfile")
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

		c.source.willRead(file)

		var err error
		if text, err = readText(file); err != nil && !isFile(file) {
			return nil, file
		}
	}

	args := map[string]string{}
	for name, value := range s.Build.Args {
		if value != nil {
			args[name] = c.resolveVariables(*value)
		}
	}

	return parseDockerfile(text, args, c.resolveVariables(s.Build.Target)), file
}

// resolveVariables replaces the variables in a written value with their current values.
func (r *reader) resolveVariables(written string) string {
	value, _ := r.substitute(written, func(string) (string, bool) { return "", false }) // loading has validated it
	return value
}

// orderBuilds finds the builds that must precede each image: its contexts, the builds that produce the image or its
// bases, and the builds of its dependencies. Where that would close a cycle, the later constraint is dropped.
func (c *conversion) orderBuilds() {
	builders := map[string]*service{}
	for _, s := range slices.Backward(c.services) {
		if s.Build != nil {
			builders[trimLatestTag(cmp.Or(c.resolveVariables(s.Image), c.project.Name+"-"+s.Name))] = s
		}
	}

	for _, s := range c.services {
		bases := []string{c.resolveVariables(s.Image)}
		if s.Build != nil {
			for _, name := range sortedKeys(s.Build.AdditionalContexts) {
				s.addBuildDependency(c.contextService(s.Build.AdditionalContexts[name]))
			}
			bases = nil
		}

		if d, _ := c.serviceDockerfile(s); d != nil {
			bases = d.images
		}

		for _, base := range bases {
			if builder := builders[trimLatestTag(base)]; builder != nil && builder != s {
				builder.Image = cmp.Or(builder.Image, c.project.Name+"-"+builder.Name) // the tag that Compose sets
				s.addBuildDependency(builder)
			}
		}
	}

	for _, s := range c.services {
		for _, d := range s.imports {
			if d.service.replicas > 0 && s.program == nil { // processes share one image, which is built once
				s.addBuildDependency(d.service)
			}
		}
	}
}

func trimLatestTag(reference string) string { return strings.TrimSuffix(reference, ":latest") }

// addBuildDependency records that s is built after other, if both are built and no cycle results.
func (s *service) addBuildDependency(other *service) {
	if other == nil || s.Build == nil || other.Build == nil {
		return
	}

	if !slices.Contains(s.builtAfter, other) && !other.dependsOnBuild(s, map[*service]bool{}) {
		s.builtAfter = append(s.builtAfter, other)
	}
}

// dependsOnBuild reports whether s is other, or is built after other, directly or indirectly.
func (s *service) dependsOnBuild(other *service, seen map[*service]bool) bool {
	if s == other || seen[s] {
		return s == other
	}
	seen[s] = true
	return slices.ContainsFunc(s.builtAfter, func(before *service) bool { return before.dependsOnBuild(other, seen) })
}
