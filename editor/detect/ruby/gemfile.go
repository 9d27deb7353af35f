package ruby

import (
	"encoding/json"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/Masterminds/semver/v3"

	"github.com/roboconf/workbench/editor/detect"
)

const gemfile, lockfile = "Gemfile", "Gemfile.lock"

// bundle holds the content of the Gemfile and its lock file. The Gemfile is a program, so it is read with patterns.
type bundle struct {
	// direct holds the gems that the Gemfile names outside of the development groups.
	direct map[string]detect.Place
	// locked holds the versions of all gems.
	locked map[string]string
}

var (
	gemLine          = regexp.MustCompile(`^\s*gem[\s(]+["']([\w.-]+)["']`)
	developmentGroup = regexp.MustCompile(`\bgroups?\b[\s(:=>\[]+((:|["'])(development|test)["']?[\s,]*)+` +
		`(\)|\]|do\b|$|,?\s*\w+:)`)
	lockedGem = regexp.MustCompile(`(?m)^    ([\w.-]+) \(([^)]+)\)$`)
)

// readBundle returns the gems that the Gemfile names outside of development groups, and the versions in the lock file.
// It reports a merge conflict in the lock file as a failure of p.
func readBundle(p *detect.Project) bundle {
	p.WarnUnlessUTF8(gemfile, "Bundler")

	b := bundle{map[string]detect.Place{}, map[string]string{}}
	var end string // the line that closes the current development group
	for n, line := range strings.Split(p.Text(gemfile), "\n") {
		line, _, _ = strings.Cut(line, "#")
		line = strings.TrimRight(line, " \t")

		m := gemLine.FindStringSubmatch(line)
		switch {
		case end != "":
			if line == end {
				end = ""
			}
		case m == nil && developmentGroup.MatchString(line):
			end = line[:len(line)-len(strings.TrimLeft(line, " \t"))] + "end"
		case m != nil && !developmentGroup.MatchString(line):
			b.direct[m[1]] = detect.Place{File: gemfile, Line: n + 1}
		}
	}

	for _, m := range lockedGem.FindAllStringSubmatch(p.Text(lockfile), -1) {
		b.locked[m[1]] = m[2]
	}

	if strings.Contains(p.Text(lockfile), "\n<<<<<<<") {
		p.Fail(p.Find(lockfile, "<<<<<<<"), "it has a conflict of a merge; run bundle install, and commit it")
	}

	return b
}

// includesGem reports whether one of the gems is installed, directly or as a dependency of another gem.
func (b bundle) includesGem(names ...string) bool {
	return slices.ContainsFunc(names, func(name string) bool { return b.declaresGem(name) || b.locked[name] != "" })
}

// declaresGem reports whether the Gemfile itself asks for a gem.
func (b bundle) declaresGem(gem string) bool { return b.direct[gem].File != "" }

// versions are in the order in which they are tried for a range. 4.1 and 4.2 are expected releases.
var versions = []string{"3.4", "4.0", "3.3", "3.2", "3.1", "3.0", "2.7", "2.6", "2.5", "2.4", "2.3", "4.1", "4.2"}

var (
	rubyLine    = regexp.MustCompile(`(?m)^[ \t]*ruby[ \t(]+((?:["'][^"'\n]*["'][ \t,]*)+)`)
	rubyFile    = regexp.MustCompile(`(?m)^[ \t]*ruby\b.*\.(ruby-version|tool-versions)`)
	lockedRuby  = regexp.MustCompile(`RUBY VERSION\n +ruby (\S+)`)
	pessimistic = regexp.MustCompile(`~>\s*(\d+\.\d+)\s*(,|$)`)
)

// chooseVersion returns the tag of the Ruby image. Bundler refuses any version that the Gemfile does not allow, so the
// Gemfile decides, and the other files choose within its range.
func chooseVersion(p *detect.Project) string {
	text, at := p.Declared([]string{".ruby-version"}, "ruby")
	if m := lockedRuby.FindStringSubmatch(p.Text(lockfile)); m != nil && (text == "" || text == "latest") {
		text = m[1]
		at = p.Find(lockfile, "RUBY VERSION")
	}

	text = strings.TrimPrefix(text, "ruby-")
	preferred := detect.MinorRange(text)
	isSpecific := text != "" && text != "latest"
	if isSpecific && (preferred == nil || text[0] > '9' || detect.ChooseVersion(versions, preferred) == "") {
		p.Fail(at, "there is no image of Ruby %s; name a version such as %s", text, versions[0])
	}

	wanted := "*"
	if m := rubyLine.FindStringSubmatch(p.Text(gemfile)); m != nil {
		wanted = strings.Trim(strings.NewReplacer(`"`, "", "'", "").Replace(m[1]), " \t,")
		at = p.Find(gemfile, m[0])
	} else if rubyFile.MatchString(p.Text(gemfile)) && text != "" {
		wanted = text
	}

	// For Bundler, ~> 3.2 allows 3.4 (guides.rubygems.org/patterns, "Pessimistic version constraint").
	var tag string
	if allowed, err := semver.NewConstraint(pessimistic.ReplaceAllString(wanted, "^$1$2")); err == nil {
		if preferred != nil {
			tag = detect.ChooseVersion(versions, allowed, preferred)
		}
		if tag == "" {
			tag = detect.ChooseVersion(versions, allowed)
		}
	}

	if tag == "" {
		p.Fail(at, "there is no image of Ruby %s; name a version such as %s", wanted, versions[0])
	}

	return tag
}

// nativeLibraries lists the Debian packages that a gem needs to be compiled and to run.
var nativeLibraries = []struct{ gem, build, run string }{
	{"pg", "libpq-dev", "libpq5"},
	{"mysql2", "default-libmysqlclient-dev", "libmariadb3"},
	{"trilogy", "libssl-dev", ""},
	{"puma", "libssl-dev", ""},
	{"sqlite3", "libsqlite3-dev", "libsqlite3-0"},
	{"ffi", "libffi-dev", ""},
	{"nokogiri", "zlib1g-dev", ""},
	{"ruby-vips", "", "libvips"},
	{"mini_magick", "", "imagemagick"},
	{"rmagick", "libmagickwand-dev", "imagemagick"},
	{"ethon", "", "libcurl4"},
	{"curb", "libcurl4-openssl-dev", "libcurl4"},
}

// debianPackages returns the Debian packages for the build and for the image.
func (b bundle) debianPackages(p *detect.Project) (build, run []string) {
	build = []string{"build-essential", "git", "libyaml-dev", "pkg-config"}
	for _, l := range nativeLibraries {
		if b.includesGem(l.gem) {
			build = append(build, strings.Fields(l.build)...)
			run = append(run, strings.Fields(l.run)...)
		}
	}

	if b.includesGem("execjs") && !b.includesGem("mini_racer") { // it looks for a runtime whenever it is loaded
		run = append(run, "nodejs")
	}
	if isRails(p) {
		run = append(run, "tzdata")
	}

	return build, run
}

var (
	// readsFiles matches a Gemfile that may need any file of the project.
	readsFiles = regexp.MustCompile(`(?m)^[^#\n]*(\b(gemspec|eval_gemfile|require_relative)\b|\b(File|Dir)[.\[]|` +
		`\bpath[\s(:=>]+[^"'\s(:=>])`)
	localGem = regexp.MustCompile(`(?m)^[^#\n]*\bpath[\s(:=>]+["']([^"'\n]+)`)
	envRead  = regexp.MustCompile(`(?m)^[^#\n]*\bENV(?:\[|\.fetch\()["'](\w+)`)
)

// gemfileVariables returns the step that sets the variables from app.json that the Gemfile reads, because the build and
// the program must choose the same gems.
func gemfileVariables(p *detect.Project) detect.Step {
	var app struct{ Env map[string]any }                 // a value is a text or an object
	_ = json.Unmarshal([]byte(p.Code("app.json")), &app) // a file of another form has no variables

	var pairs []string
	for _, m := range envRead.FindAllStringSubmatch(p.Text(gemfile), -1) {
		p.Note(p.Find(gemfile, "ENV"),
			"variables choose the gems; if you set one for the program, also add it as ENV to the Dockerfile")
		value := app.Env[m[1]]
		if object, ok := value.(map[string]any); ok {
			value = object["value"]
		}

		if text, ok := value.(string); ok && !slices.Contains(pairs, m[1]) {
			pairs = append(pairs, m[1], text)
		}
	}

	return detect.Env(pairs...)
}

// installSteps returns the steps that install the gems, run beforeSource, and copy the source.
func installSteps(p *detect.Project, beforeSource detect.Step) detect.Step {
	if !p.Has(lockfile) {
		p.Note(detect.Place{File: gemfile},
			"%s is missing, so the gems are not pinned; run bundle install, and commit it", lockfile)
	}

	text := rubyFile.ReplaceAllString(p.Text(gemfile), "#")
	dirs := []string{"vendor/cache"}
	for _, m := range localGem.FindAllStringSubmatch(text, -1) {
		dirs = append(dirs, path.Clean(m[1]))
	}

	if readsFiles.MatchString(text) || slices.Contains(dirs, ".") {
		p.Note(detect.Place{File: gemfile},
			"it reads other files of the project, so each change of the source installs the gems again")
		return detect.Steps(beforeSource, detect.Copy(".", "."), detect.Run("bundle install"))
	}

	var copies []detect.Step
	for _, dir := range dirs {
		copies = append(copies, detect.If(p.HasDir(dir), detect.Copy(dir, dir)))
	}

	return detect.Steps(
		detect.CopyInPlace(p.Glob(gemfile, lockfile, ".ruby-version", ".tool-versions")...),
		detect.Steps(copies...),
		detect.Comment("Bundler may add this platform to the lock, so its copy is kept."),
		detect.Run("bundle install", "cp Gemfile.lock ~"), beforeSource,
		detect.Copy(".", "."), detect.Run("cp ~/Gemfile.lock ."))
}
