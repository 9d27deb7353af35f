package build

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/moby/patternmatcher"

	"github.com/roboconf/workbench/docker/dockerfile"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/model/scalar"
	"github.com/roboconf/workbench/runtime/build/route"
	"github.com/roboconf/workbench/runtime/managerd/template"
	"github.com/roboconf/workbench/runtime/plugin/program"
)

// Observer is told how the files of this host reach the components.
type Observer interface {
	// Building is called before a builder reads any file.
	Building([]*route.Route)
	// Built is called when all images exist, and with nil after a failure.
	Built([]*route.Route)
}

// Routes returns what Observer.Building would get. It builds nothing, and leaves mistakes to a build.
func Routes(q Request) []*route.Route {
	if p, _ := loadProject(q); p != nil {
		return p.routes()
	}
	return []*route.Route{{Files: []string{filepath.Join(realPath(q.Project), dotenvFile)}}}
}

// routes returns the Route of each image component, sorted by component.
func (p *project) routes() (list []*route.Route) {
	shared := p.writableFolders()
	for _, c := range p.sortedComponents() {
		r := &route.Route{Component: c.name, Image: c.imageConfig.ID, Shared: shared}
		r.Files = append(slices.Clone(c.inputFiles), filepath.Join(p.Project, dotenvFile))

		// The component uses the image of another component.
		if c.build == nil && len(c.dependencies) > 0 {
			c.dependencies[0].addBuildToRoute(r)
		}

		c.addBuildToRoute(r)
		c.addProgramToRoute(r)
		c.addDevelopmentToRoute(r)
		list = append(list, r)
	}

	return list
}

// heldPorts returns the published ports that the agent relays, so that it can hold connections during a restart. The
// relay hides the addresses of clients, so it is only used where a save may restart this program, or a program behind
// it.
func (c *component) heldPorts() program.HeldPorts {
	if c.Environment != "" || len(c.publishedPorts) == 0 {
		return nil
	}

	var held program.HeldPorts
	for _, r := range c.routes() {
		if r.Component == c.name && r.KeepsRunning() {
			return nil
		} else if len(r.Sources) > 0 && (r.Context != "" || !c.components[r.Component].isJob()) {
			held = program.HeldPortsFor(c.publishedPorts)
		}
	}

	return held
}

// addBuildToRoute adds the context, the Dockerfile and the flow of the component's build to r.
func (c *component) addBuildToRoute(r *route.Route) {
	b := c.build
	if b == nil || !filepath.IsAbs(b.Context) {
		return
	}

	query := c.gitQuery(*b)
	source := route.Source{Dir: b.Context, Git: c.options.useGitFiles, Also: query.Also, Without: query.Without}
	if !source.Git {
		source.Dockerfile = b.Dockerfile
		r.Files = append(r.Files, b.Dockerfile+dockerfile.IgnoreSuffix,
			filepath.Join(b.Context, dockerfile.IgnoreSuffix))
	}

	r.Context = b.Context
	r.Sources = append(r.Sources, source)
	for _, name := range c.keySuffixes(image.KeyBuildContext) {
		if dir := realPath(b.Contexts[name]); filepath.IsAbs(dir) {
			r.Rules = append(r.Rules, route.Rule{Watch: image.Watch{Action: image.WatchRebuild, Path: dir}})
			r.Sources = append(r.Sources, route.Source{Dir: dir})
		}
	}

	text, err := os.ReadFile(b.Dockerfile)
	if err != nil {
		return
	}

	// A Dockerfile inside a separate model folder is already watched with the model.
	if c.Source == c.Project || !isWithin(c.Source, b.Dockerfile) {
		r.Files = append(r.Files, b.Dockerfile)
	}

	if c.baseHasTriggers ||
		slices.ContainsFunc(c.sortedComponents(), func(other *component) bool { return other.mayBuildOn(c) }) {
		// Steps outside of this Dockerfile may do anything with the files, so the route gets no flow.
		return
	}

	r.Flow = dockerfile.NewFlow(string(text), dockerfile.Settings{
		Target:        b.Target,
		Args:          b.Args,
		Dir:           c.imageWorkDir(),
		InstallBuilds: installMayReadSource(b.Context),
		Exists: func(name string) bool {
			info, err := os.Lstat(filepath.Join(b.Context, name))
			return err == nil && !info.IsDir()
		},
	})
}

// mayBuildOn reports whether the component's build may read the image of base. A dependency alone does not imply that,
// because build.after usually just comes from depends_on in Compose.
func (c *component) mayBuildOn(base *component) bool {
	if c.build == nil || !slices.Contains(c.dependencies, base) {
		return false
	}

	text, err := os.ReadFile(c.build.Dockerfile)
	if err != nil || len(c.build.Contexts) > 0 {
		return true
	}

	name, _, _ := strings.Cut(path.Base(base.image), ":")
	bases := dockerfile.Bases(string(text), c.build.Args)
	return base.image != "" && slices.ContainsFunc(bases, func(b dockerfile.Base) bool {
		return strings.Contains(b.Image, name) || strings.Contains(b.Image, "$")
	})
}

// noteDeletions adds a warning for each start script that seems to delete data.
func (p *project) noteDeletions() {
	for _, r := range p.routes() {
		if !r.Setup.Deletes {
			continue
		}

		p.notes = append(p.notes, template.WarningMark+fmt.Sprintf(
			"each start of %s runs %s, which seems to delete data", r.Component, r.Setup.Name))

		if p.components[r.Component].isJobWithMountedInputs() {
			p.notes = append(p.notes, template.WarningMark+fmt.Sprintf(
				"%s therefore does not run again when its mounted files change; run it with roboconf do restart",
				r.Component))
		}
	}
}

// imageWorkDir returns the working directory of the image, or "" if the image is not built yet.
func (c *component) imageWorkDir() string {
	if c.imageConfig.ID == "" {
		return ""
	}
	return path.Join("/", c.imageConfig.Dir)
}

// addProgramToRoute adds the watch rules to r, and the mounts that may contain the program's code, which excludes the
// mounts of a database. It also sets r.Reloads and r.Setup.
func (c *component) addProgramToRoute(r *route.Route) {
	dir := cmp.Or(c.program.Dir, c.imageConfig.Dir, "/")
	code := r.Context

	watch := func(source route.Source) {
		if info, err := os.Stat(source.Dir); err != nil || !info.IsDir() {
			source = route.Source{Dir: source.Dir}
		}

		if name, ok := route.Inside(source.Dir, c.Source); ok && name != "." {
			source.Without = []string{name}
		}

		r.Sources = append(r.Sources, source)
	}

	for _, v := range c.bindMounts {
		copied, unseen := c.replacedMounts[v.Target]
		m := route.Mount{Dir: realPath(v.Source), Target: v.Target, Copied: copied}
		_, hasDir := route.Inside(m.Target, dir)
		m.Use = c.mountUse(v, hasDir)

		named := strings.Contains(strings.Join(slices.Concat(c.entrypoint, c.command), " "), m.Target)
		if info, err := os.Stat(m.Dir); err != nil || !info.IsDir() || !isWithin(c.workTree, m.Dir) ||
			(!copied && (unseen || (r.Context == "" && !hasDir && !named && !c.isJob()))) {
			if copied || (err == nil && info.Mode().IsRegular() && c.isInputFile(v)) {
				r.Files = append(r.Files, m.Dir)
			}
			continue
		}

		r.MountsCode = r.MountsCode || hasDir
		r.Mounts = append(r.Mounts, m)

		if m.Target == dir {
			code = m.Dir
		}

		watch(route.Source{Dir: m.Dir, Git: true})
	}

	for _, rule := range c.watchRules {
		if rule.Target != "" && !path.IsAbs(rule.Target) {
			rule.Target = path.Join(dir, rule.Target)
		}

		r.Rules = append(r.Rules, rule)

		if rule.Action != image.WatchNothing && !c.isWatchedWithContext(r, rule.Path) {
			watch(route.Source{Dir: rule.Path})
		}
	}

	env := append([]string{"FLASK_DEBUG=" + c.env["FLASK_DEBUG"]}, c.imageConfig.Env...)
	scripts := readNpmScripts(cmp.Or(code, c.Project))
	r.Reloads = route.ReloadsOf(c.mergedArgs(), env, scripts)

	if !c.repeatsSetup {
		r.Setup = route.SetupOf(c.mergedArgs(), scripts, func(word string) string {
			return c.readFileNamedBy(r, dir, word)
		})
	}
}

// readFileNamedBy returns the content of the host file that a word of the container's command refers to, or "" if there
// is none. dir is the working directory of the program.
func (c *component) readFileNamedBy(r *route.Route, dir, word string) string {
	for _, folder := range []string{dir, "/", "/usr/local/bin", "/usr/bin"} {
		var files []string
		place := path.Join(folder, word)
		for _, v := range c.bindMounts {
			if name, ok := route.Inside(v.Target, place); ok && isWithin(c.workTree, realPath(v.Source)) {
				files = append(files, filepath.Join(v.Source, name))
			}
		}

		if r.Flow != nil {
			files = append(files, filepath.Join(r.Context, r.Flow.Origin(place)))
		}

		for _, file := range files {
			if text, err := readFile(file); err == nil {
				return string(text)
			}
		}
	}

	return ""
}

// isWatchedWithContext reports whether a path is certain to be watched as part of the route's build context.
func (c *component) isWatchedWithContext(r *route.Route, file string) bool {
	name, inside := route.Inside(r.Context, file)
	if !inside || name == "." || c.options.useGitFiles || c.build == nil {
		return inside && name == "."
	}

	files, err := dockerfile.Open(r.Context, c.build.Dockerfile)
	return err == nil && !files.Ignores(name)
}

// readNpmScripts returns the scripts of the package.json in a folder.
func readNpmScripts(dir string) map[string]string {
	var manifest struct{ Scripts map[string]string }
	text, _ := readFile(filepath.Join(dir, "package.json"))
	_ = json.Unmarshal(text, &manifest) // A build reports an invalid file.
	return manifest.Scripts
}

var (
	harmlessHookPattern = regexp.MustCompile(`^((npx )?(husky( install)?|patch-package|prisma generate))?$`)
	localPackagePattern = regexp.MustCompile(`(?m)^\s*\.|file:`)
)

// installMayReadSource reports whether installing a project's dependencies may read its source, either in a hook ("Life
// Cycle Scripts" in npm's manual) or because the project installs itself as a package.
func installMayReadSource(dir string) bool {
	scripts := readNpmScripts(dir)
	builds := func(hook string) bool { return !harmlessHookPattern.MatchString(scripts[hook]) }
	requirements, _ := readFile(filepath.Join(dir, "requirements.txt"))
	return slices.ContainsFunc([]string{"install", "postinstall", "prepare", "prepublish"}, builds) ||
		localPackagePattern.Match(requirements)
}

// readWatchRules reads the watch.NAME keys of the recipe.
func (c *component) readWatchRules() {
	c.repeatsSetup = parseValue(c, image.KeyWatchSetup, scalar.Bool)

	patterns := func(key string) *patternmatcher.PatternMatcher {
		if !c.hasKey(key) {
			return nil
		}

		m, err := patternmatcher.New(c.listValue(key))
		if err != nil {
			c.addProblem(key, "%w", err)
		}

		return m
	}

	for _, name := range c.keySuffixes(image.KeyWatch) {
		text := c.value(image.KeyWatch + name)
		w, err := image.ParseWatch(text)
		if err != nil {
			c.addProblem(image.KeyWatch+name, "%q %w", text, err)
			continue
		}

		w.Path = realPath(c.resolveReadPath(w.Path, &c.externalReads))

		rule := route.Rule{
			Watch:   w,
			Include: patterns(image.KeyWatchInclude + name),
			Ignore:  patterns(image.KeyWatchIgnore + name),
			Exec:    c.readCommand(image.KeyWatchExec + name),
		}

		if w.Action == image.WatchSyncExec && len(rule.Exec) == 0 {
			c.addProblem(image.KeyWatch+name, "%s needs its command in %s", w.Action, image.KeyWatchExec+name)
		}

		c.watchRules = append(c.watchRules, rule)
	}
}

// labCompilerEnvironment is the environment name that Stage uses, so that its images have their own tags. No real
// environment can have this name.
const labCompilerEnvironment = "compiler of the lab"

// BuildStage builds an earlier stage of a component's Dockerfile, and returns the ID of its image. Only the most recent
// such image is kept.
func BuildStage(ctx context.Context, e Engine, q Request, component, stage string) (string, error) {
	p, err := loadProject(q)
	if err != nil {
		return "", err
	}

	c := p.components[component]
	if c == nil || c.build == nil || len(c.externalBuildReads) > 0 ||
		slices.ContainsFunc(c.dependencies, c.mayBuildOn) {
		return "", i18n.Errorf("%s cannot be built on its own", component)
	}

	p.Environment = labCompilerEnvironment
	j := &job{Build: *c.build, buildOptions: c.options, project: p, engine: e, label: component, progress: q.Progress}
	j.Target = stage
	j.tags = func(id string) []string { return []string{tagWithID(c.privateTagPrefix(), id)} }

	id, err := j.run(ctx)
	if err == nil {
		_ = e.KeepTags(ctx, 1, c.privateTagPrefix()) // The next build tries again.
	}

	return id, err
}
