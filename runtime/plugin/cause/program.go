package cause

import (
	"cmp"
	"regexp"
	"strings"
	"sync"
	"unicode"
)

// Kind says how certain it is that a line explains why a program has failed.
type Kind uint8

// These are the kinds of findings, from the least certain to the most certain.
const (
	Nothing   Kind = iota // the program has printed nothing
	LastLine              // the last line that is neither part of a stack trace nor a note of a launcher
	Logged                // a line near the end that is marked as an error
	Exception             // an exception or a panic near the end
)

// Finding is the line of output that best explains why a program has failed. Text has no control characters.
type Finding struct {
	Kind Kind
	Text string
}

// These constants limit how many ordinary lines may follow an exception or a logged error. If more lines follow, the
// program has continued, so that the finding does not explain its failure.
const (
	maxLinesAfterException = 12
	maxLinesAfterLogged    = 4
)

const maxFindingLength = 300 // characters

// Finder searches the output of a program, written in any language, for the reason of its failure. The zero value is
// ready to use.
type Finder struct {
	// These fields hold the most recent line of each sort. An ordinary line is neither an exception nor noise, such as
	// a stack trace.
	last, ordinary, logged, exception string
	// These fields count the ordinary lines since the last logged error and since the last exception.
	sinceLogged, sinceException int
	// expectsException means that the next line that is not indented is an exception.
	expectsException bool
	// continuationLines is the number of following lines that still belong to the exception.
	continuationLines int
}

// patterns holds the regular expressions that classify lines of output.
type patterns struct{ escapes, exception, ruby, announces, noise, logged, goTime *regexp.Regexp }

var compiledPatterns = sync.OnceValue(func() patterns {
	anyOf := func(list ...string) *regexp.Regexp { return regexp.MustCompile(strings.Join(list, "|")) }
	return patterns{
		escapes: regexp.MustCompile("\x1b(\\[[0-?]*[ -/]*[@-~]|\\][^\a\x1b]*(\a|\x1b\\\\)?)"), // ECMA-48: CSI and OSC
		exception: anyOf( // the groups capture the text of the exception
			// Python, Node.js, Java, .NET, Rails
			`^(?:Uncaught |Caused by: |Exception in thread "[^"]*" |Unhandled exception\. |\s*[|⨯] )?`+
				`((?:[\w$]+(?:\.|::))*[\w$]*(?:Error|Exception)(?: \[\w+\])?(?::.*| \(.*\):)?)$`,
			`^((?:panic|fatal error): .*)`, `http: (panic) serving \S+(: .*)`, // Go
			`^(?:\[[^\]]*\] |NOTICE: PHP message: )?(?:PHP )?(?:Fatal error: +(?:Uncaught )?(.*)|(Parse error: .*))`,
			`^! Unable to load application: (.*)`, // Puma
			`^npm (?:ERR!|error) (Missing script: .*|missing script: .*|enoent Could not read .*)`),
		ruby: regexp.MustCompile(`^\S+:\d+:in .*?': (.*) \(([A-Z][\w:]*)\)$`),
		announces: anyOf(`Traceback \(most recent call last\):$`, `^  File ".*", line \d+`, // Python
			`^ +throw er; // Unhandled 'error' event$`, // Node.js
			`^Description:$`), // the failure analysis of Spring Boot
		noise: anyOf(`^\s`, `^[}\])]`, `^Node\.js v\d`, `^Require stack:`, `^- /`, `^> `, `^\$ `,
			`^npm (ERR!|error|notice|warn|WARN)`, `^error Command failed`, `^info Visit `, `^\[nodemon\]`, `ELIFECYCLE`,
			`^During handling of the above`, `^The above exception was`, `^gunicorn\.errors\.HaltServer`,
			`\] \[(INFO|ERROR)\] (Worker|Booting worker|Shutting down|Reason: |Exception in worker)`, // gunicorn
			`\] \[\d+\] \[(INFO|DEBUG)\] `, // its master keeps logging after a worker has failed
			`^(INFO|ERROR): +(Application s|Waiting for|Child process|Stopping|Finished server)`, // uvicorn
			`^goroutine \d+ `, `^[\w./*()\[\]-]+\((0x|\{|\.\.\.|\)).*$`, `^created by `,
			`^\[signal `, `^exit status \d+$`,
			`^(PHP )?Stack trace:`, `^#\d+ `, `^\S+:\d+:in [`+"`"+`'][^']*'$`, `^make(\[\d+\])?: \*\*\*`),
		logged: anyOf(`\b(ERROR|FATAL|CRITICAL|PANIC)\b`,
			`(?i:\b(error|fatal|emerg)[:\]]|level"?[=:]"?(error|fatal))`),
		goTime: regexp.MustCompile(`^\d{4}/\d\d/\d\d \d\d:\d\d:\d\d(\.\d+)? `), // log.LstdFlags
	}
})

// Add examines the next line of the output. The caller must have masked the secrets in the line.
func (f *Finder) Add(line string) {
	p := compiledPatterns()
	line = strings.TrimRight(p.escapes.ReplaceAllString(line[:min(len(line), maxLineBytes)], ""), " \t\r")
	if line == "" {
		return
	}

	f.last = line
	indented := line[0] == ' ' || line[0] == '\t'
	switch text := parseException(line); {
	case p.announces.MatchString(line):
		f.expectsException = true
	case f.continuationLines > 0:
		f.continuationLines--
		field, _, _ := strings.Cut(strings.TrimSpace(line), " [type=") // the input follows, and may contain secrets
		f.exception += ": " + field
	case text != "":
		f.recordException(text)
	case isStackFrame(line) && f.ordinary != "" && (f.exception == "" || f.sinceException > maxLinesAfterLogged):
		f.recordException(f.ordinary) // a stack follows it
	case p.noise.MatchString(line):
		f.expectsException = f.expectsException && indented
	case f.expectsException:
		f.recordException(line)
	default:
		f.ordinary = line
		f.sinceLogged++
		f.sinceException++
		if p.logged.MatchString(line) {
			f.logged = line
			f.sinceLogged = 0
		}
	}
}

// parseException returns the text of the exception that begins on a line, or "" if there is none.
func parseException(line string) string {
	if m := compiledPatterns().ruby.FindStringSubmatch(line); m != nil {
		return m[2] + ": " + m[1]
	}

	if m := compiledPatterns().exception.FindStringSubmatch(line); m != nil {
		return strings.Join(m[1:], "")
	}

	return ""
}

// recordException stores an exception as the most recent one.
func (f *Finder) recordException(exception string) {
	f.exception = strings.TrimSuffix(exception, ":")
	f.sinceException = 0
	f.expectsException = false

	if strings.HasPrefix(exception, "pydantic") && strings.Contains(exception, " validation error") {
		f.continuationLines = 2 // the first field, and what is wrong with it
	}
}

// Finding returns the best explanation among the lines that were added so far.
func (f *Finder) Finding() Finding {
	goTime := compiledPatterns().goTime
	switch {
	case f.exception != "" && f.sinceException <= maxLinesAfterException:
		return Finding{Exception, sanitizeLine(f.exception)}
	case f.logged != "" && f.sinceLogged <= maxLinesAfterLogged &&
		(f.sinceLogged == 0 || !goTime.MatchString(f.ordinary)):
		return Finding{Logged, sanitizeLine(goTime.ReplaceAllString(f.logged, ""))}
	case f.last != "": // log.Fatal does not mark its line as an error
		return Finding{LastLine, sanitizeLine(goTime.ReplaceAllString(cmp.Or(f.ordinary, f.last), ""))}
	}

	return Finding{}
}

// sanitizeLine turns a text into a single line of limited length without control characters.
func sanitizeLine(text string) string {
	letters := []rune(strings.Join(strings.Fields(text), " "))
	for n, r := range letters {
		if unicode.IsControl(r) || unicode.Is(unicode.Bidi_Control, r) {
			letters[n] = unicode.ReplacementChar
		}
	}

	if len(letters) > maxFindingLength {
		return string(letters[:maxFindingLength]) + "…"
	}

	return string(letters)
}

// missingVariablePattern matches the messages about a variable that is not set. Each alternative has one group, which
// captures the name of the variable.
var missingVariablePattern = sync.OnceValue(func() *regexp.Regexp {
	const name = `["'` + "`" + `]?\b([A-Z][A-Z0-9_]{2,})\b["'` + "`" + `]?`
	return regexp.MustCompile(strings.Join([]string{
		`KeyError: (?:key not found: )?` + name + `$`,      // Python, Ruby
		`UndefinedValueError: ` + name,                     // python-decouple
		`The ` + name + ` setting must not be empty`,       // Django
		`Could not resolve placeholder ` + name,            // Spring
		`for \w*(?:Settings|Config): (\w+): [Ff]ield requ`, // pydantic-settings
		`[Ss]et the ` + name + ` env`,                      // django-environ
		name + `: (?:parameter (?:null or )?not set|unbound variable)`,
		name + `(?: env\w*(?: var\w*)?)? (?:is |was )?(?:not set|unset|must be set)`,
		name + ` env\w*(?: var\w*)? (?:is |was )?(?:not defined|required|missing)`,
		`\b([A-Z0-9]+_[A-Z0-9_]+) is (?:required|missing)`,
		`(?i:missing (?:required )?env\w*(?: var\w*)?|env\w* var\w* not (?:found|set)):? ` + name,
	}, "|"))
})

// MissingVariable returns the name of the variable that the program lacks, or "" if the finding names none.
func (f Finding) MissingVariable() string {
	if m := missingVariablePattern().FindStringSubmatch(f.Text); m != nil {
		return strings.ToUpper(strings.Join(m[1:], ""))
	}
	return ""
}

// DatabaseProblem is a reason why a program cannot use its database.
type DatabaseProblem uint8

// These are the problems that Finding.DatabaseProblem recognizes.
const (
	NoDatabaseProblem DatabaseProblem = iota
	RefusedPassword
	MissingTable
	NoLocalServer
)

// databaseProblemPattern matches the messages of PostgreSQL, MySQL, SQLite and their drivers. It has one group for each
// DatabaseProblem, in the order of the constants.
var databaseProblemPattern = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`(password authentication failed for user|Access denied for user .*using password)|` +
		`(no such table|relation \S+ does not exist|Table \S+ doesn't exist)|` +
		`((?:127\.0\.0\.1|::1\]?|localhost)(?::|\W+port )(?:5432|3306|6379|27017)\b)`)
})

// DatabaseProblem returns the problem that the finding names.
func (f Finding) DatabaseProblem() DatabaseProblem {
	for n, group := range databaseProblemPattern().FindStringSubmatch(f.Text) {
		if n > 0 && group != "" {
			return DatabaseProblem(n)
		}
	}
	return NoDatabaseProblem
}

// portInUsePattern matches the messages for EADDRINUSE of the C libraries, Node.js, gunicorn and Spring Boot.
var portInUsePattern = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`(?i)EADDRINUSE|(address|connection|port \d+) (is |was )?(already )?in use`)
})

// PortInUse reports whether a line says that a port could not be opened because another socket uses it.
func PortInUse(line string) bool { return portInUsePattern().MatchString(line) }

// processOneRefusal matches what init systems print when they are not process 1, such as s6-overlay-suexec.
var processOneRefusal = regexp.MustCompile(`(?i)\b(?:only run as|must (?:be|run as|be run as)) (?:pid|process) ?(?:no )?1\b`)

// NeedsProcessOne reports whether the program has refused to run because it is not process 1.
func (f Finding) NeedsProcessOne() bool { return processOneRefusal.MatchString(f.Text) }
