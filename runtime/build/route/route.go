// Package route decides what a saved file means for a component that runs in a lab.
package route

import (
	"path"
	"path/filepath"
	"regexp"
	"slices"

	"github.com/moby/patternmatcher"

	"github.com/roboconf/workbench/docker/dockerfile"
	"github.com/roboconf/workbench/model/image"
)

// Route has the ways in which the files of this host reach a component. Its paths are absolute.
type Route struct {
	Component string
	// Files need a new plan when they change, such as the Dockerfile or .env.
	Files []string
	// Sources are the folders with all other files.
	Sources []Source
	Context string           // of its build; "" for none
	Flow    *dockerfile.Flow // nil if each file of Context needs a build
	Mounts  []Mount
	Rules   []Rule
	// MountsCode means that the working folder is in one of Mounts.
	MountsCode bool
	// Shared are the folders in which any component of the application can write.
	Shared []string
	// Recipe is set if machines have the files of Context in a recipe, not in an image. Places are relative then.
	Recipe *Recipe
	// Image, Reloads and Setup are known after a build.
	Image   string
	Reloads Reloads
	Setup   Setup
}

// Recipe describes a source that is part of a recipe.
type Recipe struct {
	Lacks func(name string) bool // reports whether a file is left out
}

// Source is a folder with the files that count in it.
type Source struct {
	Dir string
	// Git means that these are the files that git sees, with Also as in gitfiles.Query.
	Git  bool
	Also string
	// Dockerfile is the one whose ignore file applies otherwise; "" for none.
	Dockerfile string
	Without    []string // relative, with slashes
}

// Mount is a folder of this host in a container.
type Mount struct {
	Dir, Target string
	Copied      bool // the engine does not see it, so the image has a copy
	Use         Use
}

// Use says what a mounted folder is for.
type Use uint8

const (
	// Code is a folder that a service may read too. Only migrations in it make a job run again.
	Code Use = iota
	// JobInput is a folder that only jobs mount, read-only. Each file in it makes them run again.
	JobInput
	// JobFolder is a folder that only jobs mount, and can write to.
	JobFolder
)

// Rule is a key watch.NAME with those that go with it.
type Rule struct {
	image.Watch
	Include, Ignore *patternmatcher.PatternMatcher // nil for none
	Exec            []string
}

// Effect is what a save needs. The zero value is nothing.
type Effect struct {
	Rebuild  bool // then the rest is empty
	Places   []dockerfile.ImageFile
	Mounted  bool                   // the container has the file already
	Compiled []dockerfile.ImageFile // see dockerfile.Fate
	Restart  bool                   // of a program that is no job
	Left     bool                   // to the program, which reloads by itself
	Withheld bool                   // it needs a restart, which would run the Setup again
	Migrate  bool                   // a job runs again
	Exec     []string               // runs in the container after the copy
	// MayBeOutput limits Migrate to a file that is newer than the last run, because the job may have written it.
	MayBeOutput bool
}

// None reports whether nothing is needed.
func (e Effect) None() bool {
	return !e.Rebuild && !e.Restart && !e.Mounted && len(e.Places)+len(e.Compiled) == 0
}

var (
	code = regexp.MustCompile(`\.(py|[cm]?[jt]sx?|go|java|kt|rb|php|rs|cs|exs?|sh|vue|svelte|html?|s?css|` +
		`ejs|pug|jade|hbs|handlebars|erb|j2|jinja2?|twig|tmpl|toml|ya?ml|ini|sql|conf|proto|prisma|graphql|properties)$`)
	// output matches what a terminal may write, as with up --watch | tee up.log.
	output = regexp.MustCompile(`(\.log|nohup\.out)$`)
	// aboutProject matches files that programs hardly read.
	aboutProject = regexp.MustCompile(`^((README|LICEN[CS]E|CHANGELOG|CONTRIBUTING)(\.\w+)?|\.git\w+|` +
		`\.(github|vscode|idea)/.*)$`)
	migration = regexp.MustCompile(`(?i)(^|/)(migrat(e|ions?)|alembic|db/changelog|drizzle)[./]`)
)

// IsMigration reports whether the name of a file, with slashes, is that of a migration.
func IsMigration(name string) bool { return migration.MatchString(name) }

// Inside returns the path of a file from a folder, with slashes.
func Inside(dir, file string) (name string, ok bool) {
	name, err := filepath.Rel(dir, file)
	return filepath.ToSlash(name), dir != "" && err == nil && filepath.IsLocal(name)
}

// Of returns the effect of a file of the Sources, or of one of Files. Rules count first, then mounts, then the build.
func (r *Route) Of(file string) Effect {
	if output.MatchString(file) {
		return Effect{}
	}

	built := r.byBuild(file)
	e, ruled := r.byRules(file, built)
	if !ruled {
		inMount := slices.ContainsFunc(r.Mounts, func(m Mount) bool {
			_, ok := Inside(m.Dir, file)
			return ok
		})

		e = r.byMounts(file, built)
		if e.Restart && r.withholds(inMount) {
			e.Restart = false
			e.Withheld = true
		}

		e.Migrate = e.Migrate && !r.Setup.Deletes
	}

	if e.Rebuild || slices.Contains(r.Files, file) {
		return Effect{Rebuild: true}
	}

	return e
}

// SourceOf returns the file of this host that the build would copy to a place, if its name is that of source.
func (r *Route) SourceOf(place string) (file string, ok bool) {
	switch path.Ext(place) {
	case ".sql", ".json", ".xml", ".mako": // elsewhere they may be dumps
		ok = migration.MatchString(place) || path.Base(place) == "package.json"
	default:
		ok = code.MatchString(place) || path.Ext(place) == ".po"
	}

	if !ok || r.Flow == nil {
		return "", false
	}

	name := r.Flow.Origin(place)
	return filepath.Join(r.Context, name), name != ""
}

// IsCode reports whether the name of a file is that of source code, a template or settings.
func IsCode(name string) bool { return code.MatchString(name) }

// IsInput reports whether a job may depend on a file in a folder that it mounts. name is relative, with slashes.
// committed means that the file is known to come from the user.
func (r *Route) IsInput(dir, name string, committed bool) bool {
	if output.MatchString(name) || aboutProject.MatchString(name) || path.Base(name) == ".env" {
		return false
	}

	return committed || !r.mayBeWritten(filepath.Join(dir, name)) || IsMigration(path.Join(filepath.Base(dir), name))
}

// mayBeWritten reports whether a mounted file may come from a program instead of the user.
func (r *Route) mayBeWritten(file string) bool {
	hasFile := func(dir string) bool {
		_, ok := Inside(dir, file)
		return ok
	}
	isJobInput := slices.ContainsFunc(r.Mounts, func(m Mount) bool { return m.Use == JobInput && hasFile(m.Dir) })

	return slices.ContainsFunc(r.Shared, hasFile) && !isJobInput && !code.MatchString(file)
}

func (r *Route) byMounts(file string, e Effect) Effect {
	if e.Rebuild && dockerfile.IsManifest(filepath.ToSlash(file)) {
		return e
	}
	if r.mayBeWritten(file) {
		return Effect{} // a program may have written it, and would write it again after a restart
	}

	for _, m := range r.Mounts {
		name, ok := Inside(m.Dir, file)
		if !ok || path.Base(name) == ".env" || ((e.Rebuild || e.Compiled != nil) && r.Reloads == Nothing) {
			continue
		}

		place := dockerfile.ImageFile{Path: path.Join(m.Target, name)}
		e = Effect{
			Places:  slices.DeleteFunc(e.Places, func(p dockerfile.ImageFile) bool { return p.Path == place.Path }),
			Mounted: !m.Copied,
			Migrate: migration.MatchString(place.Path),
			Restart: !aboutProject.MatchString(name) && !r.Reloads.covers(name),
			Left:    r.Reloads.later(name),
		}

		if !e.Migrate && m.Use != Code && !aboutProject.MatchString(name) {
			e.Migrate = true
			e.MayBeOutput = m.Use == JobFolder
		}

		if !e.Migrate && IsMigration(path.Join(filepath.Base(m.Dir), name)) {
			e.Migrate = true
		}
		if m.Copied {
			e.Places = append(e.Places, place)
		}
	}

	return e
}

func (r *Route) byBuild(file string) Effect {
	name, ok := Inside(r.Context, file)
	if !ok || (r.Recipe != nil && r.Recipe.Lacks(name)) {
		return Effect{}
	}

	fate := dockerfile.Fate{Read: true}
	if r.Flow != nil {
		fate = r.Flow.Of(name)
	} else if r.Recipe != nil {
		fate = dockerfile.Fate{Places: []dockerfile.ImageFile{{Path: name}}}
	}

	switch {
	case aboutProject.MatchString(name):
		return Effect{Places: fate.Places}
	case fate.Read:
		return Effect{Rebuild: true, Places: fate.Places}
	}

	return Effect{
		Places:   fate.Places,
		Compiled: fate.Compiled,
		Migrate:  migration.MatchString(name),
		Restart:  len(fate.Places) > 0 && !r.Reloads.covers(name),
		Left:     r.Reloads.later(name),
	}
}

// byRules applies all rules that match, as Compose does. A file that a rule ignores and no other takes has no effect.
func (r *Route) byRules(file string, built Effect) (e Effect, ok bool) {
	for _, rule := range r.Rules {
		name, found := Inside(rule.Path, file)
		if !found || (rule.Include != nil && !matches(rule.Include, name)) {
			continue
		}

		ok = true

		if rule.Ignore != nil && matches(rule.Ignore, name) {
			continue
		}

		if rule.Target != "" {
			place := dockerfile.ImageFile{Path: path.Join(rule.Target, name)}
			if at := slices.IndexFunc(built.Places,
				func(p dockerfile.ImageFile) bool { return p.Path == place.Path }); at >= 0 {
				place = built.Places[at] // with its owner
			}
			e.Places = append(e.Places, place)
			e.Left = r.Reloads.later(place.Path)
		}

		switch rule.Action {
		case image.WatchRebuild:
			e.Rebuild = true
		case image.WatchRestart, image.WatchSyncRestart:
			e.Restart = true
			e.Migrate = true
		case image.WatchSyncExec:
			e.Exec = rule.Exec
		}
	}

	return e, ok
}

func matches(m *patternmatcher.PatternMatcher, name string) bool {
	is, _ := m.MatchesOrParentMatches(name) // its patterns were checked
	return is
}
