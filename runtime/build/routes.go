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

// Observer learns how files reach the components.
type Observer interface {
	// Building is called before a builder reads any file.
	Building([]*route.Route)
	// Built is called when all images exist, and with nil after a failure.
	Built([]*route.Route)
}

// Routes returns what Observer.Building would get. It builds nothing, and leaves mistakes to a build.
func Routes(q Request) []*route.Route {
	if p, _ := load(q); p != nil {
		return p.routes()
	}
	return []*route.Route{{Files: []string{filepath.Join(realPath(q.Project), dotenvFile)}}}
}

func (p *project) routes() (list []*route.Route) {
	var shared []string
	for _, c := range p.sorted() {
		for _, v := range c.binds {
			if _, unseen := c.copied[v.Target]; !v.ReadOnly && !unseen {
				shared = append(shared, realPath(v.Source))
			}
		}
	}

	for _, c := range p.sorted() {
		r := &route.Route{Component: c.name, Image: c.config.ID, Shared: shared}
		r.Files = append(slices.Clone(c.inputs), filepath.Join(p.Project, dotenvFile))

		if c.build == nil && len(c.needs) > 0 { // it has the image of another component
			c.needs[0].routeBuild(r)
		}

		c.routeBuild(r)
		c.routeProgram(r)
		list = append(list, r)
	}

	return list
}

// heldPorts returns the published ports that the agent relays. The relay hides the addresses of clients, so it is only
// used where a save may restart the program, or one behind it.
func (c *component) heldPorts() program.HeldPorts {
	if c.Environment != "" || len(c.ports) == 0 {
		return nil
	}

	var held program.HeldPorts
	for _, r := range c.routes() {
		if r.Component == c.name && r.KeepsRunning() {
			return nil
		} else if len(r.Sources) > 0 && (r.Context != "" || !c.components[r.Component].isJob()) {
			held = program.HeldPortsFor(c.ports)
		}
	}

	return held
}

// routeBuild adds the files of the build.
func (c *component) routeBuild(r *route.Route) {
	b := c.build
	if b == nil || !filepath.IsAbs(b.Context) {
		return
	}

	query := c.gitQuery(*b)
	source := route.Source{Dir: b.Context, Git: c.options.git, Also: query.Also, Without: query.Without}
	if !source.Git {
		source.Dockerfile = b.Dockerfile
		r.Files = append(r.Files, b.Dockerfile+dockerfile.IgnoreSuffix,
			filepath.Join(b.Context, dockerfile.IgnoreSuffix))
	}

	r.Context = b.Context
	r.Sources = append(r.Sources, source)
	for _, name := range c.names(image.KeyBuildContext) {
		if dir := realPath(b.Contexts[name]); filepath.IsAbs(dir) {
			r.Rules = append(r.Rules, route.Rule{Watch: image.Watch{Action: image.WatchRebuild, Path: dir}})
			r.Sources = append(r.Sources, route.Source{Dir: dir})
		}
	}

	text, err := os.ReadFile(b.Dockerfile)
	if err != nil {
		return
	}

	if c.Source == c.Project || !isBelow(c.Source, b.Dockerfile) { // otherwise it is watched with the model
		r.Files = append(r.Files, b.Dockerfile)
	}

	if c.baseHasTriggers || slices.ContainsFunc(c.sorted(), func(other *component) bool { return other.buildsOn(c) }) {
		return // steps that are not in this Dockerfile may do anything with the files
	}

	r.Flow = dockerfile.NewFlow(string(text), dockerfile.Settings{
		Target:        b.Target,
		Args:          b.Args,
		Dir:           c.imageDir(),
		InstallBuilds: installBuilds(b.Context),
		Exists: func(name string) bool {
			info, err := os.Lstat(filepath.Join(b.Context, name))
			return err == nil && !info.IsDir()
		},
	})
}

// buildsOn reports whether the build may read the image of another component. Most often build.after only comes from
// depends_on of Compose.
func (c *component) buildsOn(base *component) bool {
	if c.build == nil || !slices.Contains(c.needs, base) {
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

// noteDeletions warns of start scripts that seem to delete data.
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

// imageDir returns the folder of the image; "" before its build.
func (c *component) imageDir() string {
	if c.config.ID == "" {
		return ""
	}
	return path.Join("/", c.config.Dir)
}

// routeProgram adds the rules, and the mounts that may have the program's code: not those of a database.
func (c *component) routeProgram(r *route.Route) {
	dir := cmp.Or(c.program.Dir, c.config.Dir, "/")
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

	for _, v := range c.binds {
		copied, unseen := c.copied[v.Target]
		m := route.Mount{Dir: realPath(v.Source), Target: v.Target, Copied: copied}
		_, hasDir := route.Inside(m.Target, dir)
		m.Use = c.useOf(v, hasDir)

		named := strings.Contains(strings.Join(slices.Concat(c.entrypoint, c.command), " "), m.Target)
		if info, err := os.Stat(m.Dir); err != nil || !info.IsDir() || !isBelow(c.tree, m.Dir) ||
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

	for _, rule := range c.rules {
		if rule.Target != "" && !path.IsAbs(rule.Target) {
			rule.Target = path.Join(dir, rule.Target)
		}

		r.Rules = append(r.Rules, rule)

		if rule.Action != image.WatchNothing && !c.contextHas(r, rule.Path) {
			watch(route.Source{Dir: rule.Path})
		}
	}

	env := append([]string{"FLASK_DEBUG=" + c.env["FLASK_DEBUG"]}, c.config.Env...)
	scripts := scriptsIn(cmp.Or(code, c.Project))
	r.Reloads = route.ReloadsOf(c.args(), env, scripts)

	if !c.repeatsSetup {
		r.Setup = route.SetupOf(c.args(), scripts, func(word string) string { return c.projectFile(r, dir, word) })
	}
}

// projectFile returns the text of the file of this host that a word of a command names; "" for none.
func (c *component) projectFile(r *route.Route, dir, word string) string {
	for _, folder := range []string{dir, "/", "/usr/local/bin", "/usr/bin"} {
		var files []string
		place := path.Join(folder, word)
		for _, v := range c.binds {
			if name, ok := route.Inside(v.Target, place); ok && isBelow(c.tree, realPath(v.Source)) {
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

// contextHas reports whether a path is surely watched with the context of a route.
func (c *component) contextHas(r *route.Route, file string) bool {
	name, inside := route.Inside(r.Context, file)
	if !inside || name == "." || c.options.git || c.build == nil {
		return inside && name == "."
	}

	files, err := dockerfile.Open(r.Context, c.build.Dockerfile)
	return err == nil && !files.Ignores(name)
}

// scriptsIn returns those of the package.json in a folder.
func scriptsIn(dir string) map[string]string {
	var manifest struct{ Scripts map[string]string }
	text, _ := readFile(filepath.Join(dir, "package.json"))
	_ = json.Unmarshal(text, &manifest) // a build reports that
	return manifest.Scripts
}

var (
	harmlessHook = regexp.MustCompile(`^((npx )?(husky( install)?|patch-package|prisma generate))?$`)
	localPackage = regexp.MustCompile(`(?m)^\s*\.|file:`)
)

// installBuilds reports whether the installation of a project's dependencies may read its source: by a hook ("Life
// Cycle Scripts" in npm's manual), or as a package.
func installBuilds(dir string) bool {
	scripts := scriptsIn(dir)
	builds := func(hook string) bool { return !harmlessHook.MatchString(scripts[hook]) }
	requirements, _ := readFile(filepath.Join(dir, "requirements.txt"))
	return slices.ContainsFunc([]string{"install", "postinstall", "prepare", "prepublish"}, builds) ||
		localPackage.Match(requirements)
}

// readRules reads the keys watch.NAME.
func (c *component) readRules() {
	c.repeatsSetup = parsed(c, image.KeyWatchSetup, scalar.Bool)

	patterns := func(key string) *patternmatcher.PatternMatcher {
		if !c.has(key) {
			return nil
		}

		m, err := patternmatcher.New(c.list(key))
		if err != nil {
			c.fail(key, "%w", err)
		}

		return m
	}

	for _, name := range c.names(image.KeyWatch) {
		text := c.value(image.KeyWatch + name)
		w, err := image.ParseWatch(text)
		if err != nil {
			c.fail(image.KeyWatch+name, "%q %w", text, err)
			continue
		}

		w.Path = realPath(c.path(w.Path, &c.reads))

		rule := route.Rule{
			Watch:   w,
			Include: patterns(image.KeyWatchInclude + name),
			Ignore:  patterns(image.KeyWatchIgnore + name),
			Exec:    c.words(image.KeyWatchExec + name),
		}

		if w.Action == image.WatchSyncExec && len(rule.Exec) == 0 {
			c.fail(image.KeyWatch+name, "%s needs its command in %s", w.Action, image.KeyWatchExec+name)
		}

		c.rules = append(c.rules, rule)
	}
}

// labCompiler stands for the environment of a Stage, so that it has its own tags. No environment has such a name.
const labCompiler = "compiler of the lab"

// Stage builds an earlier stage of the Dockerfile of a component, and returns the id of its image. Only the last one
// stays.
func Stage(ctx context.Context, e Engine, q Request, component, stage string) (string, error) {
	p, err := load(q)
	if err != nil {
		return "", err
	}

	c := p.components[component]
	if c == nil || c.build == nil || len(c.buildReads) > 0 || slices.ContainsFunc(c.needs, c.buildsOn) {
		return "", i18n.Errorf("%s cannot be built by itself", component)
	}

	p.Environment = labCompiler
	j := &job{Build: *c.build, options: c.options, project: p, engine: e, label: component, progress: q.Progress}
	j.Target = stage
	j.tags = func(id string) []string { return []string{withID(c.ownPrefix(), id)} }

	id, err := j.run(ctx)
	if err == nil {
		_ = e.KeepTags(ctx, c.ownPrefix(), 1) // the next build tries again
	}

	return id, err
}
