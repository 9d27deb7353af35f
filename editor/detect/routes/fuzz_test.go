package routes

import (
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// The forms that the package nginx accepts. It gives no requests to a backend with another value.
var (
	acceptedPath   = regexp.MustCompile(`^(/|(/[A-Za-z0-9_.~@+-]+)+/?(=(/|(/[A-Za-z0-9_.~@+-]+)+/?))?)$`)
	acceptedOrigin = regexp.MustCompile(`^[A-Za-z0-9.-]+(:[0-9]{1,5})?(=(/[A-Za-z0-9_.-]+)+)?$`)
)

// FuzzFind replaces a file of an example with any text, and so reaches the parser of each kind of file.
func FuzzFind(f *testing.F) {
	var examples []files
	for _, table := range []map[string]example{proxyExamples, addressExamples, variableExamples} {
		for _, name := range slices.Sorted(maps.Keys(table)) {
			content := table[name].files
			for n, file := range slices.Sorted(maps.Keys(content)) {
				f.Add(uint(len(examples)), uint(n), content[file])
			}
			examples = append(examples, content)
		}
	}

	f.Fuzz(func(t *testing.T, example, file uint, text string) {
		content := maps.Clone(examples[example%uint(len(examples))])
		names := slices.Sorted(maps.Keys(content))
		content[names[file%uint(len(names))]] = text

		all, err := findParts(repository(content))
		if err != nil {
			return // the text has damaged a manifest
		}

		for _, b := range Find(all) {
			checkAccepted(t, b)
		}
	})
}

func checkAccepted(t *testing.T, b *Backend) {
	for _, p := range b.Paths {
		if !acceptedPath.MatchString(p.String()) {
			t.Errorf("the path %q is not valid", p)
		}
	}

	for _, origin := range b.Origins {
		if !acceptedOrigin.MatchString(origin) {
			t.Errorf("the origin %q is not valid", origin)
		}
	}

	for _, port := range b.DirectPorts {
		if !isRelayable(port) {
			t.Errorf("the direct port %d is not valid", port)
		}
	}
}

func FuzzScript(f *testing.F) {
	f.Add("const a = b + b, b = `${a}`; const c = {...c, [a]: c}")
	f.Add(`x({"/api": {target: dev ? "http://localhost:1" : env.A || 'b', rewrite: p => p.replace(/^\/[/]/, "")}})`)
	f.Add(strings.Repeat("([{", maxDepth) + "/* \xff")

	f.Fuzz(func(t *testing.T, text string) {
		lines := 1 + strings.Count(text, "\n")
		s := newScript(text, func(string) string { return "" })
		s.nodes.walk(func(e expression, index int) {
			if e[index].line < 1 || e[index].line > lines {
				t.Errorf("%q is on line %d of %d", e[index].text, e[index].line, lines)
			}

			s.properties(e[index:])
			if value := s.text(e[index:]); len(value) > maxValueSize {
				t.Errorf("a value has %d bytes", len(value))
			}
		})
	})
}

// FuzzRule checks that a rule keeps its prefixes, and only gives paths that a load balancer accepts.
func FuzzRule(f *testing.F) {
	f.Add("^/(api|auth)/.*", "http://localhost:5000/v1/$1", "^/api", "", true)
	f.Add("/api/:path*", "ws://[::1]:80", "^/api/(.*)", "/v2/$1", false)

	f.Fuzz(func(t *testing.T, pattern, target, from, to string, replacesPrefix bool) {
		r := rule{pattern: pattern, target: target, replacesPrefix: replacesPrefix, rewrite: &rewrite{from, to}}
		for _, prefix := range prefixesOf(pattern) {
			p, ok := r.pathFor(prefix)
			if ok && (!acceptedPath.MatchString(p.String()) || strings.TrimSuffix(p.Prefix, "/") != prefix) {
				t.Errorf("the prefix %q gives %q", prefix, p)
			}
		}
	})
}
