package traceback

import (
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"
)

// Role is the part that a line has in an error.
type Role int

// The roles.
const (
	None Role = iota
	Begins
	Continues
)

// An error is complete after a pause in the output, or after a number of lines that are not part of it.
const (
	longestPause = 2 * time.Second
	longestGap   = 4
)

// Scanner groups the output lines of one program into errors. An error consists of a message, its stack, and the stacks
// of its causes. The zero value is ready to use.
type Scanner struct {
	inError      bool
	lastTime     time.Time
	gap          int  // the number of lines since the last line of the error
	expectsStack bool // a following exception or traceback would belong to the error
	inTraceback  bool // the scanner is in a Python traceback, which ends with its exception
}

type errorPatterns struct{ level, exception, stack *regexp.Regexp }

var patterns = sync.OnceValue(func() errorPatterns {
	const bad = `(error|fatal|crit|critical|panic|severe|alert|emerg)`
	return errorPatterns{
		// Only the first log level in a line counts, and only an error level fills a group.
		level: regexp.MustCompile(`(?:^|[\s\[.|<])(?:` + strings.ToUpper(bad) + `|INFO|DEBUG|WARN|WARNING|LOG|NOTICE)` +
			`(?:[\s\]:/|>]|$)|[\[:]` + bad +
			`\]|(?i:(?:level|levelname|severity)"?[=:] ?"?(?:` + bad + `|([56]0)|\w+)\b)`),
		exception: regexp.MustCompile(`^(?:[\w$.:\\]*(?:Error|Exception)(?:: |$| \(| \[)|Exception in thread |` +
			`(?:panic|fatal error|error|fatal): )|http: panic serving |panic recovered|(?:Fatal|Parse) error: |` +
			`^\S+:\d+:in .* \([A-Z][\w:]*\)$| - [\w:]+Error - `),
		stack: regexp.MustCompile(`^[\s|]+(?:at |from |File ")|^#\d+ |\.go:\d+(?: \+0x\w+| \(0x\w+\))?$|:\d+:in `),
	}
})

var (
	// Each line with an error level or an exception contains one of errorMarkers.
	errorMarkers = strings.Fields(`rror ERROR xception atal FATAL anic PANIC crit CRIT SEVERE
		alert ALERT emerg EMERG l":5 l":6 :in`)
	// chainPrefixes start the lines between two tracebacks of one error (Python, Lib/traceback.py).
	chainPrefixes = []string{"During handling of the above", "The above exception was"}
	// stackPrefixes start the other lines of a stack.
	stackPrefixes = []string{" ", "\t", causedBy, "goroutine ", "Stack trace:", "#"}
)

// expectedErrors are the errors that the health checks of the packages haproxy and postgresql cause during a normal
// start.
var expectedErrors = []string{"backend 'check:", "FATAL:  the database system is starting up"}

const causedBy = "Caused by: "

// IsCause reports whether a line begins the stack of the cause of a Java exception.
func IsCause(text string) bool { return strings.HasPrefix(text, causedBy) }

// Scan consumes the next line, which was printed at the given time, and returns its role.
func (s *Scanner) Scan(text string, at time.Time) Role {
	if at.Sub(s.lastTime) > longestPause || s.gap > longestGap {
		*s = Scanner{}
	}

	role := s.roleOf(text)
	s.gap++
	if role != None {
		s.inError = true
		s.lastTime = at
		s.gap = 0
	}

	return role
}

// roleOf returns whether a log line begins an error, continues the current error, or belongs to none. It also updates
// whether the scanner is in a Python traceback or expects a stack, so lines must be passed once and in order.
func (s *Scanner) roleOf(text string) Role {
	starts := func(prefix string) bool { return strings.HasPrefix(text, prefix) }

	indented := starts(" ") || starts("\t")
	awaited := s.expectsStack
	level, exception := classify(text)
	frame, named := Find(text)
	switch {
	case strings.HasSuffix(text, "Traceback (most recent call last):"):
		s.inTraceback = true
		s.expectsStack = false
		return continuesIf(awaited || (s.inError && indented))
	case s.inTraceback:
		s.inTraceback = indented || text == ""
		return Continues
	case s.inError && slices.ContainsFunc(chainPrefixes, starts):
		s.expectsStack = true
		return Continues
	case exception:
		s.expectsStack = false
		return continuesIf(awaited && !level)
	case level && !(s.inError && indented), named && frame.End-frame.Start == len(text):
		// Node.js begins with the place
		s.expectsStack = true
		return Begins
	case named && patterns().stack.MatchString(text):
		// a SyntaxError has no heading
		s.expectsStack = false
		s.inTraceback = frame.syntax == pythonSyntax
		return continuesIf(awaited || (s.inError && !s.inTraceback))
	case s.inError && s.gap == 0 && (text == "" || slices.ContainsFunc(stackPrefixes, starts)):
		return Continues
	}

	return None
}

func continuesIf(belongs bool) Role {
	if belongs {
		return Continues
	}
	return Begins
}

// classify reports whether a line has an error log level, and whether it is the message of an exception.
func classify(text string) (level, exception bool) {
	text = text[:min(len(text), 300)]
	has := func(part string) bool { return strings.Contains(text, part) }
	if !slices.ContainsFunc(errorMarkers, has) || slices.ContainsFunc(expectedErrors, has) {
		return false, false
	}

	groups := patterns().level.FindStringSubmatch(text)
	return groups != nil && strings.Join(groups[1:], "") != "", patterns().exception.MatchString(text)
}
