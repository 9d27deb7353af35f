package webrules

import (
	"cmp"
	"maps"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/model/diag"
)

// These words may follow the destination of a rule.
const (
	stripPrefix = "strip-prefix"
	temporary   = "temporary"
)

// maxRedirects is the length from which a chain of redirects counts as a loop.
const maxRedirects = 10

var (
	domainName  = regexp.MustCompile(`^(\*\.)?([a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?\.)+[a-z]([a-z0-9-]{0,61}[a-z0-9])?$`)
	plainPath   = regexp.MustCompile(`^(/[\w.@+~,-]+)*/?$`)
	serviceName = regexp.MustCompile(`^/?[\w.-]+$`)
)

// Mistake says why a key is refused.
type Mistake struct {
	Key    string
	Reason diag.Phrase
}

// Site is what the keys of an environment say about its names and paths.
type Site struct {
	// Names holds every name that needs a certificate, in lower case. The main name is first.
	Names []string
	// Rules are sorted by precedence, so the first one that matches applies.
	Rules []Rule
}

// IsRuleKey reports whether a key of an environment is a route or a redirect.
func IsRuleKey(key string) bool {
	return strings.HasPrefix(key, targetkeys.RoutePrefix) || strings.HasPrefix(key, targetkeys.RedirectPrefix)
}

// Parse reads the domain, the routes and the redirects among the keys of an environment.
func Parse(keys map[string]string) (Site, []Mistake) {
	return parse(keys, keys[targetkeys.TLSCertificate] != "")
}

// ParseForCluster is like Parse, but allows wildcards, because the cluster provides the certificates.
func ParseForCluster(keys map[string]string) (Site, []Mistake) { return parse(keys, true) }

// Example returns a name that a wildcard stands for. It returns any other name unchanged.
func Example(name string) string { return strings.Replace(name, "*", "www", 1) }

func parse(keys map[string]string, hasOwnCertificate bool) (Site, []Mistake) {
	p := parser{hasOwnCertificate: hasOwnCertificate}

	for _, item := range targetkeys.Items(keys[targetkeys.Domain]) {
		if name, valid := p.parseName(targetkeys.Domain, item); valid {
			p.addName(name)
		}
	}

	hasDomain := keys[targetkeys.Domain] != ""
	domains := slices.Clone(p.Names)

	for _, key := range slices.Sorted(maps.Keys(keys)) {
		if IsRuleKey(key) && strings.TrimSpace(keys[key]) != "" {
			p.parseRule(key, strings.Fields(keys[key]), hasDomain)
		}
	}

	slices.SortFunc(p.Rules, comparePrecedence)
	p.checkLoops()

	if p.mistakes == nil && domains != nil {
		p.chooseMainName(domains)
	}

	return p.Site, p.mistakes
}

// Find returns the rule that applies to a request, see Rule.Matches.
func (s Site) Find(host, path string) (Rule, bool) {
	at := slices.IndexFunc(s.Rules, func(r Rule) bool { return r.Matches(host, path) })
	if at < 0 {
		return Rule{}, false
	}

	return s.Rules[at], true
}

// OnlyRedirects reports whether all requests for a name are redirected, so that no program ever sees that name.
func (s Site) OnlyRedirects(name string) bool {
	servesPath := func(r Rule) bool { return r.Host == name && r.Redirect == nil }
	root, found := s.Find(name, "/")

	return found && root.Redirect != nil && !root.Exact && !slices.ContainsFunc(s.Rules, servesPath)
}

// parser collects a site and its mistakes.
type parser struct {
	Site
	hasOwnCertificate bool
	mistakes          []Mistake
}

func (p *parser) refuse(key string, reason diag.Phrase) {
	p.mistakes = append(p.mistakes, Mistake{key, reason})
}

func (p *parser) addName(name string) {
	if name != "" && !slices.Contains(p.Names, name) {
		p.Names = append(p.Names, name)
	}
}

// parseName returns a name for which the server needs a certificate, in lower case.
func (p *parser) parseName(key, text string) (name string, valid bool) {
	name = strings.TrimSuffix(strings.ToLower(text), ".")

	switch {
	case !domainName.MatchString(name):
		p.refuse(key, diag.Say("%s is not a name such as shop.example.org; write it in ASCII, without https:// or a port",
			text))
	case IsWildcard(name) && !p.hasOwnCertificate:
		p.refuse(key, diag.Say("%s needs your own certificate in tls.certificate and tls.key, because an authority "+
			"only issues a wildcard after a change of your DNS records; or list each name", text))
	default:
		return name, true
	}

	return "", false
}

// checkPath reports whether a path, which may be empty, can stand in a rule.
func (p *parser) checkPath(key, text string) bool {
	bare := strings.TrimSuffix(text, "/")
	if plainPath.MatchString(text) && (bare == "" || path.Clean(bare) == bare) {
		return true
	}

	p.refuse(key, diag.Say("%s is not a plain path such as /api; a path covers all paths below it, so it needs no *",
		text))

	return false
}

// splitAddress splits an address of the form NAME, NAME/PATH or /PATH.
func splitAddress(address string) (name, path string) {
	if at := strings.IndexByte(address, '/'); at >= 0 {
		return address[:at], address[at:]
	}

	return address, ""
}

// parseRule adds the rule of a key, whose value has the given words.
func (p *parser) parseRule(key string, words []string, hasDomain bool) {
	_, address, _ := strings.Cut(key, ".")
	name, prefix := splitAddress(address)
	r := Rule{Key: key, Path: strings.TrimSuffix(prefix, "/")}

	if name != "" && !hasDomain {
		p.refuse(key, diag.Say("a rule for a name needs the key domain, with the main name of the application"))
		return
	}

	valid := p.checkPath(key, prefix)
	if valid && name != "" {
		r.Host, valid = p.parseName(key, name)
	}

	if valid && strings.HasPrefix(key, targetkeys.RoutePrefix) {
		valid = p.parseRoute(&r, words)
	} else if valid {
		valid = p.parseRedirect(&r, words)
	}

	if !valid {
		return
	}

	for _, other := range p.Rules {
		if other.Address() == r.Address() && other.Exact == r.Exact {
			p.refuse(key, diag.Say("%s has the same address; delete one of the two lines", other.Key))
			return
		}
	}

	p.addName(r.Host)
	p.Rules = append(p.Rules, r)
}

// parseRoute sets the destination of a route, and reports whether it is valid.
func (p *parser) parseRoute(r *Rule, words []string) bool {
	r.Service = strings.TrimPrefix(words[0], "/")
	r.StripPrefix = slices.Equal(words[1:], []string{stripPrefix})

	name, port, hasPort := strings.Cut(words[0], ":")
	number, err := strconv.ParseUint(port, 10, 16)
	isService := serviceName.MatchString(name) && (!hasPort || (err == nil && number != 0))

	switch {
	case !isService, len(words) > 1 && !r.StripPrefix:
		p.refuse(r.Key, diag.Say("write SERVICE or SERVICE:PORT, and strip-prefix after it to remove the path of the key"))
	case r.Address() == "/":
		p.refuse(r.Key, diag.Say("the key web says which service gets all other requests"))
	default:
		return true
	}

	return false
}

// parseRedirect sets the destination of a redirect, and reports whether it is valid.
func (p *parser) parseRedirect(r *Rule, words []string) bool {
	to := &Redirect{Temporary: slices.Equal(words[1:], []string{temporary})}

	address := words[0]
	if scheme, rest, found := strings.Cut(address, "://"); found {
		to.Scheme = strings.ToLower(scheme)
		address = rest
	}

	to.Host, to.Path = splitAddress(address)
	to.Host = strings.TrimSuffix(strings.ToLower(to.Host), ".")

	isPath := to.Scheme == "" && strings.HasPrefix(address, "/")
	isURL := domainName.MatchString(to.Host) && !IsWildcard(to.Host) &&
		slices.Contains([]string{"", "http", "https"}, to.Scheme)
	if (!isPath && !isURL) || (len(words) > 1 && !to.Temporary) {
		p.refuse(r.Key, diag.Say("write a name, a path or both, such as example.org/new, and temporary after it "+
			"if browsers must not remember the redirect"))

		return false
	}

	if isURL {
		to.Scheme = cmp.Or(to.Scheme, "https")
	}

	// A redirect from /docs to /docs/latest would also redirect its own destination.
	rest, isBelow := CutPath(strings.TrimSuffix(to.Path, "/"), r.Path)
	staysOnHost := to.Host == "" || to.Host == r.Host || (r.Host == "" && slices.Contains(p.Names, to.Host))
	r.Exact = staysOnHost && isBelow && rest != ""
	r.Redirect = to

	return p.checkPath(r.Key, to.Path)
}

// checkLoops refuses the redirects after which a browser would never get a page.
func (p *parser) checkLoops() {
	for _, r := range p.Rules {
		hosts := []string{r.Host}
		if r.Host == "" && p.Names != nil {
			hosts = p.Names
		}

		loops := func(host string) bool { return p.loopsFrom(host, cmp.Or(r.Path, "/")) }
		if r.Redirect != nil && slices.ContainsFunc(hosts, loops) {
			p.refuse(r.Key, diag.Say("it leads into a loop of redirects"))
		}
	}
}

// loopsFrom reports whether the redirects of a request never end.
func (p *parser) loopsFrom(host, path string) bool {
	for range maxRedirects {
		r, found := p.Find(host, path)
		if !found || r.Redirect == nil {
			return false
		}

		rest, _ := CutPath(path, r.Path)
		path = r.RedirectedPath(rest)
		host = cmp.Or(r.Redirect.Host, host)

		isOwn := func(name string) bool { return NameMatches(name, host) }
		if r.Redirect.Host != "" && !slices.ContainsFunc(p.Names, isOwn) {
			return false
		}
	}

	return true
}

// chooseMainName moves the first of the domains that serves pages to the front of the names.
func (p *parser) chooseMainName(domains []string) {
	domains = slices.DeleteFunc(domains, IsWildcard)
	if len(domains) == 0 {
		p.refuse(targetkeys.Domain, diag.Say("add a name without *, which is the address of the application"))
		return
	}

	main := domains[0]
	if at := slices.IndexFunc(domains, func(name string) bool { return !p.OnlyRedirects(name) }); at >= 0 {
		main = domains[at]
	}

	others := slices.DeleteFunc(p.Names, func(name string) bool { return name == main })
	p.Names = append([]string{main}, others...)
}
