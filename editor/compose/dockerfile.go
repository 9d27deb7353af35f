package compose

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/template"

	"github.com/roboconf/workbench/model/image"
)

// dockerfile is what a Dockerfile says about its image (Dockerfile reference).
type dockerfile struct {
	// stage is the one that is built.
	stage
	// images are the bases of all stages, and the images that they copy from.
	images []string
}

// stage is a stage of a build, with what it inherits from earlier ones.
type stage struct {
	base string // the image below it
	line int    // of its FROM; 0 if the file has none
	// env and args have the values of ENV and ARG.
	env, args map[string]instruction
	// exposed has one entry for each port.
	exposed             []instruction
	entrypoint, command instruction
}

// instruction is the text after a keyword, with its line.
type instruction struct {
	keyword, text string
	line          int
}

var (
	escapeDirective = regexp.MustCompile("(?mi)\\A(?:#.*=.*\n)*#\\s*escape\\s*=\\s*`")
	hereDocument    = regexp.MustCompile(`(?:^|[^<])<<-?["']?([A-Za-z_]\w*)`)
	// word matches a word that may have blanks in quotes or after a backslash.
	word = regexp.MustCompile(`(?:"(?:\\.|[^"\\])*"|'[^']*'|\\.|\S)+`)
)

// instructions splits a Dockerfile. It joins continued lines, and skips comments and here-documents.
func instructions(text string) (list []instruction) {
	escape := `\`
	if escapeDirective.MatchString(text) {
		escape = "`"
	}
	var documents []string // the words that end them
	joined, first := "", 0
	for n, line := range strings.Split(text+"\n.", "\n") {
		trimmed := strings.TrimSpace(line)
		if len(documents) > 0 {
			if trimmed == documents[0] {
				documents = documents[1:]
			}
			continue
		}
		if trimmed == "" || trimmed[0] == '#' {
			continue
		}
		line, continued := strings.CutSuffix(strings.TrimRight(line, " \t\r"), escape)
		if joined, first = joined+line, cmp.Or(first, n+1); continued {
			continue
		}
		keyword, rest, _ := strings.Cut(strings.TrimSpace(strings.ReplaceAll(joined, "\t", " ")), " ")
		i := instruction{strings.ToUpper(keyword), strings.TrimSpace(rest), first}
		if slices.Contains([]string{"RUN", "COPY", "ADD"}, i.keyword) {
			for _, m := range hereDocument.FindAllStringSubmatch(rest, -1) {
				documents = append(documents, m[1])
			}
		}
		list, joined, first = append(list, i), "", 0
	}
	return list
}

// parseDockerfile reads a Dockerfile for the given arguments of a build. target is "" for the last stage.
func parseDockerfile(text string, given map[string]string, target string) *dockerfile {
	d, global := &dockerfile{}, &stage{env: map[string]instruction{}, args: map[string]instruction{}}
	named, current := map[string]*stage{}, global
	for _, i := range instructions(text) {
		words := slices.DeleteFunc(strings.Fields(i.text), func(w string) bool { return strings.HasPrefix(w, "--") })
		switch {
		case i.keyword == "FROM" && len(words) > 0:
			next := stage{base: global.expand(words[0]), env: map[string]instruction{}}
			if earlier := named[strings.ToLower(next.base)]; earlier != nil {
				next = *earlier
				next.env, next.exposed = maps.Clone(next.env), slices.Clone(next.exposed)
			} else {
				d.images = append(d.images, next.base)
			}
			next.line, next.args = i.line, map[string]instruction{}
			if current = &next; len(words) > 2 {
				named[strings.ToLower(words[2])] = current
			}
		case i.keyword == "COPY":
			if _, from, found := strings.Cut(i.text, "--from="); found {
				from, _, _ = strings.Cut(from, " ")
				d.images = append(d.images, from)
			}
		default:
			current.apply(i, global, given)
		}
	}
	d.stage = *cmp.Or(named[strings.ToLower(target)], current)
	return d
}

// apply adds an instruction to a stage. global has the arguments before the first stage.
func (s *stage) apply(i instruction, global *stage, given map[string]string) {
	words := word.FindAllString(i.text, -1)
	switch i.keyword {
	case "ARG":
		for _, w := range words {
			name, value, assigned := strings.Cut(w, "=")
			if i.text = s.expand(value); !assigned {
				i.text = global.args[name].text
			}
			i.text = cmp.Or(given[name], i.text)
			s.args[name] = i
		}
	case "ENV":
		if len(words) > 1 && !strings.Contains(words[0], "=") {
			words = []string{words[0] + "=" + strings.Join(words[1:], " ")}
		}
		for _, w := range words {
			name, value, _ := strings.Cut(w, "=")
			i.text = s.expand(value)
			s.env[name] = i
		}
	case "EXPOSE":
		for _, i.text = range strings.Fields(s.expand(i.text)) {
			s.exposed = append(s.exposed, i)
		}
	case "ENTRYPOINT":
		s.entrypoint = i
	case "CMD":
		s.command = i
	}
}

// longestValue limits a value, because each line of a Dockerfile can double it.
const longestValue = 4096

// expand replaces the variables of a text and removes its quotes.
func (s *stage) expand(text string) string {
	if nesting(text) > deepest {
		return text
	}
	expanded, err := template.SubstituteWithOptions(text, func(name string) (string, bool) {
		value := cmp.Or(s.env[name].text, s.args[name].text)
		return value, value != ""
	}, template.WithoutLogging)
	if err != nil || len(expanded) > longestValue {
		expanded = text
	}
	return strings.NewReplacer(`"`, "", "'", "").Replace(expanded)
}

// plain returns a command with blanks between its words, also if it is a JSON array.
func (i instruction) plain() string {
	if words, is := image.Array(i.text); is {
		return strings.Join(words, " ")
	}
	return i.text
}

// startsS6 reports whether the entry point is that of s6-overlay.
func (s *stage) startsS6() bool {
	return s.entrypoint.plain() == "/init" ||
		s.entrypoint.line == 0 && (strings.Contains(s.base, "linuxserver/") || strings.Contains(s.base, "s6-overlay"))
}
