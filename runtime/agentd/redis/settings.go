package redis

import (
	"cmp"
	"os"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// Command describes how the agent starts a program. The system cannot provide this for a server, because the server
// overwrites its arguments and variables with its title.
type Command struct {
	Args, Env []string
	Dir       string
}

// settings are the presumed settings of a server. They are guesses, because a script may stand between a command and
// its server.
type settings struct {
	logins   [][]string // the arguments of AUTH
	port     string
	volatile bool // there are no save points
}

var (
	wordPattern         = regexp.MustCompile(`"(?:[^"\\]|\\.)*"|'[^']*'|\S+`)
	fileNamePattern     = regexp.MustCompile(`[\w./-]*[./][\w-]+`)
	passwordNamePattern = regexp.MustCompile(`(?i)pass|auth`)
)

const (
	maxDepth    = 5 // the nesting of quotes and files within each other
	maxFileSize = 1 << 20
)

// readText returns the content of a small text file, and "" for any other file.
func readText(file string) string {
	if info, err := os.Stat(file); err != nil || !info.Mode().IsRegular() || info.Size() == 0 ||
		info.Size() > maxFileSize {
		return ""
	}

	if text, _ := os.ReadFile(file); !slices.Contains(text, 0) {
		return string(text)
	}

	return ""
}

// readSettings looks for directives of redis.conf in arguments, in variables, and in the files that these name.
func readSettings(commands []Command, read func(file string) string) (found settings) {
	for _, c := range commands {
		s := scanner{&found, c, read, map[string]bool{}}
		for _, v := range c.Env {
			name, value, _ := strings.Cut(v, "=")
			if passwordNamePattern.MatchString(name) {
				s.addLogin(value)
			}
			s.scanWords([]string{value}, 0)
		}
		s.scanWords(c.Args, 0)
	}

	return found
}

// scanner searches the words of one command for settings, and adds them to settings.
type scanner struct {
	*settings
	Command
	read func(file string) string
	seen map[string]bool // files
}

// addLogin adds a login, which consists of a password or of a user and a password. A shell may have replaced variables
// in it.
func (s scanner) addLogin(words ...string) {
	last := len(words) - 1
	for _, password := range []string{words[last], s.expandVariables(words[last])} {
		login := append(words[:last:last], password)
		known := slices.ContainsFunc(s.logins, func(l []string) bool { return slices.Equal(l, login) })
		if !known && password != "" && len(password) <= 4096 { // the server hangs up on very long ones
			s.logins = append(s.logins, login)
		}
	}
}

// expandVariables replaces $NAME and ${NAME:-DEFAULT} with the variables of the command.
func (s scanner) expandVariables(text string) string {
	return os.Expand(text, func(reference string) string {
		name, fallback, _ := strings.Cut(reference, ":")
		for _, v := range s.Env {
			if value, ok := strings.CutPrefix(v, name+"="); ok && value != "" {
				return value
			}
		}
		return strings.TrimPrefix(fallback, "-")
	})
}

// scanWords records the logins and the port that the words of a Redis command or configuration set, and whether they
// turn off saving. It also scans each word that contains white space as a text, and reads and scans the files that the
// other words name. depth is the current level of that nesting.
func (s scanner) scanWords(words []string, depth int) {
	previous := ""
	user := ""
	for _, w := range words {
		switch strings.ToLower(strings.TrimPrefix(previous, "--")) {
		case "requirepass":
			s.addLogin(w)
		case "user":
			user = w
		case "port":
			s.port = s.expandVariables(w)
		case "save":
			s.volatile = w == ""
		}

		if password, ok := strings.CutPrefix(w, ">"); ok && user != "" {
			s.addLogin(user, password)
		}

		previous = w

		if strings.ContainsAny(w, " \t\n") {
			s.scanText(w, depth+1)
		} else {
			s.scanFile(fileNamePattern.FindString(s.expandVariables(w)), depth+1)
		}
	}
}

func (s scanner) scanText(text string, depth int) {
	for line := range strings.Lines(text) {
		words := wordPattern.FindAllString(line, -1)
		if depth > maxDepth || len(words) == 0 || words[0][0] == '#' {
			continue
		}

		for n, w := range words {
			if len(w) > 1 && w[0] == w[len(w)-1] && (w[0] == '"' || w[0] == '\'') {
				unescaped, _ := strconv.Unquote(w)
				words[n] = cmp.Or(unescaped, w[1:len(w)-1])
			}
		}

		s.scanWords(words, depth)
	}
}

func (s scanner) scanFile(file string, depth int) {
	if !path.IsAbs(file) {
		file = path.Join(s.Dir, file)
	}

	if s.seen[file] {
		return
	}

	s.seen[file] = true
	text := strings.TrimRight(s.read(file), "\n")
	s.scanText(text, depth)
	if !strings.Contains(text, "\n") { // such as a secret of Compose
		s.addLogin(text)
	}
}
