package recipe

import (
	"path"
	"regexp"
	"slices"
	"strings"

	"mvdan.cc/sh/v3/syntax"

	"github.com/roboconf/workbench/model/source"
)

// Command is a simple command of a script, outside of branches, loops and functions.
type Command struct {
	// Words are the program and its arguments, without quotes, and without wrappers such as exec.
	Words []string
	// Span covers the command with its assignments, without redirections.
	Span source.Span
	// Ampersand covers the & that sends the command to the background; it is empty if there is none.
	Ampersand source.Span
	// Last means that nothing follows in the script.
	Last bool
}

// SyntaxError returns why a shell cannot read a text, or nil if it can.
func SyntaxError(text string) error {
	if parseShell(text) != nil {
		return nil
	}
	_, err := syntax.NewParser().Parse(strings.NewReader(text), "")
	return err
}

// Commands returns the commands of a shell script in their order. It returns nothing if it cannot be parsed.
func Commands(text string) (list []Command) {
	if len(text) > maxParsedSize {
		return nil
	}

	file := parseShell(text)
	if file == nil {
		return nil
	}

	var add func(s *syntax.Stmt, c Command)
	add = func(s *syntax.Stmt, c Command) {
		if at := int(s.Semicolon.Offset()); s.Background {
			c.Ampersand = source.Span{Start: at, End: at + 1}
		}

		switch cmd := s.Cmd.(type) {
		case *syntax.BinaryCmd:
			first := c
			first.Last = c.Last && cmd.Op == syntax.Pipe
			add(cmd.X, first)
			if cmd.Op == syntax.AndStmt {
				add(cmd.Y, c)
			}
		case *syntax.CallExpr:
			c.Span = source.Span{Start: int(cmd.Pos().Offset()), End: int(cmd.End().Offset())}
			c.Words = commandWords(text, cmd.Args)
			if len(c.Words) > 0 {
				list = append(list, c)
			}
		}
	}

	for i, s := range file.Stmts {
		add(s, Command{Last: i == len(file.Stmts)-1})
	}

	return list
}

var quoteRemover = strings.NewReplacer(`"`, "", `'`, "")

// commandWords returns the words of a command, starting at the program, so without wrappers such as exec.
func commandWords(text string, args []*syntax.Word) (words []string) {
	for _, w := range args {
		word := quoteRemover.Replace(source.Span{Start: int(w.Pos().Offset()), End: int(w.End().Offset())}.Of(text))
		wrapper := slices.Contains([]string{"exec", "env", "nohup", "sudo"}, word) || strings.Contains(word, "=")
		if len(words) > 0 || !wrapper {
			words = append(words, word)
		}
	}

	return words
}

// commandLine returns the words as one line, with the folder removed from the program.
func (c Command) commandLine() string {
	return path.Base(c.Words[0]) + " " + strings.Join(c.Words[1:], " ") + " "
}

// The options in these patterns come from the manual page or the usage text of each program.
var (
	// daemonPattern matches commands that exit and leave a process behind.
	daemonPattern = regexp.MustCompile(`^(?:systemctl .*\b(?:re)?start|service \S+ (?:re)?start|startup\.sh` +
		`|(?:catalina\.sh|apachectl|apache2ctl|pg_ctl|pm2) (?:.* )?start|haproxy (?:.* )?-D|gunicorn (?:.* )?-D` +
		`|(?:mosquitto|memcached) (?:.* )?-d|(?:docker|podman) (?:run|compose .*up) (?:.* )?-d|setsid -f` +
		`|start-stop-daemon (?:.* )?(?:-b|--background)|.* --(?:daemonize(?:[ =]yes)?|daemon|fork|detach)) `)
	// foregroundOptionPattern matches options that keep such a program in the foreground.
	foregroundOptionPattern = regexp.MustCompile(`daemon +off|-D ?FOREGROUND|--daemonize[ =]no|--no-daemon| -X `)
	// forkingProgramPattern matches programs that go to the background unless an option prevents it.
	forkingProgramPattern = regexp.MustCompile(`^(?:nginx|apache2|httpd) `)
	// serverPattern matches commands that run until they get a signal.
	serverPattern = regexp.MustCompile(`^(?:python[\d.]* (?:-\w+ )*-m (?:http\.server|uvicorn|flask run)|gunicorn|uvicorn` +
		`|flask (?:.* )?run|php (?:.* )?-S|redis-server(?: --.*)? $|mysqld|mariadbd|mysqld_safe|postgres|memcached` +
		`|mosquitto|etcd|(?:npm|yarn) (?:run )?(?:start|dev)|catalina\.sh run|haproxy (?:.* )?-db` +
		`|tail (?:.* )?-[fF]|sleep (?:infinity|\d{4,}))(?: |$)`)
	// oneShotPattern matches options with which a server does one job and exits.
	oneShotPattern = regexp.MustCompile(` (?:--help|--version|--initialize\S*|--bootstrap|--single|--check-config|-[tTvVs]) `)
)

// Detaches reports whether the command exits while its server keeps running. For nginx, that also depends on its
// configuration.
func (c Command) Detaches() bool {
	line := c.commandLine()
	initScript := strings.HasPrefix(c.Words[0], "/etc/init.d/")
	return c.Ampersand.Len() > 0 || initScript ||
		(!foregroundOptionPattern.MatchString(line) &&
			(daemonPattern.MatchString(line) ||
				(forkingProgramPattern.MatchString(line) && !oneShotPattern.MatchString(line))))
}

// Blocks reports whether the command is a known server that does not exit by itself.
func (c Command) Blocks() bool {
	line := c.commandLine()
	return !c.Detaches() && !oneShotPattern.MatchString(line) &&
		(serverPattern.MatchString(line) ||
			(forkingProgramPattern.MatchString(line) && foregroundOptionPattern.MatchString(line)))
}

// serverWords are parts of every command for which Blocks is true or Source has a result.
var serverWords = []string{
	"python", "node", "corn", "flask", "php", "redis-server", "mysqld", "mariadbd", "postgres", "memcached",
	"mosquitto", "etcd", "npm", "yarn", "catalina", "haproxy", "tail", "sleep", "nginx", "apache2", "httpd",
}

// MayServe is a fast test without a parser. It is false if no command of a script is a server.
func MayServe(text string) bool {
	return slices.ContainsFunc(serverWords, func(word string) bool { return strings.Contains(text, word) })
}

var interpreterPattern = regexp.MustCompile(`^(?:python[\d.]*|node|nodejs) (?:-\S+ )*(\S+\.(?:py|m?js)) `)

// Source returns the name of the Python or JavaScript file that the command runs, without its folder. It returns "" if
// there is none.
func (c Command) Source() string {
	if m := interpreterPattern.FindStringSubmatch(c.commandLine()); m != nil {
		return path.Base(m[1])
	}
	return ""
}

var (
	servingCallPattern   = regexp.MustCompile(`\bserve_forever\(\)|\b(?:app|uvicorn)\.run\(|\.listen\(`)
	detachingCallPattern = regexp.MustCompile(`(?i)fork|daemoniz|detach`)
)

// Serves reports whether a program in Python or JavaScript runs a server in the foreground.
func Serves(text string) bool {
	return servingCallPattern.MatchString(text) && !detachingCallPattern.MatchString(text)
}
