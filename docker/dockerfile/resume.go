package dockerfile

import (
	"regexp"
	"slices"
	"strings"
)

// Resumed is a build that begins at checkpoints.
type Resumed struct {
	Text string
	// Left are the steps that still run, and may use the network.
	Left []Left
	// Inexact means that a skipped step may read what its key does not cover: a file, a secret or an address.
	Inexact bool
}

// Left is a step without a checkpoint.
type Left struct {
	Line int
	// Downloads means that it installs dependencies, and has no filled cache.
	Downloads bool
	// Manifests are the lists of dependencies that were copied since the checkpoint.
	Manifests []string
}

var (
	downloader = regexp.MustCompile(`\b((pip3?|poetry|pipenv|bundle|composer|gem|p?npm|yarn|apt|apt-get|apk|uv|cargo)` +
		`( -\S+)* (install|ci|i|add|update|sync|fetch)|go mod download|mvnw?|gradlew?|curl|wget)( |$)`)
	offlineFlag = regexp.MustCompile(` --(offline|no-index)\b|\bmvnw?( \S+)* -o\b`)
)

// downloads reports whether a step is known to use the network.
func (t step) downloads() bool {
	line := strings.Join(t.Args, " ")
	return t.fetches() && (t.copies() || (downloader.MatchString(line) && !offlineFlag.MatchString(line)))
}

// Resume lets each stage begin at its last checkpoint that has an image. image returns "" for a key without one.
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
	for _, of := range s.flow.stages {
		found := s.stages[of]
		at := Checkpoint{}
		if found == nil {
			continue
		}

		for _, c := range slices.Backward(found.points) {
			bases[of.line] = find(c)
			if bases[of.line] != "" {
				at = c
				break
			}
		}

		var manifests []string
		seed := find(found.seed)

		skipped := s.skip(lines, of, at)
		r.Inexact = r.Inexact || at.again != nil || slices.ContainsFunc(of.steps[:skipped], step.readsOutside)
		for _, t := range of.steps[skipped:] {
			for _, f := range s.files(t) {
				if IsManifest(f.Name) && !slices.Contains(manifests, f.Name) {
					manifests = append(manifests, f.Name)
				}
			}

			seeds[t.Line] = seed

			if t.fetches() {
				r.Left = append(r.Left, Left{t.Line, t.downloads() && (seed == "" || t.caches() == nil), manifests})
			}
		}
	}

	r.Text = edit(WithBases(strings.Join(lines, "\n"), bases), "RUN", func(i Instruction, p *parts) {
		p.flags = cacheFlag.ReplaceAllStringFunc(p.flags, func(flag string) string {
			// Dockerfile reference, "RUN --mount=type=cache"
			if dir := cacheTarget(flag); dir != "" && seeds[i.Line] != "" {
				flag += ",from=" + seeds[i.Line] + ",source=" + dir
			}
			return flag
		})
	})

	return r
}

// readsOutside reports whether a step gets a secret, or a download that a builder checks each time.
func (t step) readsOutside() bool {
	return (t.copies() && t.fetches()) || slices.ContainsFunc(t.Flags, func(flag string) bool {
		return slices.Contains([]string{"secret", "ssh"}, mountOptions(flag)["type"])
	})
}

// arguments returns the instructions ARG that apply after a line of a stage. A later ENV takes the place of one, but
// BuildKit lets an ARG override the ENV of a base.
func (of *stage) arguments(line int) (list []step) {
	if of.parent != nil {
		list = of.parent.arguments(line)
	}

	for _, t := range of.steps {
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

// skip empties the lines of the steps up to a checkpoint, and returns the number of those steps. ARG stays, because no
// image has its value, and CMD, because an ENTRYPOINT resets that of a base (Dockerfile reference).
func (s *Steps) skip(lines []string, of *stage, at Checkpoint) (n int) {
	var inherited []string
	kept := slices.Clone(at.again)
	for _, t := range of.arguments(at.end) {
		kept = append(kept, t.Line)
		if t.Line < of.line {
			inherited = append(inherited, t.Args...)
		}
	}

	for ; n < len(of.steps) && of.steps[n].Line <= at.end; n++ {
		t := of.steps[n]
		if t.Keyword == "CMD" || slices.Contains(kept, t.Line) {
			continue
		}

		for k := t.Line - 1; k < s.ends[t.Line]; k++ {
			if !fallbackComment.MatchString(strings.TrimSpace(lines[k])) { // it belongs to the next FROM
				lines[k] = ""
			}
		}

		if first := of.steps[0].Line - 1; inherited != nil { // before those of the stage, which override them
			copy(lines[first+1:], lines[first:t.Line-1])
			lines[first] = "ARG " + strings.Join(inherited, " ")
			inherited = nil
		}
	}

	return n
}
