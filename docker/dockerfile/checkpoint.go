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

// Input is a file in a build context.
type Input struct {
	Name string
	Link bool
	// Sum returns the checksum of the content. It is only called if a checkpoint depends on the file.
	Sum func() string
}

// Inputs contains what the results of build steps depend on, besides the Dockerfile and the Settings.
type Inputs struct {
	Platform string
	Files    []Input // sorted by name
	// Varies reports whether a name in FROM or --from stands for something that changes with the project.
	Varies func(image string) bool
}

// Checkpoint is the state of a stage after a step. Another engine can load it as an image. Unlike a key in the cache of
// a builder, the key of a checkpoint is the same for all builders, users and folders.
type Checkpoint struct {
	Key string
	// Remove lists the paths to delete from the image of the checkpoint. They are copied files on which Key does not
	// depend.
	Remove []string

	// lastLine is the last line of the Dockerfile that the checkpoint covers.
	lastLine int
	// repeatedLines are the lines that copy the files in Remove. A resumed build runs them again.
	repeatedLines []int
	// cacheDirs is only set for a checkpoint whose sole purpose is to fill cache mounts. It lists their targets.
	cacheDirs []string
}

// Dockerfile returns the part of a Dockerfile that builds the checkpoint. It removes the cache mounts, so that what the
// steps write to caches stays in the layers of the image.
func (c Checkpoint) Dockerfile(text string) string {
	text = editInstructions(text, "RUN", func(i Instruction, p *instructionParts) {
		if dirs := (step{Instruction: i}).cacheDirs(); dirs != nil && !i.Array && !strings.HasPrefix(p.rest, "<<") {
			p.rest = "mkdir -p " + strings.Join(dirs, " ") + " || :; " + p.rest // The mount would create these folders.
		}
	})

	lines := strings.Split(WithoutCacheMounts(text), "\n")[:c.lastLine]
	for _, dir := range c.cacheDirs {
		lines = append(lines, "WORKDIR "+dir) // The folder must exist to be the source of a mount.
	}

	return strings.Join(lines, "\n") + "\n"
}

// Steps contains the checkpoints of a build.
type Steps struct {
	flow   *Flow
	inputs Inputs
	text   string
	lines  []string
	// endLines maps the first line of each instruction to the last line before the next instruction.
	endLines map[int]int
	// globalKey is the key of the instructions before the first FROM.
	globalKey string
	stages    map[*stage]*stageSteps
}

// stageSteps contains the checkpoints of one stage. Only the stages that the target needs have one.
type stageSteps struct {
	// finalKey returns the key of the stage after its last step.
	finalKey func() string
	// checkpoints is sorted so that the checkpoint that saves the most work comes last.
	checkpoints []Checkpoint
	// cacheSeed is the checkpoint that fills the cache mounts of the stage. Its Key is empty if the stage has none.
	cacheSeed Checkpoint
}

// deriveKey hashes a key and some parts into the next key. An empty string stands for an unknown value, so the result
// is empty if the key or any part is empty.
func deriveKey(key string, parts ...string) string {
	if key == "" || slices.Contains(parts, "") {
		return ""
	}
	return fmt.Sprintf("%.16x", sha256.Sum256(fmt.Appendf(nil, "%q%q", key, parts)))
}

// BaseKey returns the checkpoint key of a base image itself. A base needs a key because a loaded image has no digest,
// and may be a fallback.
func BaseKey(image, platform string) string { return deriveKey("FROM " + image + " " + platform) }

// NewSteps finds the checkpoints of a Dockerfile.
func NewSteps(text string, settings Settings, inputs Inputs) *Steps {
	s := &Steps{
		flow:      NewFlow(text, settings),
		inputs:    inputs,
		text:      text,
		lines:     strings.Split(text, "\n"),
		endLines:  map[int]int{},
		globalKey: deriveKey("steps 1 " + inputs.Platform),
		stages:    map[*stage]*stageSteps{},
	}
	if len(s.flow.stages) == 0 {
		return s
	}

	end := len(s.lines)
	for _, i := range slices.Backward(Parse(text)) {
		s.endLines[i.Line] = end
		end = i.Line - 1
		if i.Line < s.flow.stages[0].line {
			s.globalKey = deriveKey(s.globalKey, s.instructionText(i))
		}
	}

	s.analyzeStage(s.flow.stages[len(s.flow.stages)-1])
	return s
}

// Checkpoints returns all checkpoints that have a key, in the order of the Dockerfile.
func (s *Steps) Checkpoints() (list []Checkpoint) {
	for _, st := range s.flow.stages {
		if found := s.stages[st]; found != nil {
			list = append(append(list, found.checkpoints...), found.cacheSeed)
		}
	}
	return slices.DeleteFunc(list, func(c Checkpoint) bool { return c.Key == "" })
}

// Needs reports whether the target needs the instruction at a line.
func (s *Steps) Needs(line int) bool {
	return slices.ContainsFunc(s.flow.stages, func(st *stage) bool {
		at := func(t step) bool { return t.Line == line }
		return s.stages[st] != nil && (st.line == line || slices.ContainsFunc(st.steps, at))
	})
}

// instructionText returns an instruction as it is written, without comments. For an ARG, it appends the values that the
// build passes in.
func (s *Steps) instructionText(i Instruction) (text string) {
	for _, line := range s.lines[i.Line-1 : s.endLines[i.Line]] {
		if bare := strings.TrimSpace(line); i.Heredoc || (bare != "" && bare[0] != '#') {
			text += strings.TrimSuffix(line, "\r") + "\n"
		}
	}

	for _, item := range i.Args {
		name, _, _ := strings.Cut(item, "=")
		if value, set := s.flow.settings.Args[name]; set && i.Keyword == "ARG" {
			text += fmt.Sprintf("%s=%q", name, value)
		}
	}

	return text
}

// initialKey returns the key of a stage before its first step. It returns "" if the base varies with the project.
func (s *Steps) initialKey(st *stage) string {
	key := deriveKey(s.globalKey, s.instructionText(Instruction{dockersyntax.Instruction{Line: st.line}}))

	if st.parent != nil {
		return deriveKey(key, s.analyzeStage(st.parent).finalKey())
	}

	varies := func(b Base) bool { return b.Line == st.line && s.inputs.Varies(b.Image) }
	if slices.ContainsFunc(Bases(s.text, s.flow.settings.Args), varies) {
		return ""
	}

	return key
}

// analyzeStage computes and caches the checkpoints of a stage, and of the stages that it depends on.
func (s *Steps) analyzeStage(st *stage) *stageSteps {
	if found := s.stages[st]; found != nil {
		return found
	}

	// The empty key ends the recursion if stages depend on each other.
	found := &stageSteps{finalKey: func() string { return "" }}
	s.stages[st] = found

	keys := []string{s.initialKey(st)}
	// Keys are computed on demand, because the last COPY is often the largest.
	keyBefore := func(n int) string {
		for at := len(keys) - 1; at < n; at++ {
			keys = append(keys, s.keyAfter(keys[at], st.steps[at], func(Input) bool { return true }))
		}
		return keys[n]
	}

	seed := keys[0]
	for n, t := range st.steps {
		seed = s.keyAfter(seed, t, func(f Input) bool { return IsManifest(f.Name) })

		if !t.mayUseNetwork() {
			continue
		}

		found.checkpoints = append(found.checkpoints,
			s.checkpointWithoutSource(st.steps[:n+1], keyBefore), Checkpoint{
				Key:      keyBefore(n + 1),
				lastLine: s.endLines[t.Line],
			})

		if caches := t.cacheDirs(); caches != nil {
			caches = append(found.cacheSeed.cacheDirs, caches...)
			found.cacheSeed = Checkpoint{
				Key:       deriveKey(seed, "caches"),
				lastLine:  s.endLines[t.Line],
				cacheDirs: caches,
			}
		}
	}

	found.finalKey = func() string { return keyBefore(len(st.steps)) }
	return found
}

// mayUseNetwork reports whether a step may use the network.
func (t step) mayUseNetwork() bool { return t.Keyword == "RUN" || File{t.Instruction}.MayDownload() }

// mountOptions returns the options of a --mount flag. It returns nil for any other flag.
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

// cacheTarget returns the target folder of a flag that mounts an initially empty cache. It returns "" for any other
// flag.
func cacheTarget(flag string) string {
	m := mountOptions(flag)
	if dir := cmp.Or(m["target"], m["dst"], m["destination"]); m["type"] == "cache" &&
		m["from"] == "" && path.IsAbs(dir) {
		return dir
	}
	return ""
}

// cacheDirs returns the target folders of the step's cache mounts that are initially empty.
func (t step) cacheDirs() (dirs []string) {
	for _, flag := range t.Flags {
		if dir := cacheTarget(flag); dir != "" {
			dirs = append(dirs, dir)
		}
	}
	return dirs
}

// inputs returns the patterns of the files that a step takes from the context, and the names of the stages and images
// that it reads.
func (t step) inputs() (patterns, others []string) {
	if t.isCopyOrAdd() && t.hasFlag("from") {
		others = []string{t.Flag("from")}
	} else if t.isCopyOrAdd() {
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

// contextFiles returns the files that a step takes from the context. If that is uncertain, it returns all files.
func (s *Steps) contextFiles(t step) (list []Input) {
	patterns, _ := t.inputs()
	for _, pattern := range patterns {
		had := len(list)
		unsure := strings.ContainsAny(pattern, `$\`) || strings.Contains(pattern, "**")
		for _, f := range s.inputs.Files {
			if rest, ok := matchPathPrefix(pattern, "/"+f.Name); ok {
				list = append(list, f)
				unsure = unsure || (f.Link && rest == "")
			}
		}

		// A plain path that matches no file may lead through a symbolic link.
		if unsure || (len(list) == had && !strings.ContainsAny(pattern, "*?[")) {
			return s.inputs.Files
		}
	}

	return list
}

// keyAfter returns the key after step t, given the key before it. Only the context files that includes accepts affect
// the result. It returns "" if the step cannot be part of a checkpoint.
func (s *Steps) keyAfter(key string, t step, includes func(Input) bool) string {
	if t.Keyword == "ONBUILD" { // A build that starts from the checkpoint would run the trigger.
		return ""
	}

	parts := []string{s.instructionText(t.Instruction)}
	_, others := t.inputs()
	for _, name := range others {
		if from := s.flow.findStage(name); from != nil {
			parts = append(parts, s.analyzeStage(from).finalKey())
		} else if s.inputs.Varies(name) || strings.Contains(name, "$") {
			key = ""
		}
	}

	for _, f := range s.contextFiles(t) {
		if includes(f) {
			parts = append(parts, f.Name, f.Sum())
		}
	}

	return deriveKey(key, parts...)
}

// checkpointWithoutSource returns the checkpoint for steps that copy the whole project and only then install its
// dependencies. The checkpoint depends only on the files that the installation reads, and a resumed build copies the
// project again. For any other steps, the Key of the result is empty.
func (s *Steps) checkpointWithoutSource(steps []step, keyBefore func(int) string) Checkpoint {
	last := steps[len(steps)-1]
	first := len(steps) - 1
	for first >= 0 && !steps[first].isCopyOrAdd() {
		first--
	}

	if first < 0 || !last.isKnownToDownload() {
		return Checkpoint{}
	}

	copier := steps[first]
	read := map[string]bool{}

	to := copier.Args[len(copier.Args)-1]
	if len(copier.Args) != 2 || copier.hasFlag("from") || copier.Heredoc || copier.mayUseNetwork() ||
		strings.Contains(s.instructionText(copier.Instruction)+resolvePath(copier.dir, to), "$") ||
		(copier.dir != last.dir && !path.IsAbs(to)) {
		return Checkpoint{}
	}

	c := Checkpoint{lastLine: s.endLines[last.Line], repeatedLines: []int{copier.Line}}
	for _, f := range s.contextFiles(copier) {
		rest, _ := matchPathPrefix(copier.Args[0], "/"+f.Name)
		place, sure := copier.destinationOf("", rest)
		for _, t := range steps[first+1:] {
			if rest == "" || !sure || !t.survivesRecopy(place) {
				return Checkpoint{}
			}
			read[f.Name] = read[f.Name] || t.mayRead(place)
		}

		if !read[f.Name] {
			c.Remove = append(c.Remove, place.Path)
		}
	}

	c.Key = deriveKey(keyBefore(first), "without source")
	for n, t := range steps[first:] {
		c.Key = s.keyAfter(c.Key, t, func(f Input) bool { return n > 0 || read[f.Name] })
	}

	return c
}

// survivesRecopy reports whether the effects of a step remain intact when the file p is copied again afterwards.
func (t step) survivesRecopy(p ImageFile) bool {
	return !slices.Contains(t.Args, "chown") && !slices.ContainsFunc(t.commands, func(c command) bool {
		return c.scope != readsManifests && (c.scope != readsNamedFiles || c.namesFile(p))
	})
}
