package cause

import (
	"cmp"
	"regexp"
	"strings"
	"sync"
	"unicode"
)

// Kind says how certain it is that a line tells why a program has failed.
type Kind uint8

// The kinds of findings, from the least certain.
const (
	Nothing   Kind = iota // the program has printed nothing
	LastLine              // its last line that is no part of a stack, and no note of a launcher
	Logged                // a line near the end that is marked as an error
	Exception             // an exception or a panic near the end
)

// Finding is the line that tells best why a program has failed. Text has no control characters.
type Finding struct {
	Kind Kind
	Text string
}

// How many ordinary lines may follow a finding. After more, the program has gone on.
const (
	afterException = 12
	afterLogged    = 4
)

const maxFinding = 300 // characters

// Finder reads the output of a program in any language. The zero value has read nothing.
type Finder struct {
	last, ordinary, logged, exception string
	sinceLogged, sinceException       int  // ordinary lines
	expects                           bool // the next line that is not indented is an exception
	continues                         int  // lines that belong to the exception
}

type patterns struct{ escapes, exception, ruby, announces, noise, logged, goTime *regexp.Regexp }

var known = sync.OnceValue(func() patterns {
	anyOf := func(list ...string) *regexp.Regexp { return regexp.MustCompile(strings.Join(list, "|")) }
	return patterns{
		escapes: regexp.MustCompile("\x1b(\\[[0-?]*[ -/]*[@-~]|\\][^\a\x1b]*(\a|\x1b\\\\)?)"), // ECMA-48: CSI and OSC
		exception: anyOf( // the groups have the text
			// Python, Node.js, Java, .NET, Rails
			`^(?:Uncaught |Caused by: |Exception in thread "[^"]*" |Unhandled exception\. |\s*[|⨯] )?`+
				`((?:[\w$]+(?:\.|::))*[\w$]*(?:Error|Exception)(?: \[\w+\])?(?::.*| \(.*\):)?)$`,
			`^((?:panic|fatal error): .*)`, `http: (panic) serving \S+(: .*)`, // Go
			`^(?:\[[^\]]*\] |NOTICE: PHP message: )?(?:PHP )?(?:Fatal error: +(?:Uncaught )?(.*)|(Parse error: .*))`,
			`^! Unable to load application: (.*)`, // Puma
			`^npm (?:ERR!|error) (Missing script: .*|missing script: .*|enoent Could not read .*)`),
		ruby: regexp.MustCompile(`^\S+:\d+:in .*?': (.*) \(([A-Z][\w:]*)\)$`),
		announces: anyOf(`Traceback \(most recent call last\):$`, `^  File ".*", line \d+`, // Python
			`^Description:$`), // the failure analysis of Spring Boot
		noise: anyOf(`^\s`, `^[}\])]`, `^Node\.js v\d`, `^Require stack:`, `^- /`, `^> `, `^\$ `,
			`^npm (ERR!|error|notice|warn|WARN)`, `^error Command failed`, `^info Visit `, `^\[nodemon\]`, `ELIFECYCLE`,
			`^During handling of the above`, `^The above exception was`, `^gunicorn\.errors\.HaltServer`,
			`\] \[(INFO|ERROR)\] (Worker|Booting worker|Shutting down|Reason: |Exception in worker)`, // gunicorn
			`^(INFO|ERROR): +(Application s|Waiting for|Child process|Stopping|Finished server)`,     // uvicorn
			`^goroutine \d+ `, `^[\w./*()\[\]-]+\((0x|\{|\.\.\.|\)).*$`, `^created by `,
			`^\[signal `, `^exit status \d+$`,
			`^(PHP )?Stack trace:`, `^#\d+ `, `^\S+:\d+:in [`+"`"+`'][^']*'$`, `^make(\[\d+\])?: \*\*\*`),
		logged: anyOf(`\b(ERROR|FATAL|CRITICAL|PANIC)\b`,
			`(?i:\b(error|fatal|emerg)[:\]]|level"?[=:]"?(error|fatal))`),
		goTime: regexp.MustCompile(`^\d{4}/\d\d/\d\d \d\d:\d\d:\d\d(\.\d+)? `), // log.LstdFlags
	}
})

// Add adds a line whose secrets are masked.
func (f *Finder) Add(line string) {
	p := known()
	line = strings.TrimRight(p.escapes.ReplaceAllString(line[:min(len(line), maxLine)], ""), " \t\r")
	if line == "" {
		return
	}

	f.last = line
	indented := line[0] == ' ' || line[0] == '\t'
	switch text := exceptionIn(line); {
	case p.announces.MatchString(line):
		f.expects = true
	case f.continues > 0:
		f.continues--
		field, _, _ := strings.Cut(strings.TrimSpace(line), " [type=") // the input follows, which may have secrets
		f.exception += ": " + field
	case text != "":
		f.found(text)
	case isFrame(line) && f.ordinary != "" && (f.exception == "" || f.sinceException > afterLogged):
		f.found(f.ordinary) // a stack follows it
	case p.noise.MatchString(line):
		f.expects = f.expects && indented
	case f.expects:
		f.found(line)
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

// exceptionIn returns the exception that a line begins; "" for none.
func exceptionIn(line string) string {
	if m := known().ruby.FindStringSubmatch(line); m != nil {
		return m[2] + ": " + m[1]
	}

	if m := known().exception.FindStringSubmatch(line); m != nil {
		return strings.Join(m[1:], "")
	}

	return ""
}

func (f *Finder) found(exception string) {
	f.exception = strings.TrimSuffix(exception, ":")
	f.sinceException = 0
	f.expects = false

	if strings.HasPrefix(exception, "pydantic") && strings.Contains(exception, " validation error") {
		f.continues = 2 // the first field, and what is wrong with it
	}
}

// Finding returns the result for the lines so far.
func (f *Finder) Finding() Finding {
	goTime := known().goTime
	switch {
	case f.exception != "" && f.sinceException <= afterException:
		return Finding{Exception, plain(f.exception)}
	case f.logged != "" && f.sinceLogged <= afterLogged && (f.sinceLogged == 0 || !goTime.MatchString(f.ordinary)):
		return Finding{Logged, plain(goTime.ReplaceAllString(f.logged, ""))}
	case f.last != "": // log.Fatal has no mark
		return Finding{LastLine, plain(goTime.ReplaceAllString(cmp.Or(f.ordinary, f.last), ""))}
	}

	return Finding{}
}

// plain returns a text as a short line without control characters.
func plain(text string) string {
	letters := []rune(strings.Join(strings.Fields(text), " "))
	for n, r := range letters {
		if unicode.IsControl(r) || unicode.Is(unicode.Bidi_Control, r) {
			letters[n] = unicode.ReplacementChar
		}
	}

	if len(letters) > maxFinding {
		return string(letters[:maxFinding]) + "…"
	}

	return string(letters)
}

// missing matches the messages for a variable that is not set. Each has one group, with its name.
var missing = sync.OnceValue(func() *regexp.Regexp {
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

// MissingVariable returns the name of the variable that the program lacks; "" if the finding names none.
func (f Finding) MissingVariable() string {
	if m := missing().FindStringSubmatch(f.Text); m != nil {
		return strings.ToUpper(strings.Join(m[1:], ""))
	}
	return ""
}

// DatabaseProblem is why a program cannot use its database.
type DatabaseProblem uint8

// The problems that DatabaseProblem knows.
const (
	NoDatabaseProblem DatabaseProblem = iota
	RefusedPassword
	MissingTable
	NoLocalServer
)

// databaseProblems has a group for each problem, with the words of PostgreSQL, MySQL, SQLite and their drivers.
var databaseProblems = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`(password authentication failed for user|Access denied for user .*using password)|` +
		`(no such table|relation \S+ does not exist|Table \S+ doesn't exist)|` +
		`((?:127\.0\.0\.1|::1\]?|localhost)(?::|\W+port )(?:5432|3306|6379|27017)\b)`)
})

// DatabaseProblem returns the problem that the finding names.
func (f Finding) DatabaseProblem() DatabaseProblem {
	for n, group := range databaseProblems().FindStringSubmatch(f.Text) {
		if n > 0 && group != "" {
			return DatabaseProblem(n)
		}
	}
	return NoDatabaseProblem
}

// portInUse matches EADDRINUSE in the words of the C libraries, of Node.js, gunicorn and Spring Boot.
var portInUse = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`(?i)EADDRINUSE|(address|connection|port \d+) (is |was )?(already )?in use`)
})

// PortInUse reports whether a line says that a port could not be opened, because another socket has it.
func PortInUse(line string) bool { return portInUse().MatchString(line) }
