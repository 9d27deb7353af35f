package dockerfile

import (
	"regexp"
	"slices"
	"strings"
)

// Resumed is a Dockerfile that is rewritten to start from checkpoints.
type Resumed struct {
	Text string
	// Left lists the steps that still have to run and may use the network.
	Left []Left
	// Inexact means that a skipped step may read something that its key does not cover: a file, a secret or a URL.
	Inexact bool
}

// Left is a step that still has to run, because no available checkpoint covers it.
type Left struct {
	Line int
	// Downloads is set if the step installs dependencies and has no prefilled cache.
	Downloads bool
	// Manifests lists the dependency manifests that were copied since the checkpoint.
	Manifests []string
}

var (
	downloadCommandPattern = regexp.MustCompile(`\b((pip3?|poetry|pipenv|bundle|composer|gem|p?npm|yarn|apt|apt-get|apk|uv|cargo)` +
		`( -\S+)* (install|ci|i|add|update|sync|fetch)|go mod download|mvnw?|gradlew?|curl|wget)( |$)`)
	offlineFlagPattern = regexp.MustCompile(` --(offline|no-index)\b|\bmvnw?( \S+)* -o\b`)
)

// isKnownToDownload reports whether a step is known to use the network.
func (t step) isKnownToDownload() bool {
	line := strings.Join(t.Args, " ")
	return t.mayUseNetwork() &&
		(t.isCopyOrAdd() || (downloadCommandPattern.MatchString(line) && !offlineFlagPattern.MatchString(line)))
}

// Resume rewrites the Dockerfile so that each stage starts from its last checkpoint that has an image. image returns
// the image for a checkpoint key, or "" if there is none.
func (s *Steps) Resume(image func(key string) string) (r Resumed) {
	find := func(c Checkpoint) string {
		if c.Key == "" {
			return ""
		}
		return image(c.Key)
	}

	lines := slices.Clone(s.lines)
	bases := map[int]string{}
	seeds := map[int]string{}
	for _, st := range s.flow.stages {
		found := s.stages[st]
		checkpoint := Checkpoint{}
		if found == nil {
			continue
		}

		for _, c := range slices.Backward(found.checkpoints) {
			bases[st.line] = find(c)
			if bases[st.line] != "" {
				checkpoint = c
				break
			}
		}

		var manifests []string
		seed := find(found.cacheSeed)

		skipped := s.blankCoveredSteps(lines, st, checkpoint)
		r.Inexact = r.Inexact || checkpoint.repeatedLines != nil ||
			slices.ContainsFunc(st.steps[:skipped], step.readsExternalInput)
		for _, t := range st.steps[skipped:] {
			for _, f := range s.contextFiles(t) {
				if IsManifest(f.Name) && !slices.Contains(manifests, f.Name) {
					manifests = append(manifests, f.Name)
				}
			}

			seeds[t.Line] = seed

			if t.mayUseNetwork() {
				r.Left = append(r.Left, Left{
					t.Line, t.isKnownToDownload() && (seed == "" || t.cacheDirs() == nil), manifests,
				})
			}
		}
	}

	r.Text = editInstructions(WithBases(strings.Join(lines, "\n"),
		bases), "RUN", func(i Instruction, p *instructionParts) {
		p.flags = cacheFlagPattern.ReplaceAllStringFunc(p.flags, func(flag string) string {
			// Dockerfile reference, "RUN --mount=type=cache"
			if dir := cacheTarget(flag); dir != "" && seeds[i.Line] != "" {
				flag += ",from=" + seeds[i.Line] + ",source=" + dir
			}
			return flag
		})
	})

	return r
}

// readsExternalInput reports whether a step gets a secret, or a download that the builder checks in every build.
func (t step) readsExternalInput() bool {
	return (t.isCopyOrAdd() && t.mayUseNetwork()) || slices.ContainsFunc(t.Flags, func(flag string) bool {
		return slices.Contains([]string{"secret", "ssh"}, mountOptions(flag)["type"])
	})
}

// argsInEffectAfter returns the ARG instructions that still apply after a line of a stage. It leaves out an ARG that a
// later ENV replaces, because BuildKit would let that ARG override the ENV of a base image.
func (st *stage) argsInEffectAfter(line int) (list []step) {
	if st.parent != nil {
		list = st.parent.argsInEffectAfter(line)
	}

	for _, t := range st.steps {
		switch {
		case t.Line > line:
		case t.Keyword == "ARG":
			list = append(list, t)
		case t.Keyword == "ENV":
			list = slices.DeleteFunc(list, func(arg step) bool {
				name, _, _ := strings.Cut(arg.Args[0], "=")
				sets := func(item string) bool { return strings.HasPrefix(item, name+"=") }
				return len(arg.Args) == 1 && slices.ContainsFunc(t.Args, sets)
			})
		}
	}

	return list
}

// blankCoveredSteps empties the lines of the steps up to a checkpoint in place, and returns the number of those steps.
// It keeps ARG, because an image does not store its value. It keeps CMD, because an ENTRYPOINT resets the CMD of a base
// image (Dockerfile reference).
func (s *Steps) blankCoveredSteps(lines []string, st *stage, checkpoint Checkpoint) (n int) {
	var inherited []string
	kept := slices.Clone(checkpoint.repeatedLines)
	for _, t := range st.argsInEffectAfter(checkpoint.lastLine) {
		kept = append(kept, t.Line)
		if t.Line < st.line {
			inherited = append(inherited, t.Args...)
		}
	}

	for ; n < len(st.steps) && st.steps[n].Line <= checkpoint.lastLine; n++ {
		t := st.steps[n]
		if t.Keyword == "CMD" || slices.Contains(kept, t.Line) {
			continue
		}

		for k := t.Line - 1; k < s.endLines[t.Line]; k++ {
			// A fallback comment belongs to the next FROM.
			if !fallbackComment.MatchString(strings.TrimSpace(lines[k])) {
				lines[k] = ""
			}
		}

		// Inherited arguments go before the arguments of the stage, which override them.
		if first := st.steps[0].Line - 1; inherited != nil {
			copy(lines[first+1:], lines[first:t.Line-1])
			lines[first] = "ARG " + strings.Join(inherited, " ")
			inherited = nil
		}
	}

	return n
}
