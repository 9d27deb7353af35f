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
	maxBuildLines  = 20
	maxEarlyErrors = 6
	buildLineWidth = 100 // applies to progress lines; a failure shows more
	maxLineLength  = 2000
	// buildTick is how long a step must run before it is reported, because the next line may say that it is cached.
	buildTick = 250 * time.Millisecond
	// outputTicks is the number of ticks between two reported lines of a long step's output.
	outputTicks = 12
)

// These patterns match the output of builders. They are only used to report progress and to locate a failure. The exit
// code decides whether a build has failed.
var (
	// vertexLine matches a line of BuildKit (util/progress/progressui/printer.go). The first line with a given number
	// holds the name of that step.
	vertexLine = regexp.MustCompile(`^#(\d+) (.*)`)
	vertexStep = regexp.MustCompile(`^\[(?:\S+/\S+ )?(?:(\S+) )? *(\d+)/\d+\] `)
	vertexBase = regexp.MustCompile(`(?:load metadata|resolve image config) for (?:docker-image://)?(\S+)`)
	vertexText = regexp.MustCompile(`^\d+\.\d+ (.*)`)
	// classicStep matches the start of an instruction in the output of the classic builder, or within a stage of
	// Podman.
	classicStep = regexp.MustCompile(`^(?:\[(\d+)/\d+\] )?(?:Step|STEP) (\d+)(?:/\d+)? ?: `)
)

// buildStep is one step of a build, with the end of its output.
type buildStep struct {
	name string
	// line is the line of the step in the Dockerfile.
	line int
	// base is the base image that the step looks for, if any.
	base   string
	output []string
	// errors holds the first error messages that have been dropped from output.
	errors []string
	// shown is set if the step was reported, or does not need to be.
	shown bool
}

// errorLine matches the messages of compilers and downloads, which npm and pip follow with long reports of their own.
var errorLine = regexp.MustCompile(`\b(error|fatal): |\b(ENOTFOUND|EAI_AGAIN|ECONNREFUSED|ETIMEDOUT)\b|` +
	`can only install (with|packages when)|Missing: .* from lock file`)

// addOutput adds a line to the output of the step. If that drops an error message, the message moves to s.errors.
func (s *buildStep) addOutput(line string) {
	if len(s.output) == maxBuildLines && len(s.errors) < maxEarlyErrors && errorLine.MatchString(s.output[0]) {
		s.errors = append(s.errors, s.output[0])
	}
	s.output = appendLimited(s.output, line)
}

// buildLog is a writer that parses the output of a builder, in order to report progress and explain failures.
type buildLog struct {
	file     dockerfile.File
	progress Progress
	replacer *strings.Replacer

	mu sync.Mutex
	// partialLine is the output after the last line break.
	partialLine []byte
	lastLines   []string
	// steps holds the steps of BuildKit by their number.
	steps map[string]*buildStep
	// begun holds the steps that have started since the last report.
	begun []*buildStep
	// failed is the first step that failed. Without BuildKit, it is the running step.
	failed *buildStep
	// recent is the latest line of output, if it has not been reported yet.
	recent string
}

// newBuildLog returns a log for a build of files, which may be nil. For replace, see Build.Replace.
func newBuildLog(files *dockerfile.Context, progress Progress, replace ...string) *buildLog {
	l := &buildLog{progress: progress, replacer: strings.NewReplacer(replace...), steps: map[string]*buildStep{}}
	if files != nil {
		l.file = dockerfile.Parse(files.Text)
	}
	return l
}

// reportDuring calls run, and reports the progress of the build until run returns.
func (l *buildLog) reportDuring(run func() error) error {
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

// report reports the steps that have started. If withOutput is set, it also reports the latest line of output.
func (l *buildLog) report(withOutput bool) {
	var lines []i18n.Text

	l.mu.Lock()
	for _, s := range l.begun {
		if !s.shown {
			lines = append(lines, s.title())
			s.shown = true
		}
	}

	l.begun = nil

	if withOutput && l.recent != "" {
		lines = append(lines, i18n.Raw("  "+l.recent))
		l.recent = ""
	}
	l.mu.Unlock()

	for _, line := range lines {
		l.progress.report("%s", line.MapRaw(func(s string) string { return fmt.Sprintf("%.*s", buildLineWidth, s) }))
	}
}

// title returns the name of the step for the user. Names that come from the builder cannot be translated.
func (s *buildStep) title() i18n.Text {
	return i18n.Merge(s.name, i18n.Textf("looking for %s", s.base))
}

// Write parses each complete line of p, and keeps an incomplete last line for the next call. Lines end with CR or LF,
// and are cut to maxLineLength. It never fails.
func (l *buildLog) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()

	l.partialLine = append(l.partialLine, p...)
	for {
		end := bytes.IndexAny(l.partialLine, "\r\n")
		if end < 0 {
			l.partialLine = l.partialLine[:min(len(l.partialLine), maxLineLength)]
			return len(p), nil
		}

		if line := strings.TrimRight(l.replacer.Replace(string(l.partialLine[:end])), " \t"); line != "" {
			l.parseLine(line[:min(len(line), maxLineLength)])
		}

		l.partialLine = l.partialLine[end+1:]
	}
}

// appendLimited appends a line, and drops the oldest lines so that at most maxBuildLines remain.
func appendLimited(lines []string, line string) []string {
	return append(lines[max(0, len(lines)+1-maxBuildLines):], line)
}

// parseLine updates the log with one line of output.
func (l *buildLog) parseLine(line string) {
	l.lastLines = appendLimited(l.lastLines, line)

	if found := vertexLine.FindStringSubmatch(line); found != nil {
		l.parseVertexLine(found[1], found[2])
	} else if found := classicStep.FindStringSubmatch(line); found != nil && len(l.steps) == 0 {
		l.failed = l.newClassicStep(line, found[1], found[2])
		l.recent = ""
		l.begun = append(l.begun, l.failed)
	} else if l.failed != nil && len(l.steps) == 0 {
		l.failed.addOutput(line)
		l.recent = line
	} else if len(l.file) == 0 && len(l.steps) == 0 { // a builder without a Dockerfile
		l.recent = line
	}
}

// newClassicStep returns a step of the classic builder or of Podman. Their step numbers count all instructions, either
// of the whole file or of one stage.
func (l *buildLog) newClassicStep(name, stage, step string) *buildStep {
	s := &buildStep{name: name}
	position, _ := strconv.Atoi(step)

	stages, _ := strconv.Atoi(stage)
	if strings.HasPrefix(name, "STEP") {
		stages = 1
	}

	for n, i := range l.file {
		if i.Keyword == "FROM" {
			stages--
			if stages == 0 {
				position += n
			}
		}
	}

	if position >= 1 && position <= len(l.file) {
		i := l.file[position-1]
		s.line = i.Line
		if i.Keyword == "FROM" && len(i.Args) > 0 {
			s.base = i.Args[0]
		}
	}

	return s
}

// parseVertexLine updates the BuildKit step with the given number from the text of one of its lines.
func (l *buildLog) parseVertexLine(number, text string) {
	s := l.steps[number]
	switch output := vertexText.FindStringSubmatch(text); {
	case s == nil:
		l.steps[number] = l.newVertex(text)
		l.begun = append(l.begun, l.steps[number])
	case output != nil:
		s.addOutput(output[1])
		l.recent = output[1]
	case text == "CACHED":
		s.shown = true
	case strings.HasPrefix(text, "DONE"):
		s.shown = s.shown || s.base != "" || strings.Contains(s.name, "] FROM ") // these are never cached
	case strings.HasPrefix(text, "ERROR"):
		s.addOutput(text)
		l.failed = cmp.Or(l.failed, s)
	case text != s.name && strings.Contains(text, "B / "): // the download of a layer
		_, l.recent, _ = strings.Cut(text, " ")
	}
}

// newVertex returns a BuildKit step, and finds its line in the Dockerfile. Steps that are neither an instruction nor
// the lookup of a base image are not reported.
func (l *buildLog) newVertex(name string) *buildStep {
	s := &buildStep{name: name}
	if step := vertexStep.FindStringSubmatch(name); step != nil {
		n, _ := strconv.Atoi(step[2])
		s.line = l.file.LineOfStep(step[1], n)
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

// sourceLine matches the start of the Dockerfile excerpt in an error of buildx (solver/errdefs/source.go of BuildKit).
var sourceLine = regexp.MustCompile(`^[^\s#:]+:(\d+)$`)

// parseError matches a syntax error with its line, as engines before version 23 report it with both builders
// (parseError in frontend/dockerfile/instructions).
var parseError = regexp.MustCompile(`dockerfile parse error (?:on )?line (\d+): (.*)`)

// toError returns the error of a failed build, with the failed step and its last output.
func (l *buildLog) toError() *BuildError {
	_, _ = l.Write([]byte("\n"))

	l.mu.Lock()
	defer l.mu.Unlock()

	e := &BuildError{Reason: "the build failed", Output: l.lastLines}
	if s := l.failed; s != nil && s.base != "" {
		e.Line = s.line
		e.Output = s.output
		e.Reason = i18n.Textf("the base image %s could not be pulled; check its name, the network and docker login",
			s.base)
	} else if s != nil {
		e.Line = s.line
		e.Output = s.output
		e.Reason = i18n.Textf("the step %s failed", s.name)
		if s.errors != nil {
			e.Output = slices.Concat(s.errors, []string{"..."}, s.output)
		}
	}

	for _, line := range l.lastLines {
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
