package dockerfile

import (
	"cmp"
	"io/fs"
	"maps"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/internal/codec/dockersyntax"
)

// Flow describes what a build does with each file of its context. When in doubt, it assumes that a step reads the file.
type Flow struct {
	stages   []*stage // the last one is the target
	settings Settings
	// opaque is set if the Dockerfile does not reveal what the build does, so that the build may read any file.
	opaque bool
}

// Settings contains what a Flow needs besides the Dockerfile.
type Settings struct {
	Target string
	Args   map[string]string
	// Dir is the working directory of the built image, or "" if it is unknown.
	Dir string
	// Exists reports whether the context has a file.
	Exists func(name string) bool
	// InstallBuilds means that the installation of dependencies may read any file.
	InstallBuilds bool
}

// ImageFile is a file of an image.
type ImageFile struct {
	Path  string
	Owner string // as in --chown
	// Mode is the value of --chmod. Zero means that the file keeps the mode of its source.
	Mode fs.FileMode
}

// Fate describes what a build does with one file of the context. The zero value means that the image does not depend on
// the file.
type Fate struct {
	// Places lists the copies of the file in the image.
	Places []ImageFile
	// Read is set if a step may derive something else from the file.
	Read bool
	// Compiled lists the copies of the file in the stage of Flow.Compiler. Compiling them does not set Read.
	Compiled []ImageFile
}

// stage is a FROM instruction with the steps that follow it. parent is the earlier stage that it is based on, if any.
type stage struct {
	name      string
	line      int
	parent    *stage
	steps     []step
	dir       string // unknownDir until a WORKDIR sets it
	variables map[string]string
}

// unknownDir stands for the working directory of a base image. Like the value of an unknown variable, it contains a
// dollar sign.
const unknownDir = "/$"

// step is an instruction in a stage. In a COPY or ADD, the variables are already expanded.
type step struct {
	Instruction
	dir string
	// from is the stage that COPY --from names. It is nil if the step copies from the context or from an image.
	from     *stage
	commands []command
}

// NewFlow parses the stages of a Dockerfile up to the target.
func NewFlow(text string, settings Settings) *Flow {
	file, err := parse(text)
	f := &Flow{settings: settings, opaque: err != nil || hasCustomFrontend(text, settings.Args)}
	global := &stage{variables: map[string]string{}}
	s := global
	for _, i := range file {
		if i.Keyword != "FROM" || len(i.Args) == 0 {
			f.addStep(s, i, global.variables)
			continue
		}

		if settings.Target != "" && strings.EqualFold(s.name, settings.Target) {
			break
		}

		base := i.expandWord(i.Args[0], global.variables)
		s = &stage{line: i.Line, parent: f.findStage(base), dir: unknownDir}
		f.opaque = f.opaque || f.mayHideSteps(base)

		s.variables = map[string]string{}
		if s.parent != nil {
			s.dir = s.parent.dir
			s.variables = maps.Clone(s.parent.variables)
		}

		if len(i.Args) == 3 {
			s.name = i.Args[2]
		}

		f.stages = append(f.stages, s)
	}

	if s.dir == unknownDir && settings.Dir != "" {
		for n := range s.steps {
			s.steps[n].dir = settings.Dir
		}
	}

	return f
}

// officialFrontend matches Docker's own frontends, also from a mirror.
var officialFrontend = regexp.MustCompile(`(^|/)docker/dockerfile(-upstream)?([:@]|$)`)

// hasCustomFrontend reports whether the Dockerfile is interpreted by a frontend other than Docker's.
func hasCustomFrontend(text string, args map[string]string) bool {
	frontend := cmp.Or(args["BUILDKIT_SYNTAX"], dockersyntax.Frontend(text))
	return frontend != "" && !officialFrontend.MatchString(frontend)
}

// mayHideSteps reports whether the base of a new stage may add steps that the flow cannot follow. These are ONBUILD
// triggers, or the steps of an earlier stage that is named by an unknown variable.
func (f *Flow) mayHideSteps(base string) bool {
	if parent := f.findStage(base); parent != nil {
		return slices.ContainsFunc(parent.steps, func(t step) bool { return t.Keyword == "ONBUILD" })
	}

	// The name of a stage never has a tag or a registry.
	isImage := strings.ContainsAny(unexpandedVariablePattern.ReplaceAllString(base, ""), ":/")
	mayBeStage := len(f.stages) > 0 && strings.Contains(base, "$") && !isImage
	return mayBeStage || strings.Contains(base, "onbuild")
}

// unexpandedVariablePattern matches a variable that expandWord has kept.
var unexpandedVariablePattern = regexp.MustCompile(`\$\{[^}]*\}`)

// findStage returns the stage with the given name or index, or nil if there is none.
func (f *Flow) findStage(name string) *stage {
	for n, s := range f.stages {
		if (name != "" && strings.EqualFold(s.name, name)) || name == strconv.Itoa(n) {
			return s
		}
	}
	return nil
}

// addStep appends an instruction to stage s, and updates the variables and the working directory of the stage. It marks
// the flow as opaque if it cannot follow the instruction. global contains the arguments before the first FROM.
func (f *Flow) addStep(s *stage, i Instruction, global map[string]string) {
	t := step{Instruction: i, dir: s.dir}
	word := func(text string) string { return i.expandWord(text, s.variables) }
	switch {
	case !i.Known():
		f.opaque = true

	case len(i.Args) == 0:
		return

	case i.Keyword == "ENV":
		i.applyEnv(s.variables)

	case i.Keyword == "ARG":
		i.applyArg(s.variables, f.settings.Args, global)

	case i.Keyword == "WORKDIR":
		s.dir = resolvePath(s.dir, word(i.Text))

	case i.Keyword == "RUN":
		t.commands = parseCommands(t, s.variables)
		for n, c := range t.commands {
			if c.scope == readsManifests && f.settings.InstallBuilds {
				t.commands[n].scope = readsEverything
			}
		}

	case i.isCopyOrAdd():
		for _, list := range [][]string{i.Args, i.Flags} {
			for n := range list {
				list[n] = word(list[n])
			}
		}

		if from := f.findStage(i.Flag("from")); from != s {
			t.from = from
		}

		f.opaque = f.opaque || strings.Contains(i.Flag("from"), "$")
	}

	s.steps = append(s.steps, t)
}

func resolvePath(dir, name string) string {
	if path.IsAbs(name) {
		return path.Clean(name)
	}
	return path.Join(dir, name)
}

// Of returns what the build does with a file of the context. name is a slash-separated path.
func (f *Flow) Of(name string) (fate Fate) {
	if f.opaque {
		return Fate{Read: true}
	}

	compiler, _ := f.findCompiler()
	fates := map[*stage]Fate{}
	for _, s := range f.stages {
		fate = fates[s.parent]
		fate.Places = slices.Clone(fate.Places)
		for _, t := range s.steps {
			switch {
			case t.isCopyOrAdd() && t.Heredoc:
				fate.Read = fate.Read || t.inlineCopyTouches(name, fate.Places)
			case t.isCopyOrAdd():
				f.applyCopy(&fate, t, name, fates[t.from])
			case t.Keyword != "RUN":
			case s == compiler && t.isGoBuild():
				fate.Compiled = slices.Clone(fate.Places)
				fate.Read = fate.Read || (len(fate.Places) > 0 && IsManifest(name))
			default:
				fate.Read = fate.Read || f.bindMountsFile(t, name, fates) || slices.ContainsFunc(fate.Places, t.mayRead)
				t.applyAttributes(fate.Places)
			}
		}
		fates[s] = fate
	}
	unknown := func(p ImageFile) bool { return strings.Contains(p.Path+p.Owner, "$") }
	fate.Read = fate.Read || slices.ContainsFunc(fate.Places, unknown) || slices.ContainsFunc(fate.Compiled, unknown)
	return fate
}

// inlineCopyTouches reports whether a COPY with a here-document may also take the named file from the context, or may
// overwrite one of its copies in the image.
func (t step) inlineCopyTouches(name string, places []ImageFile) bool {
	sources := t.Args[:len(t.Args)-1]
	to := resolvePath(t.dir, t.Args[len(t.Args)-1])

	takes := func(source string) bool {
		_, matches := matchPathPrefix(source, "/"+name)
		return matches || isUnclear(source)
	}

	overwrites := func(p ImageFile) bool {
		return p.Path == to || path.Dir(p.Path) == to || strings.Contains(to, "$")
	}

	return slices.ContainsFunc(sources, takes) || slices.ContainsFunc(places, overwrites)
}

// isUnclear reports whether the files that a pattern matches cannot be computed: it has an unknown variable, or the
// ** of COPY --parents.
func isUnclear(pattern string) bool {
	return strings.Contains(pattern, "$") || strings.Contains(pattern, "**")
}

// Origin returns the file of the context that the build would copy to the given path in the image, or "" if there is
// none. If several files qualify, it prefers one that exists, and otherwise the file of the last COPY.
func (f *Flow) Origin(imagePath string) (origin string) {
	for _, s := range f.stages {
		for _, t := range s.steps {
			if !t.isCopyOrAdd() || t.Heredoc || t.hasFlag("from") {
				continue
			}

			for _, name := range f.sourceCandidates(t, imagePath) {
				arrives := slices.ContainsFunc(f.Of(name).Places, func(p ImageFile) bool { return p.Path == imagePath })
				if arrives && (origin == "" || !f.settings.Exists(origin)) {
					origin = name
				}
			}
		}
	}

	return origin
}

// sourceCandidates returns the paths in the context from which a COPY might fill the given path in the image. They lie
// within the sources of the COPY, and end like that path.
func (f *Flow) sourceCandidates(t step, imagePath string) (names []string) {
	for _, source := range t.Args[:len(t.Args)-1] {
		source = path.Join(".", source)
		switch {
		case strings.ContainsAny(path.Dir(source), "*?[$:"):
		case strings.ContainsAny(source, "*?[$:"):
			names = append(names, path.Join(path.Dir(source), path.Base(imagePath)))
		case f.settings.Exists(source):
			names = append(names, source)
		default:
			for at, c := range imagePath {
				if c == '/' {
					names = append(names, path.Join(source, imagePath[at:]))
				}
			}
		}
	}

	return names
}

// bindMountsFile reports whether a RUN may get the named file through a bind mount, which is the default type of mount.
func (f *Flow) bindMountsFile(t step, name string, fates map[*stage]Fate) bool {
	for _, flag := range t.Flags {
		options := mountOptions(flag)
		if options["type"] != "bind" {
			continue
		}

		source := cmp.Or(options["source"], options["src"])
		other := fates[f.findStage(options["from"])]
		_, takes := matchPathPrefix(source, "/"+name)
		if (options["from"] == "" && (takes || strings.Contains(source, "$"))) || other.Read || len(other.Places) > 0 {
			return true
		}
	}

	return false
}

// applyCopy updates the fate of the named file for a COPY or ADD. sourceFate is the fate of the file in the stage that
// --from names.
func (f *Flow) applyCopy(fate *Fate, t step, name string, sourceFate Fate) {
	if !t.hasFlag("from") {
		sourceFate.Places = []ImageFile{{Path: "/" + name}}
	}

	fate.Read = fate.Read || sourceFate.Read

	if sourceFate.Compiled != nil {
		fate.Compiled = sourceFate.Compiled
	}

	sources := t.Args[:len(t.Args)-1]
	to := resolvePath(t.dir, t.Args[len(t.Args)-1])
	for _, source := range sources {
		fate.Places = slices.DeleteFunc(fate.Places, func(p ImageFile) bool { // Another file may overwrite this copy.
			rest, covered := matchPathPrefix(to, p.Path)
			single, _ := t.destinationOf(path.Base(source), "")

			if t.hasFlag("from") {
				fate.Read = fate.Read || (covered && (to != t.dir || single.Path == p.Path))
				return false
			}

			return (covered && f.settings.Exists(path.Join(source, rest))) ||
				(single.Path == p.Path && f.settings.Exists(source))
		})

		for _, p := range sourceFate.Places {
			rest, takes := matchPathPrefix(source, p.Path)
			fate.Read = fate.Read || isUnclear(source) || strings.Contains(p.Path, "$")
			if !takes {
				continue
			}

			place, sure := t.destinationOf(path.Base(p.Path), rest)
			fate.Places = append(fate.Places, place)
			fate.Read = fate.Read || !sure
		}
	}
}

// destinationOf returns where a COPY puts a file whose base name is base, and whether that result is certain. rest is
// the path of the file within a copied folder, or "" if the source is the file itself. In the latter case, a
// destination without a trailing slash is a folder only if the image already has that folder (Dockerfile reference,
// "COPY").
func (t step) destinationOf(base, rest string) (p ImageFile, sure bool) {
	written := t.Args[len(t.Args)-1]
	mode, err := strconv.ParseUint(cmp.Or(t.Flag("chmod"), "0"), 8, 9)
	p = ImageFile{Path: path.Join(resolvePath(t.dir, written), rest), Owner: t.Flag("chown"), Mode: fs.FileMode(mode)}
	sure = err == nil && !t.hasFlag("parents", "exclude")
	switch {
	case rest != "":
	case t.Keyword == "ADD" && archiveFilePattern.MatchString(base):
		sure = false
	case strings.HasSuffix(written, "/") || path.Base(written) == "." || p.Path == t.dir:
		p.Path = path.Join(p.Path, base)
	default:
		sure = sure && (path.Base(p.Path) == base || (path.Ext(base) != "" && path.Ext(p.Path) == path.Ext(base)))
	}

	return p, sure
}

// matchPathPrefix reports whether a pattern matches the absolute path name or one of its parent folders. It also
// returns the part of the path below the match.
func matchPathPrefix(pattern, name string) (rest string, ok bool) {
	rest = name[1:]

	pattern = path.Clean("/" + pattern)[1:]
	if pattern == "" {
		return rest, true
	}

	for part := range strings.SplitSeq(pattern, "/") {
		var first string
		first, rest, _ = strings.Cut(rest, "/")
		if is, _ := path.Match(part, first); !is || first == "" {
			return "", false
		}
	}

	return rest, true
}
