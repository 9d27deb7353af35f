package detect

import (
	"regexp"
	"slices"
	"strings"
)

// afterScheme is the rest of the URL of a relational database.
const afterScheme = "://{user}:{password}@{host}:{port}/{database}"

var (
	// fieldWithURL matches a field of a Python class with a URL as its default. It has the groups of variableWithURL.
	fieldWithURL = regexp.MustCompile(`(?m)^[ \t]+(\w+)()() *: *\w+ *= *f?["']` + schemes + `[\w+]*://`)
	finalScheme  = regexp.MustCompile(`([\w+]+)://$`)
)

// keepSchemes gives each URL among the variables of a relational database the scheme that the project has for it,
// because programs choose their driver by the scheme, and some check it.
func (p *Project) keepSchemes(s Service, variables map[string]string, hasFrameworkURL bool) {
	if p.EarlierModel || !s.IsSQL() {
		return
	}

	for name, scheme := range p.ownSchemes(s) { // any order: each has its own name
		isURL := variables[name] == "{url}" || strings.HasSuffix(variables[name], afterScheme)

		// A framework's URL suits the installed versions, whose default driver may differ from the author's.
		isBetter := strings.Contains(scheme, "+") || (!hasFrameworkURL && scheme == "postgres")
		if isURL && isBetter {
			variables[name] = scheme + afterScheme
		}
	}
}

// ownSchemes maps the variables whose sample or default is a URL of a service to the scheme of the first such URL.
func (p *Project) ownSchemes(s Service) map[string]string {
	found := map[string]string{}
	for _, m := range slices.Concat(p.Search(variableWithURL), p.Search(fieldWithURL, ".py")) {
		name := strings.ToUpper(m.Groups[1] + m.Groups[2] + m.Groups[3])
		named, _ := ServiceNamed(m.Groups[4]) // each of schemes is a service
		if named == s && found[name] == "" && !commentLine.MatchString(p.LineAt(m.At)) {
			found[name] = finalScheme.FindStringSubmatch(m.Groups[0])[1]
		}
	}

	return found
}
