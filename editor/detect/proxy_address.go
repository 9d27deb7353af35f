package detect

import (
	"regexp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/model/image"
)

// addressKind says what a variable holds.
type addressKind int

const (
	// ownURL is the address of the application.
	ownURL addressKind = iota
	// possibleURL is that address only if its default or sample is on localhost. Otherwise it may be that of any API.
	possibleURL
	// originList is a list of origins that may send requests.
	originList
	// httpsSwitch turns on what only works under HTTPS.
	httpsSwitch
)

// addressNames are the variables that describe the public address. The first pattern that matches applies.
var addressNames = []struct {
	pattern *regexp.Regexp
	kind    addressKind
}{
	{regexp.MustCompile(`^(\w*CORS_(ALLOW(ED)?_)?|\w*(ALLOWED|TRUSTED|CLIENT|FRONTEND)_)ORIGINS$`), originList},
	{regexp.MustCompile(`^(FRONT_?END|CLIENT|CORS|ALLOWED|CORS_ALLOWED|APP|WEB|SITE)_ORIGIN$`), ownURL},
	{regexp.MustCompile(`^(FRONT(_?END)?|CLIENT|APP|SITE|WEB_?APP|NEXTAUTH|BETTER_AUTH)(_BASE)?_UR[LI]$`), ownURL},
	{regexp.MustCompile(`^((BASE|PUBLIC|ROOT|WEB|WEBSITE|UI|AUTH|CORS)_URL|ORIGIN|(FRONTEND|CLIENT)_(HOST|DOMAIN))$`), possibleURL},
	{regexp.MustCompile(`^\w*(CALLBACK|REDIRECT)_UR[LI]$`), possibleURL},
	{regexp.MustCompile(`^((DJANGO_)?SECURE_SSL_REDIRECT|(\w+_)?COOKIE_SECURE|SECURE_COOKIES?|(RAILS_)?(FORCE|ASSUME)_SSL)$`), httpsSwitch},
}

var (
	exampleURL      = regexp.MustCompile(`https?://([\w.-]+)(?::\d+)?((?:/[\w.-]+)*)`)
	loopbackName    = regexp.MustCompile(`^(localhost|127\.0\.0\.1|0\.0\.0\.0)$`)
	jsonList        = regexp.MustCompile(`^\w+=['"]?\[|^\s*\w+ *: *(Optional\[)?(?i:list|set)\b|json\.loads|JSON\.parse|\.json\(`)
	commaList       = regexp.MustCompile(`split\( *["'/] *,|\.list\(|Csv\(|^\w+=.*,`)
	parsesSwitch    = regexp.MustCompile(`(?i:\bbool(ean)?\b)|["']true["']`)
	trailingComment = regexp.MustCompile(`\s(#|//).*`)
)

// addressVariables returns the variables that the code reads for its public address, with their values.
func (p *Project) addressVariables(d *Description) map[string]string {
	callsOtherParts := p.IsPart && d.Role() != Server

	variables := map[string]string{}
	for _, known := range slices.Backward(addressNames) {
		if known.kind == possibleURL && callsOtherParts { // it is probably the address of their server
			continue
		}

		for _, name := range p.namesMatching(known.pattern) {
			if value := addressValue(known.kind, p.linesThatRead(name)); value != "" {
				variables[name] = value
			}
		}
	}

	if len(variables) == 0 {
		return variables
	}

	// A build does not know the address, so a variable that it writes into its result keeps its usual value.
	for _, v := range p.variableReads(d) {
		if v.inlined || (d.HasPages && image.IsPublic(v.Name)) {
			delete(variables, v.Name)
		}
	}

	return variables
}

// withPlaceholderAddress returns a value of Description.Address in the form that a build gets.
var withPlaceholderAddress = strings.NewReplacer(
	PublicURL, "https://"+image.PlaceholderHost,
	PublicOrigins, "https://"+image.PlaceholderHost,
	PublicHTTPS, "true",
).Replace

// linesThatRead returns the lines that name a variable, or nil if the program does not read it. Settings in Python
// have the same form as variables, and many libraries of other languages read variables in ways of their own.
func (p *Project) linesThatRead(name string) (lines []string) {
	isRead := p.readsVariable(name)
	constant := regexp.MustCompile(`(const|let|var|final \w+) +` + name + `\b`)
	for _, m := range p.searchUncommented(regexp.MustCompile(`(?i)\b` + name + `\b`)) {
		line := trailingComment.ReplaceAllString(p.LineAt(m.At), "")
		isPython := strings.HasSuffix(m.At.File, ".py")
		isField := isPython && strings.HasPrefix(strings.TrimSpace(line), m.Groups[0]+":") // pydantic ignores the case
		if (m.Groups[0] != name && !isField) || strings.Contains(line, "import.meta.env."+name) {
			continue
		}

		if constant.MatchString(line) && !p.readsVariable(name) {
			return nil
		}

		isRead = isRead || !isPython
		lines = append(lines, line)
	}

	if !isRead {
		return nil
	}

	return lines
}

// addressValue returns the value of a variable in the form that the given lines expect, or "" to leave it alone.
func addressValue(kind addressKind, lines []string) string {
	has := func(pattern *regexp.Regexp) bool { return slices.ContainsFunc(lines, pattern.MatchString) }
	path, isLocal := localExample(lines)

	switch {
	case lines == nil, kind == possibleURL && !isLocal:
		return ""
	case kind == httpsSwitch && has(parsesSwitch):
		return PublicHTTPS
	case kind == httpsSwitch: // the text "false" may count as true
		return ""
	case has(jsonList):
		return `["` + PublicURL + `"]`
	case kind == originList && has(commaList):
		return PublicOrigins
	}

	return PublicURL + path
}

// localExample returns the path of the first URL on localhost in some lines, and whether there is such a URL.
func localExample(lines []string) (path string, found bool) {
	for _, line := range lines {
		if m := exampleURL.FindStringSubmatch(line); m != nil && loopbackName.MatchString(m[1]) {
			return m[2], true
		}
	}
	return "", false
}
