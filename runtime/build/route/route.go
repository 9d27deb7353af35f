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

// Route describes how the files of this host reach a component. Its paths are absolute.
type Route struct {
	Component string
	// Files lists the files that need a new plan when they change, such as the Dockerfile or .env.
	Files []string
	// Sources lists the folders that contain all other relevant files.
	Sources []Source
	// Context is the build context of the component, or "" if it has none.
	Context string
	// Flow says what the build does with each file. It is nil if any change in Context needs a build.
	Flow   *dockerfile.Flow
	Mounts []Mount
	Rules  []Rule
	// MountsCode means that the working directory of the program is inside one of Mounts.
	MountsCode bool
	// RunsSource means that the image is that of a development server, so that only dependencies need a build.
	RunsSource bool
	// Shared lists the folders that any component of the application can write to.
	Shared []string
	// Recipe is set if machines get the files of Context through a recipe, not through an image. The paths in
	// Effect.Places are then relative.
	Recipe *Recipe
	// Image, Reloads and Setup are only known after a build.
	Image   string
	Reloads Reloads
	Setup   Setup
}

// Recipe describes a source that is part of a recipe.
type Recipe struct {
	Lacks func(name string) bool // reports whether a file is left out
}

// Source is a watched folder, with the rules that select its relevant files.
type Source struct {
	Dir string
	// Git means that the relevant files are the files that git sees. Also then has the same meaning as in
	// gitfiles.Query.
	Git  bool
	Also string
	// Dockerfile is the Dockerfile whose ignore file applies if Git is not set, or "" for none.
	Dockerfile string
	// Without lists the excluded paths, relative to Dir and with slashes.
	Without []string
}

// Mount is a folder of this host in a container.
type Mount struct {
	Dir, Target string
	// Copied is set if the engine cannot mount the folder, so that the image has a copy.
	Copied bool
	Use    Use
}

// Use says what a mounted folder is for.
type Use uint8

const (
	// Code is a folder that a service may read too. Only migrations in it make a job run again.
	Code Use = iota
	// JobInput is a folder that only jobs mount, read-only. Each file in it makes them run again.
	JobInput
	// JobFolder is a folder that only jobs mount, and that they can write to.
	JobFolder
)

// Rule is a watch.NAME key of a recipe, together with its include, ignore and exec keys.
type Rule struct {
	image.Watch
	Include, Ignore *patternmatcher.PatternMatcher // nil for none
	Exec            []string
}

// Effect describes what must happen after a file is saved. The zero value means that nothing must happen.
type Effect struct {
	// Rebuild means that the image must be built again. All other fields are then empty.
	Rebuild bool
	// Places lists the paths in the container to copy the file to.
	Places []dockerfile.ImageFile
	// Mounted means that the container already has the file through a mount.
	Mounted bool
	// Compiled lists the copies of the file in the compiler stage. See dockerfile.Fate.
	Compiled []dockerfile.ImageFile
	// Restart means that the program must restart, unless it is a job.
	Restart bool
	// Left means that reloading is left to the program.
	Left bool
	// Withheld means that the file needs a restart, which is not done because it would run the Setup again.
	Withheld bool
	// Migrate means that a job must run again.
	Migrate bool
	// Exec is a command to run in the container after the copy.
	Exec []string
	// MayBeOutput limits Migrate to a file that is newer than the last run, because the job may have written it.
	MayBeOutput bool
}

// None reports whether nothing is needed.
func (e Effect) None() bool {
	return !e.Rebuild && !e.Restart && !e.Mounted && len(e.Places)+len(e.Compiled) == 0
}

var (
	codeFilePattern = regexp.MustCompile(`\.(py|[cm]?[jt]sx?|go|java|kt|rb|php|rs|cs|exs?|sh|vue|svelte|html?|s?css|` +
		`ejs|pug|jade|hbs|handlebars|erb|j2|jinja2?|twig|tmpl|toml|ya?ml|ini|sql|conf|proto|prisma|graphql|properties)$`)
	// logFilePattern matches files that a terminal may write, as with up --watch | tee up.log.
	logFilePattern = regexp.MustCompile(`(\.log|nohup\.out)$`)
	// projectMetadataPattern matches files that programs hardly ever read, such as a README.
	projectMetadataPattern = regexp.MustCompile(`^((README|LICEN[CS]E|CHANGELOG|CONTRIBUTING)(\.\w+)?|\.git\w+|` +
		`\.(github|vscode|idea)/.*)$`)
	// installInputPattern matches the files besides manifests from which an installation generates code.
	installInputPattern = regexp.MustCompile(`\.(prisma|patch|gyp)$`)
	migrationPattern    = regexp.MustCompile(`(?i)(^|/)(migrat(e|ions?)|alembic|db/changelog|drizzle)[./]`)
)

// IsMigration reports whether a slash-separated path looks like the path of a database migration.
func IsMigration(name string) bool { return migrationPattern.MatchString(name) }

// Inside returns the slash-separated path of a file relative to dir, and whether the file is dir or below it.
func Inside(dir, file string) (name string, ok bool) {
	name, err := filepath.Rel(dir, file)
	return filepath.ToSlash(name), dir != "" && err == nil && filepath.IsLocal(name)
}

// Of returns the effect of saving a file that is in one of Sources or listed in Files. Watch rules take precedence over
// mounts, and mounts over the build.
func (r *Route) Of(file string) Effect {
	if logFilePattern.MatchString(file) {
		return Effect{}
	}

	built := r.effectByBuild(file)
	e, ruled := r.effectByRules(file, built)
	if !ruled {
		inMount := slices.ContainsFunc(r.Mounts, func(m Mount) bool {
			_, ok := Inside(m.Dir, file)
			return ok
		})

		e = r.effectByMounts(file, built)
		if e.Restart && r.leavesRestartToUser(inMount) {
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

// SourceOf returns the file of this host that the build would copy to a path in the container. It returns false if
// there is none, or if the path does not look like source code.
func (r *Route) SourceOf(containerPath string) (file string, ok bool) {
	switch path.Ext(containerPath) {
	// Outside of migrations and package.json, these files may be data dumps.
	case ".sql", ".json", ".xml", ".mako":
		ok = migrationPattern.MatchString(containerPath) || path.Base(containerPath) == "package.json"
	default:
		ok = codeFilePattern.MatchString(containerPath) || path.Ext(containerPath) == ".po"
	}

	if !ok || r.Flow == nil {
		return "", false
	}

	name := r.Flow.Origin(containerPath)
	return filepath.Join(r.Context, name), name != ""
}

// NeedsRestart reports whether the program must restart to see a change of a mounted file. name is relative.
func (r *Route) NeedsRestart(name string) bool {
	return !projectMetadataPattern.MatchString(name) && !r.Reloads.coversFile(name)
}

// IsCode reports whether a file name looks like source code, a template or a configuration file.
func IsCode(name string) bool { return codeFilePattern.MatchString(name) }

// IsInput reports whether a job may depend on a file in a folder that it mounts. name is relative, with slashes.
// committed means that the file is known to come from the user.
func (r *Route) IsInput(dir, name string, committed bool) bool {
	if logFilePattern.MatchString(name) || projectMetadataPattern.MatchString(name) || path.Base(name) == ".env" {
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

	return slices.ContainsFunc(r.Shared, hasFile) && !isJobInput && !codeFilePattern.MatchString(file)
}

// effectByMounts returns what must happen after a file is saved, given the effect e that the file has through the
// build. A mount that contains the file normally replaces e with a copy, a restart or a migration, as the file
// requires. A manifest that needs a rebuild keeps e, and a file that a program may have written has no effect.
func (r *Route) effectByMounts(file string, e Effect) Effect {
	if e.Rebuild && dockerfile.IsManifest(filepath.ToSlash(file)) {
		return e
	}
	if r.mayBeWritten(file) {
		// A program may have written the file, and would write it again after a restart.
		return Effect{}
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
			Migrate: migrationPattern.MatchString(place.Path),
			Restart: r.NeedsRestart(name),
			Left:    r.Reloads.reloadsAsynchronously(name),
		}

		if !e.Migrate && m.Use != Code && !projectMetadataPattern.MatchString(name) {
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

// effectByBuild returns the effect that a file has through the build context or the recipe.
func (r *Route) effectByBuild(file string) Effect {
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

	if r.RunsSource && len(fate.Places) > 0 && !dockerfile.IsManifest(name) && !installInputPattern.MatchString(name) {
		fate.Read = false
	}

	switch {
	case projectMetadataPattern.MatchString(name):
		return Effect{Places: fate.Places}
	case fate.Read:
		return Effect{Rebuild: true, Places: fate.Places}
	}

	return Effect{
		Places:   fate.Places,
		Compiled: fate.Compiled,
		Migrate:  migrationPattern.MatchString(name),
		Restart:  len(fate.Places) > 0 && !r.Reloads.coversFile(name),
		Left:     r.Reloads.reloadsAsynchronously(name),
	}
}

// effectByRules applies all watch rules that match a file, as Compose does, and returns false if none matches. A file
// that one rule ignores and no other rule accepts has no effect.
func (r *Route) effectByRules(file string, built Effect) (e Effect, ok bool) {
	for _, rule := range r.Rules {
		name, found := Inside(rule.Path, file)
		if !found || (rule.Include != nil && !matchesPatterns(rule.Include, name)) {
			continue
		}

		ok = true

		if rule.Ignore != nil && matchesPatterns(rule.Ignore, name) {
			continue
		}

		if rule.Target != "" {
			place := dockerfile.ImageFile{Path: path.Join(rule.Target, name)}
			if at := slices.IndexFunc(built.Places,
				func(p dockerfile.ImageFile) bool { return p.Path == place.Path }); at >= 0 {
				place = built.Places[at] // This keeps the owner from the build.
			}
			e.Places = append(e.Places, place)
			e.Left = r.Reloads.reloadsAsynchronously(place.Path)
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

func matchesPatterns(m *patternmatcher.PatternMatcher, name string) bool {
	is, _ := m.MatchesOrParentMatches(name) // The patterns were checked.
	return is
}
