package dockerfile

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/codec/dockersyntax"
)

// Input is a file of a context.
type Input struct {
	Name string
	Link bool
	Sum  func() string // of its content; it is only called if a checkpoint depends on the file
}

// Inputs are what the results of steps depend on, besides the text and the Settings.
type Inputs struct {
	Platform string
	Files    []Input // sorted by name
	// Varies reports whether a name in FROM or --from stands for something that changes with the project.
	Varies func(image string) bool
}

// Checkpoint is the state of a stage after a step, which another engine can take as an image. Unlike the cache of a
// builder, its key is the same for all builders, users and folders.
type Checkpoint struct {
	Key string
	// Remove has the paths that its image must lack: copied files on which Key does not depend.
	Remove []string

	end    int      // its last line
	again  []int    // the lines that copy the files of Remove
	caches []string // set if it only fills the cache mounts with these targets
}

// Dockerfile returns the part of a text that builds the checkpoint. What is written to caches stays in its layers.
func (c Checkpoint) Dockerfile(text string) string {
	text = edit(text, "RUN", func(i Instruction, p *parts) {
		if dirs := (step{Instruction: i}).caches(); dirs != nil && !i.Array && !strings.HasPrefix(p.rest, "<<") {
			p.rest = "mkdir -p " + strings.Join(dirs, " ") + " || :; " + p.rest // as the mount would
		}
	})

	lines := strings.Split(WithoutCacheMounts(text), "\n")[:c.end]
	for _, dir := range c.caches {
		lines = append(lines, "WORKDIR "+dir) // a mount needs its source
	}

	return strings.Join(lines, "\n") + "\n"
}

// Steps has the checkpoints of a build.
type Steps struct {
	flow   *Flow
	in     Inputs
	text   string
	lines  []string
	ends   map[int]int // the last line before the next instruction, by the first one
	global string      // the key of what stands before the first FROM
	stages map[*stage]*stageSteps
}

// stageSteps exists for the stages that the target needs.
type stageSteps struct {
	key    func() string // after its last step
	points []Checkpoint  // the best one last
	seed   Checkpoint    // without a Key if it has no cache mounts
}

// chain returns the key that follows another one. An empty key or part means that the result is unknown.
func chain(key string, parts ...string) string {
	if key == "" || slices.Contains(parts, "") {
		return ""
	}
	return fmt.Sprintf("%.16x", sha256.Sum256(fmt.Appendf(nil, "%q%q", key, parts)))
}

// BaseKey returns the key of a base itself. A loaded image has no digest, and may be a fallback, so it needs one.
func BaseKey(image, platform string) string { return chain("FROM " + image + " " + platform) }

// NewSteps finds the checkpoints of a text.
func NewSteps(text string, o Settings, in Inputs) *Steps {
	s := &Steps{
		flow:   NewFlow(text, o),
		in:     in,
		text:   text,
		lines:  strings.Split(text, "\n"),
		ends:   map[int]int{},
		global: chain("steps 1 " + in.Platform),
		stages: map[*stage]*stageSteps{},
	}
	if len(s.flow.stages) == 0 {
		return s
	}

	end := len(s.lines)
	for _, i := range slices.Backward(Parse(text)) {
		s.ends[i.Line] = end
		end = i.Line - 1
		if i.Line < s.flow.stages[0].line {
			s.global = chain(s.global, s.source(i))
		}
	}

	s.visit(s.flow.stages[len(s.flow.stages)-1])
	return s
}

// Checkpoints returns them in the order of the text.
func (s *Steps) Checkpoints() (list []Checkpoint) {
	for _, of := range s.flow.stages {
		if found := s.stages[of]; found != nil {
			list = append(append(list, found.points...), found.seed)
		}
	}
	return slices.DeleteFunc(list, func(c Checkpoint) bool { return c.Key == "" })
}

// Needs reports whether the target needs the instruction at a line.
func (s *Steps) Needs(line int) bool {
	return slices.ContainsFunc(s.flow.stages, func(of *stage) bool {
		at := func(t step) bool { return t.Line == line }
		return s.stages[of] != nil && (of.line == line || slices.ContainsFunc(of.steps, at))
	})
}

// source returns an instruction as it is written, without comments, and with the values that an ARG is given.
func (s *Steps) source(i Instruction) (text string) {
	for _, line := range s.lines[i.Line-1 : s.ends[i.Line]] {
		if bare := strings.TrimSpace(line); i.Heredoc || (bare != "" && bare[0] != '#') {
			text += strings.TrimSuffix(line, "\r") + "\n"
		}
	}

	for _, item := range i.Args {
		name, _, _ := strings.Cut(item, "=")
		if value, set := s.flow.o.Args[name]; set && i.Keyword == "ARG" {
			text += fmt.Sprintf("%s=%q", name, value)
		}
	}

	return text
}

// start returns the key of a stage before its first step.
func (s *Steps) start(of *stage) string {
	key := chain(s.global, s.source(Instruction{dockersyntax.Instruction{Line: of.line}}))

	if of.parent != nil {
		return chain(key, s.visit(of.parent).key())
	}

	varies := func(b Base) bool { return b.Line == of.line && s.in.Varies(b.Image) }
	if slices.ContainsFunc(Bases(s.text, s.flow.o.Args), varies) {
		return ""
	}

	return key
}

func (s *Steps) visit(of *stage) *stageSteps {
	if found := s.stages[of]; found != nil {
		return found
	}

	found := &stageSteps{key: func() string { return "" }} // for stages that need each other
	s.stages[of] = found

	keys := []string{s.start(of)}
	before := func(n int) string { // on demand, because the last COPY is often the largest
		for at := len(keys) - 1; at < n; at++ {
			keys = append(keys, s.after(keys[at], of.steps[at], func(Input) bool { return true }))
		}
		return keys[n]
	}

	seed := keys[0]
	for n, t := range of.steps {
		seed = s.after(seed, t, func(f Input) bool { return IsManifest(f.Name) })

		if !t.fetches() {
			continue
		}

		found.points = append(found.points,
			s.withoutSource(of.steps[:n+1], before), Checkpoint{Key: before(n + 1), end: s.ends[t.Line]})

		if caches := t.caches(); caches != nil {
			caches = append(found.seed.caches, caches...)
			found.seed = Checkpoint{Key: chain(seed, "caches"), end: s.ends[t.Line], caches: caches}
		}
	}

	found.key = func() string { return before(len(of.steps)) }
	return found
}

// fetches reports whether a step may use the network.
func (t step) fetches() bool { return t.Keyword == "RUN" || File{t.Instruction}.MayDownload() }

// mountOptions returns the options of a flag --mount; nil for another flag.
func mountOptions(flag string) map[string]string {
	list, ok := strings.CutPrefix(flag, "--mount=")
	if !ok {
		return nil
	}

	options := map[string]string{"type": "bind"}
	for option := range strings.SplitSeq(list, ",") {
		key, value, _ := strings.Cut(option, "=")
		options[strings.ToLower(key)] = value
	}

	return options
}

// cacheTarget returns the folder of a flag for a cache mount that begins empty; otherwise "".
func cacheTarget(flag string) string {
	m := mountOptions(flag)
	if dir := cmp.Or(m["target"], m["dst"], m["destination"]); m["type"] == "cache" &&
		m["from"] == "" && path.IsAbs(dir) {
		return dir
	}
	return ""
}

func (t step) caches() (dirs []string) {
	for _, flag := range t.Flags {
		if dir := cacheTarget(flag); dir != "" {
			dirs = append(dirs, dir)
		}
	}
	return dirs
}

// takes returns the patterns that a step takes from the context, and the stages and images that it reads.
func (t step) takes() (patterns, others []string) {
	if t.copies() && t.hasFlag("from") {
		others = []string{t.Flag("from")}
	} else if t.copies() {
		patterns = slices.DeleteFunc(slices.Clone(t.Args[:len(t.Args)-1]), func(source string) bool {
			return strings.HasPrefix(source, "<<") || strings.Contains(source, "://")
		})
	}

	for _, flag := range t.Flags {
		if m := mountOptions(flag); m["from"] != "" {
			others = append(others, m["from"])
		} else if m["type"] == "bind" {
			patterns = append(patterns, cmp.Or(m["source"], m["src"], "."))
		}
	}

	return patterns, others
}

// files returns the files that a step takes from the context; in doubt, all.
func (s *Steps) files(t step) (list []Input) {
	patterns, _ := t.takes()
	for _, pattern := range patterns {
		had := len(list)
		unsure := strings.ContainsAny(pattern, `$\`) || strings.Contains(pattern, "**")
		for _, f := range s.in.Files {
			if rest, ok := below(pattern, "/"+f.Name); ok {
				list = append(list, f)
				unsure = unsure || (f.Link && rest == "")
			}
		}

		if unsure || (len(list) == had && !strings.ContainsAny(pattern, "*?[")) { // it may lead through a link
			return s.in.Files
		}
	}

	return list
}

// after returns the key after a step, for some of its files.
func (s *Steps) after(key string, t step, counts func(Input) bool) string {
	if t.Keyword == "ONBUILD" { // a FROM of the checkpoint would run it
		return ""
	}

	parts := []string{s.source(t.Instruction)}
	_, others := t.takes()
	for _, name := range others {
		if from := s.flow.named(name); from != nil {
			parts = append(parts, s.visit(from).key())
		} else if s.in.Varies(name) || strings.Contains(name, "$") {
			key = ""
		}
	}

	for _, f := range s.files(t) {
		if counts(f) {
			parts = append(parts, f.Name, f.Sum())
		}
	}

	return chain(key, parts...)
}

// withoutSource returns the checkpoint for steps that copy the whole project, and only then install its dependencies.
// It depends on the files that the installation reads; a build copies the project again. Other steps give no Key.
func (s *Steps) withoutSource(steps []step, before func(int) string) Checkpoint {
	last := steps[len(steps)-1]
	first := len(steps) - 1
	for first >= 0 && !steps[first].copies() {
		first--
	}

	if first < 0 || !last.downloads() {
		return Checkpoint{}
	}

	copier := steps[first]
	read := map[string]bool{}

	to := copier.Args[len(copier.Args)-1]
	if len(copier.Args) != 2 || copier.hasFlag("from") || copier.Heredoc || copier.fetches() ||
		strings.Contains(s.source(copier.Instruction)+resolve(copier.dir, to), "$") ||
		(copier.dir != last.dir && !path.IsAbs(to)) {
		return Checkpoint{}
	}

	c := Checkpoint{end: s.ends[last.Line], again: []int{copier.Line}}
	for _, f := range s.files(copier) {
		rest, _ := below(copier.Args[0], "/"+f.Name)
		place, sure := copier.placeOf("", rest)
		for _, t := range steps[first+1:] {
			if rest == "" || !sure || !t.leaves(place) {
				return Checkpoint{}
			}
			read[f.Name] = read[f.Name] || t.reads(place)
		}

		if !read[f.Name] {
			c.Remove = append(c.Remove, place.Path)
		}
	}

	c.Key = chain(before(first), "without source")
	for n, t := range steps[first:] {
		c.Key = s.after(c.Key, t, func(f Input) bool { return n > 0 || read[f.Name] })
	}

	return c
}

// leaves reports whether a second COPY of a file undoes nothing of a step.
func (t step) leaves(p ImageFile) bool {
	return !slices.Contains(t.Args, "chown") && !slices.ContainsFunc(t.commands, func(c command) bool {
		return c.reach != manifests && (c.reach != namedFiles || c.names(p))
	})
}
