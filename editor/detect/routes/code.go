package routes

import (
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/detect"
)

// source is the code of a part, without the lines that are comments.
type source struct {
	*Part
	// folder is the part's own folder, relative to its project.
	folder string
	files  []string
	texts  map[string]string
}

// The limits of the code that is read for a part. A front end has many small files.
const maxFiles, maxBytes = 1500, 4 << 20

var (
	codeFile = regexp.MustCompile(`\.([cm]?[jt]sx?|vue|svelte|astro|html|py|go|java|kt|rb|php|properties|ya?ml)$|` +
		`(^|/)(\.env[\w.-]*|\.?env[._-]\w+|\w+\.env|(app-?)?(config|settings|env|default)\.json|Procfile)$`)
	// foreignFile matches tests, tools, the results of builds and third-party code.
	foreignFile = regexp.MustCompile(`(^|/)(\.[^/]+|node_modules|vendor|venv|site-packages|__tests__|__mocks__|mocks|tests?|` +
		`spec|e2e|cypress|migrations|dist|build|coverage)/|^(docs?|scripts|examples?)/|[._](test|spec|min|stories|cy)\.\w+$|` +
		`(^|/)(test_|conftest|playwright\.|cypress\.|vitest\.|jest\.|(docker-)?compose[.-]|\.env\.test)|lock\.`)
	commentLine = regexp.MustCompile(`(?m)^[ \t]*(//|#|/?\*|<!--).*`)
)

func readSource(p *Part) *source {
	s := &source{Part: p, folder: ".", texts: map[string]string{}}
	if p.Folder != p.Dir {
		s.folder = path.Clean(strings.TrimPrefix(p.Folder, p.Dir+"/"))
	}

	// The part's own files come before those of a workspace, and files near the root before others.
	rank := func(name string) int {
		if s.folder != "." && !strings.HasPrefix(name, s.folder+"/") {
			return 100 + strings.Count(name, "/")
		}
		return strings.Count(name, "/")
	}
	names := slices.Clone(p.Project.Files)
	slices.SortStableFunc(names, func(a, b string) int { return rank(a) - rank(b) })

	size := 0
	for _, name := range names {
		if len(s.files) == maxFiles || size > maxBytes {
			break
		}

		if codeFile.MatchString(name) && !foreignFile.MatchString(name) {
			s.files = append(s.files, name)
			s.texts[name] = commentLine.ReplaceAllString(p.Project.Code(name), "")
			size += len(s.texts[name])
		}
	}

	s.addVariables()

	return s
}

// variablesFile is the name under which a source has the values of Part.Variables.
const variablesFile = ""

func (s *source) addVariables() {
	s.files = slices.Insert(s.files, 0, variablesFile)
	for _, name := range slices.Sorted(maps.Keys(s.Variables)) {
		s.texts[variablesFile] += s.Variables[name] + "\n"
	}
}

// read returns a file, and makes the model depend on it, so that a change of the file updates the routes.
func (s *source) read(file string) string {
	s.dependOn(file)
	return s.Project.Code(file)
}

func (s *source) dependOn(file string) {
	if s.Project.OnRead != nil && file != variablesFile {
		s.Project.OnRead(file)
	}
}

// glob returns the files in the part's own folder that match a pattern.
func (s *source) glob(pattern string) []string { return s.Project.Glob(path.Join(s.folder, pattern)) }

// search returns the matches of a pattern in the files that contain hint. The hint saves running the pattern.
func (s *source) search(hint string, pattern *regexp.Regexp) (matches []detect.Match) {
	for _, file := range s.files {
		text := s.texts[file]
		if !strings.Contains(text, hint) {
			continue
		}

		for _, at := range pattern.FindAllStringSubmatchIndex(text, 100) {
			m := detect.Match{At: placeAt(file, text, at[0])}
			for n := 0; n < len(at); n += 2 {
				m.Groups = append(m.Groups, text[max(at[n], 0):max(at[n+1], 0)])
			}
			matches = append(matches, m)
		}
	}

	return matches
}

// contains reports whether the code has a text.
func (s *source) contains(text string) bool {
	return slices.ContainsFunc(s.files, func(file string) bool { return strings.Contains(s.texts[file], text) })
}

// localAddress matches an address of a developer's computer. Its groups are the host and the port.
var localAddress = regexp.MustCompile(
	`(localhost|127\.0\.0\.1|0\.0\.0\.0|\b192\.168\.\d+\.\d+|location\.hostname)(?:\}|\s*\+\s*["'])?:(\d{4,5})\b`)

// mention is an address in the code.
type mention struct {
	address
	at detect.Place
}

// localAddresses returns each mention of an address of a developer's computer.
func (s *source) localAddresses() (all []mention) {
	for _, hint := range []string{"localhost:", "127.0.0.1:", "0.0.0.0:", "192.168.", "location.hostname"} {
		for _, m := range s.search(hint, localAddress) {
			a := address{host: strings.Replace(m.Groups[1], "location.hostname", "localhost", 1), port: parsePort(m.Groups[2])}
			if strings.HasPrefix(m.Groups[0], hint) && a.port != 0 && !otherProducts[a.port] {
				all = append(all, mention{a, m.At})
			}
		}
	}

	return all
}

// otherProducts has the usual ports of databases, brokers and other tools that developers run beside their own servers.
var otherProducts = map[uint16]bool{
	1025: true, 1433: true, 1883: true, 3306: true, 4317: true, 4318: true, 5432: true, 5433: true, 5434: true,
	5672: true, 6333: true, 6379: true, 6380: true, 7545: true, 7700: true, 8025: true, 8545: true, 9092: true,
	9099: true, 9200: true, 9229: true, 11211: true, 11434: true, 15672: true, 27017: true, 54321: true,
}
