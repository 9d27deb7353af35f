package docker

import (
	"bytes"
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/roboconf/workbench/docker/dockerfile"
	"github.com/roboconf/workbench/internal/i18n"
)

const (
	lastBuildLines = 20
	firstErrors    = 6
	buildLineWidth = 100 // of progress; a failure shows more
	longestLine    = 2000
	// A step is reported once it has run for a tick, because the next line may say that it is cached.
	buildTick = 250 * time.Millisecond
	// outputTicks separate two lines of the output of a long step.
	outputTicks = 12
)

// The lines of builders. They only serve progress and the place of a failure; the exit code says whether it is one.
var (
	// vertexLine is a line of BuildKit (util/progress/progressui/printer.go). The first one of a number is its name.
	vertexLine = regexp.MustCompile(`^#(\d+) (.*)`)
	vertexStep = regexp.MustCompile(`^\[(?:\S+/\S+ )?(?:(\S+) )? *(\d+)/\d+\] `)
	vertexBase = regexp.MustCompile(`(?:load metadata|resolve image config) for (?:docker-image://)?(\S+)`)
	vertexText = regexp.MustCompile(`^\d+\.\d+ (.*)`)
	// classicStep begins an instruction of the classic builder, or of a stage of Podman.
	classicStep = regexp.MustCompile(`^(?:\[(\d+)/\d+\] )?(?:Step|STEP) (\d+)(?:/\d+)? ?: `)
)

// buildStep is a part of a build.
type buildStep struct {
	name   string
	line   int    // of the Dockerfile
	base   string // the image that it looks for
	output []string
	errors []string // the first lines with an error that output no longer has
	shown  bool     // it was reported, or need not be
}

// errorLine matches the messages of compilers and downloads, which npm and pip follow with long reports of their own.
var errorLine = regexp.MustCompile(`\b(error|fatal): |\b(ENOTFOUND|EAI_AGAIN|ECONNREFUSED|ETIMEDOUT)\b`)

// add adds a line to the output of a step.
func (s *buildStep) add(line string) {
	if len(s.output) == lastBuildLines && len(s.errors) < firstErrors && errorLine.MatchString(s.output[0]) {
		s.errors = append(s.errors, s.output[0])
	}
	s.output = lastLines(s.output, line)
}

// buildLog reads the output of a builder.
type buildLog struct {
	file     dockerfile.File
	progress Progress
	replacer *strings.Replacer

	mu     sync.Mutex
	rest   []byte
	last   []string
	steps  map[string]*buildStep // by the number that BuildKit gives them
	begun  []*buildStep
	failed *buildStep // the first one that failed; without BuildKit, the one that runs
	recent string     // output that was not reported
}

// newBuildLog returns a log. For replace, see Build.Replace.
func newBuildLog(files *dockerfile.Context, progress Progress, replace ...string) *buildLog {
	l := &buildLog{progress: progress, replacer: strings.NewReplacer(replace...), steps: map[string]*buildStep{}}
	if files != nil {
		l.file = dockerfile.Parse(files.Text)
	}
	return l
}

// during reports the progress while a builder runs.
func (l *buildLog) during(run func() error) error {
	ended := make(chan error, 1)
	go func() { ended <- run() }()
	tick := time.NewTicker(buildTick)
	defer tick.Stop()

	for n := 1; ; n++ {
		select {
		case err := <-ended:
			l.report(false)
			return err
		case <-tick.C:
			l.report(n%outputTicks == 0)
		}
	}
}

func (l *buildLog) report(output bool) {
	var lines []i18n.Text

	l.mu.Lock()
	for _, s := range l.begun {
		if !s.shown {
			lines = append(lines, s.title())
			s.shown = true
		}
	}

	l.begun = nil

	if output && l.recent != "" {
		lines = append(lines, i18n.Raw("  "+l.recent))
		l.recent = ""
	}
	l.mu.Unlock()

	for _, line := range lines {
		l.progress.report("%s", line.MapRaw(func(s string) string { return fmt.Sprintf("%.*s", buildLineWidth, s) }))
	}
}

// title returns the name of a step. Those of the builder cannot be translated.
func (s *buildStep) title() i18n.Text {
	return i18n.Merge(s.name, i18n.Textf("looking for %s", s.base))
}

func (l *buildLog) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()

	l.rest = append(l.rest, p...)
	for {
		end := bytes.IndexAny(l.rest, "\r\n")
		if end < 0 {
			l.rest = l.rest[:min(len(l.rest), longestLine)]
			return len(p), nil
		}

		if line := strings.TrimRight(l.replacer.Replace(string(l.rest[:end])), " \t"); line != "" {
			l.line(line[:min(len(line), longestLine)])
		}

		l.rest = l.rest[end+1:]
	}
}

func lastLines(lines []string, more string) []string {
	return append(lines[max(0, len(lines)+1-lastBuildLines):], more)
}

func (l *buildLog) line(line string) {
	l.last = lastLines(l.last, line)

	if found := vertexLine.FindStringSubmatch(line); found != nil {
		l.vertex(found[1], found[2])
	} else if found := classicStep.FindStringSubmatch(line); found != nil && len(l.steps) == 0 {
		l.failed = l.classic(line, found[1], found[2])
		l.recent = ""
		l.begun = append(l.begun, l.failed)
	} else if l.failed != nil && len(l.steps) == 0 {
		l.failed.add(line)
		l.recent = line
	} else if len(l.file) == 0 && len(l.steps) == 0 { // a builder without a Dockerfile
		l.recent = line
	}
}

// classic returns a step that counts all instructions: those of the file, or those of a stage.
func (l *buildLog) classic(name, stage, step string) *buildStep {
	s := &buildStep{name: name}
	at, _ := strconv.Atoi(step)

	stages, _ := strconv.Atoi(stage)
	if strings.HasPrefix(name, "STEP") {
		stages = 1
	}

	for n, i := range l.file {
		if i.Keyword == "FROM" {
			stages--
			if stages == 0 {
				at += n
			}
		}
	}

	if at >= 1 && at <= len(l.file) {
		i := l.file[at-1]
		s.line = i.Line
		if i.Keyword == "FROM" && len(i.Args) > 0 {
			s.base = i.Args[0]
		}
	}

	return s
}

func (l *buildLog) vertex(number, text string) {
	s := l.steps[number]
	switch output := vertexText.FindStringSubmatch(text); {
	case s == nil:
		l.steps[number] = l.newVertex(text)
		l.begun = append(l.begun, l.steps[number])
	case output != nil:
		s.add(output[1])
		l.recent = output[1]
	case text == "CACHED":
		s.shown = true
	case strings.HasPrefix(text, "DONE"):
		s.shown = s.shown || s.base != "" || strings.Contains(s.name, "] FROM ") // these are never cached
	case strings.HasPrefix(text, "ERROR"):
		s.add(text)
		l.failed = cmp.Or(l.failed, s)
	case text != s.name && strings.Contains(text, "B / "): // the download of a layer
		_, l.recent, _ = strings.Cut(text, " ")
	}
}

func (l *buildLog) newVertex(name string) *buildStep {
	s := &buildStep{name: name}
	if step := vertexStep.FindStringSubmatch(name); step != nil {
		n, _ := strconv.Atoi(step[2])
		s.line = l.file.Step(step[1], n)
	} else if base := vertexBase.FindStringSubmatch(name); base != nil {
		s.base = FamiliarName(base[1])
		at := slices.IndexFunc(l.file, func(i dockerfile.Instruction) bool {
			return i.Keyword == "FROM" && len(i.Args) > 0 && FamiliarName(i.Args[0]) == s.base
		})
		s.name = "looking for " + s.base
		if at >= 0 {
			s.line = l.file[at].Line
		}
	} else {
		s.shown = true
	}

	return s
}

// sourceLine begins the excerpt of the Dockerfile in an error of buildx (solver/errdefs/source.go of BuildKit).
var sourceLine = regexp.MustCompile(`^[^\s#:]+:(\d+)$`)

// parseError is how engines before 23 name a line, with both builders (parseError in frontend/dockerfile/instructions).
var parseError = regexp.MustCompile(`dockerfile parse error (?:on )?line (\d+): (.*)`)

// failure describes the end of a build that failed.
func (l *buildLog) failure() *BuildError {
	_, _ = l.Write([]byte("\n"))

	l.mu.Lock()
	defer l.mu.Unlock()

	e := &BuildError{Reason: "the build failed", Output: l.last}
	if s := l.failed; s != nil && s.base != "" {
		e.Line = s.line
		e.Output = s.output
		e.Reason = i18n.Textf("the base image %s could not be pulled; check its name, the network and docker login",
			s.base)
	} else if s != nil {
		e.Line, e.Output, e.Reason = s.line, s.output, i18n.Textf("the step %s failed", s.name)
		if s.errors != nil {
			e.Output = slices.Concat(s.errors, []string{"..."}, s.output)
		}
	}

	for _, line := range l.last {
		if found := sourceLine.FindStringSubmatch(line); found != nil {
			e.Line, _ = strconv.Atoi(found[1])
		} else if found := parseError.FindStringSubmatch(line); found != nil {
			e.Line, _ = strconv.Atoi(found[1])
			e.Reason = i18n.Raw(found[2])
			e.Output = nil
		}
	}

	return e
}
