package routes

import (
	"path"
	"regexp"
	"strings"

	"github.com/roboconf/workbench/editor/detect"
)

// rule is a line of a front end's proxy settings.
type rule struct {
	at detect.Place
	// pattern selects the paths. It is a prefix, which may end with a wildcard, or a simple regular expression.
	pattern string
	// target is the address of the server, or contains unknown.
	target string
	// replacesPrefix is set if the path of the target replaces the prefix. Otherwise it is put before the whole path.
	replacesPrefix bool
	// rewrite is applied to the path first.
	rewrite *rewrite
}

// rewrite replaces what a regular expression matches. The pattern is unknown for code that cannot be read.
type rewrite struct{ pattern, replacement string }

// proxyFiles lists the files with proxy settings, relative to the folder of the front end. If two of them name a path,
// the first one counts, so those for development come first.
var proxyFiles = []struct {
	patterns string
	read     func(f *frontEnd, file string) []rule
}{
	{"vite.config.* svelte.config.* astro.config.* quasar.conf*.* rsbuild.config.*", readScript},
	{"vue.config.* webpack*.[cmjt]*s config/webpack*.js craco.config.* rspack.config.* gatsby-config.*", readScript},
	{"proxy.conf*.* proxy.json src/proxy.conf*.* .proxyrc .proxyrc.*", readScript},
	{"src/setupProxy.*", readScript},
	{"next.config.* nuxt.config.*", readScript},
	{"package.json", readScript},
	{"*nginx*.conf* nginx/*.conf* .nginx/*.conf* docker/*.conf* conf/*.conf* default.conf*", readNginx},
	{"Caddyfile", readCaddyfile},
	{"vercel.json", readScript},
	{"netlify.toml", readNetlify},
	{"_redirects public/_redirects static/_redirects", readRedirects},
}

// readRules returns the rules of all proxy settings of a front end.
func (f *frontEnd) readRules() (rules []rule) {
	for _, kind := range proxyFiles {
		for pattern := range strings.FieldsSeq(kind.patterns) {
			for _, file := range f.glob(pattern) {
				rules = append(rules, kind.read(f, file)...)
			}
		}
	}

	return rules
}

// readScript returns the rules in settings that are JavaScript or JSON. The tools share their forms, because most of
// them pass the settings on to the library http-proxy.
func readScript(f *frontEnd, file string) (rules []rule) {
	s := newScript(f.read(file), f.developmentValue)
	add := func(line int, patterns []string, r rule) {
		if strings.HasPrefix(r.target, "/") { // it leads to another page of the front end
			return
		}

		r.at = detect.Place{File: file, Line: line}
		for _, pattern := range patterns {
			if isPathPattern(pattern) {
				r.pattern = pattern
				rules = append(rules, r)
			}
		}
	}

	s.nodes.walk(func(e expression, index int) {
		if isProxyCall(e, index) {
			patterns, options := s.middleware(e[index+1].children)
			add(e[index].line, patterns, s.proxyOptions(options))
		}

		if mounted, options := s.mountedMiddleware(e, index); options != nil {
			r := s.proxyOptions(options)
			r.replacesPrefix = f.stripsMountPath()
			add(e[index].line, mounted, r)
		}

		if object := e[index : index+1]; object[0].isGroup("{") {
			s.readObject(object, path.Base(file), add)
		}
	})

	return rules
}

func isPathPattern(text string) bool { return strings.HasPrefix(strings.TrimPrefix(text, "^"), "/") }

// readObject passes the rules that one object describes to add.
func (s *script) readObject(object expression, file string, add func(line int, patterns []string, r rule)) {
	line := object[0].line
	if from, to := s.field(object, "source", "src"), s.field(object, "destination", "dest"); from != nil && to != nil {
		if s.field(object, "permanent", "statusCode") == nil { // a rewrite of Next.js or Vercel, and no redirect
			add(line, s.texts(from), rule{target: s.text(to), replacesPrefix: true})
		}
	}

	if paths := s.field(object, "context", "pathFilter", "prefix"); paths != nil && s.field(object, "target", "url") != nil {
		add(line, s.texts(paths), s.proxyOptions(object))
	}

	for _, p := range s.properties(object) {
		switch to := s.field(p.value, "proxy"); {
		case p.key == "proxy" && strings.Contains(s.text(p.value), "://"):
			add(p.line, []string{"/"}, rule{target: s.text(p.value)})
		case !isPathPattern(p.key):
		case to != nil: // a route rule of Nuxt
			if inner := s.field(to, "to"); inner != nil {
				to = inner
			}
			add(p.line, []string{p.key}, rule{target: s.text(to), replacesPrefix: true})
		case s.field(p.value, "target") != nil:
			r := s.proxyOptions(p.value)
			r.replacesPrefix = s.isDevProxy(object) && strings.HasPrefix(file, "nuxt.")
			add(p.line, []string{p.key}, r)
		case s.properties(p.value) == nil && s.text(p.value) != "":
			add(p.line, []string{p.key}, rule{target: s.text(p.value)})
		}
	}
}

// isDevProxy reports whether an object is the value of Nitro's devProxy, which removes the prefix.
func (s *script) isDevProxy(object expression) (found bool) {
	s.nodes.walk(func(e expression, index int) {
		found = found || (e[index].is("devProxy") && index+2 < len(e) && e[index+2].line == object[0].line)
	})
	return found
}

// proxyOptions returns the target and the rewrite in the options of http-proxy.
func (s *script) proxyOptions(options expression) rule {
	r := rule{target: s.text(s.field(options, "target", "url"))}

	code := s.resolve(s.field(options, "rewrite", "pathRewrite"))
	if len(code) == 0 {
		return r
	}

	if code[0].isGroup("{") {
		if all := s.properties(code); len(all) > 0 {
			r.rewrite = &rewrite{all[0].key, s.text(all[0].value)}
		}
		return r
	}

	if sides := code.split("=>"); len(sides) == 2 && len(sides[1]) == 1 && sides[1][0].kind == wordNode {
		return r // it returns the path as it is
	}

	r.rewrite = &rewrite{pattern: unknown}
	code.walk(func(e expression, index int) {
		if !strings.HasSuffix(e[index].text, ".replace") || index+1 == len(e) {
			return
		}

		if arguments := e[index+1].children.split(","); len(arguments) >= 2 {
			pattern := arguments[0]
			if len(pattern) == 3 && pattern[1].is("RegExp") {
				pattern = pattern[2].children
			}
			r.rewrite = &rewrite{s.text(pattern), s.text(arguments[1])}
		}
	})

	return r
}

var proxyFunction = regexp.MustCompile(`^(legacyC|c)reateProxyMiddleware$|^proxy$`)

// isProxyCall reports whether a node begins a call of http-proxy-middleware.
func isProxyCall(e expression, index int) bool {
	return e[index].kind == wordNode && proxyFunction.MatchString(e[index].text) &&
		index+1 < len(e) && e[index+1].isGroup("(")
}

// middleware returns the paths and the options among the arguments of http-proxy-middleware. It may have no paths.
func (s *script) middleware(arguments expression) (patterns []string, options expression) {
	all := arguments.split(",")
	if len(all) > 1 && len(all[1]) > 0 {
		return s.texts(all[0]), all[1]
	}
	return nil, all[0]
}

// mountedMiddleware returns the paths and the options of a call such as app.use("/api", createProxyMiddleware({})).
func (s *script) mountedMiddleware(e expression, index int) (patterns []string, options expression) {
	if !strings.HasSuffix(e[index].text, ".use") || index+1 == len(e) {
		return nil, nil
	}

	arguments := e[index+1].children.split(",")
	if len(arguments) < 2 {
		return nil, nil
	}

	call := s.resolve(arguments[1])
	if len(call) == 0 || !isProxyCall(call, 0) {
		return nil, nil
	}

	_, options = s.middleware(call[1].children)
	return s.texts(arguments[0]), options
}

var newMiddleware = regexp.MustCompile(`"http-proxy-middleware":\s*"\D*[3-9]\.`)

// stripsMountPath reports whether the project has http-proxy-middleware 3 or later. Unlike earlier versions, it does not
// restore the path that Express has removed (its MIGRATION.md).
func (f *frontEnd) stripsMountPath() bool {
	return newMiddleware.MatchString(f.read(path.Join(f.folder, "package.json")))
}
