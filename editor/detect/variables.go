package detect

import (
	"maps"
	"regexp"
	"slices"
	"strings"
)

// mongoCall matches the code before the URL in a call of the MongoDB driver.
const mongoCall = `(?:mongoose\s*\.connect|MongoClient(?:\.connect)?)\(\s*`

// passedToDriver matches a variable that the code passes as the URL to the MongoDB driver.
var passedToDriver = regexp.MustCompile(mongoCall +
	`(?:process\.env\.|os\.(?:getenv\(|environ\[|environ\.get\()["'])([A-Z_]+)\b`)

var (
	// variableWithURL matches a variable with a URL as its default in the code, or as its value in a sample .env.
	variableWithURL = regexp.MustCompile(
		`(?m)(?:^(?:export )?([A-Z_]+)=|env\.([A-Z_]+)\s*(?:\|\||\?\?)|\(\s*["']([A-Z_]+)["'](?:,|\) or))` +
			"\\s*(?:default=)?[\"'`]?" + schemes + `[\w+]*://`)
	// mongoTemplate matches code that fills the password into the URL in the variable DATABASE.
	mongoTemplate = regexp.MustCompile(`process\.env\.DATABASE\.replace\(`)
	// mongoURL matches the variable names for the URL of MongoDB, which has no standard name.
	mongoURL = regexp.MustCompile(`^(MONGO|ATLAS)\w*(UR[IL]|STRING|CONNECT(ION)?)$`)
)

// urlVariables returns the variables that may hold the URL of a service, the usual variable first. Unusual variables
// only count if the code reads no usual one, because they may be meant for a second server.
func (d *Description) urlVariables(p *Project, s Service) []string {
	names := strings.Fields(serviceInfos[s.index()].urlVariables)
	if s == MongoDB {
		for _, m := range p.Search(passedToDriver) {
			names = append(names, m.Groups[1])
		}

		names = append(names, p.variablesStoredForMongo()...)

		if !p.EarlierModel && len(p.Search(mongoTemplate)) > 0 {
			names = append(names, "DATABASE")
		}

		names = append(names, d.suggestedMongoVariables(p)...)
	}

	if slices.ContainsFunc(names, p.readsVariable) {
		return names
	}

	var unusual []string
	for _, m := range p.Search(variableWithURL) {
		if named, _ := ServiceNamed(m.Groups[4]); named == s {
			unusual = append(unusual, m.Groups[1]+m.Groups[2]+m.Groups[3])
		}
	}

	if s.IsSQL() {
		unusual = append(unusual, p.unusualSQLVariables()...)
	}

	if s == MongoDB {
		unusual = append(unusual, p.namesMatching(mongoURL)...)
		if !d.needsSQL() && !p.codeContains("sqlite") {
			unusual = append(unusual, strings.Fields(sqlURLs)...)
		}
	}

	return append(names,
		slices.DeleteFunc(unusual, func(name string) bool { return isForTests(name) || !p.mentionsName(name) })...)
}

// storedVariable matches a variable that JavaScript stores under a name of its own. Its groups are both names.
var storedVariable = regexp.MustCompile(`\b(?:const|let|var) +(\w+)(?: *: *[\w |]+)? *= *process\.env\.([A-Z_]+)\b`)

// variablesStoredForMongo returns the variables that the code stores, and then passes to the MongoDB driver.
func (p *Project) variablesStoredForMongo() (names []string) {
	if p.EarlierModel {
		return nil
	}

	for _, m := range p.Search(storedVariable) {
		code := p.Code(m.At.File)
		if !strings.Contains(code, "ongo") || isForTests(m.Groups[2]) {
			continue
		}

		if regexp.MustCompile(mongoCall + m.Groups[1] + `\b`).MatchString(code) {
			names = append(names, m.Groups[2])
		}
	}

	return names
}

// suggestedMongoVariables returns the usual variables of SQL databases to which the sample of .env gives a URL of
// MongoDB, if the program has drivers for both.
func (d *Description) suggestedMongoVariables(p *Project) (names []string) {
	if p.EarlierModel || !d.needsSQL() || !d.needs(MongoDB) {
		return nil
	}

	for _, s := range p.Sample(d) {
		if strings.HasPrefix(s.Value, "mongodb") && slices.Contains(strings.Fields(sqlURLs), s.Name) {
			names = append(names, s.Name)
		}
	}

	return names
}

func isForTests(variable string) bool { return strings.Contains(variable, "TEST") }

// customPrefix matches a variable such as SHOP_DB_USER. Its group is the prefix of the related variables.
var customPrefix = regexp.MustCompile(`^(\w*(?:DB|DATABASE|POSTGRES|POSTGRESQL|MYSQL)_)USER(?:NAME)?$`)

// variablePrefixes returns the prefixes of the variables for the parts of a URL. Code that reads no usual variable for
// its database may have one custom prefix.
func (p *Project) variablePrefixes(s Service) []string {
	info := serviceInfos[s.index()]
	usualPrefixes := strings.Fields(info.prefixes)
	customVariables := slices.DeleteFunc(p.namesMatching(customPrefix), func(name string) bool {
		return isForTests(name) || strings.Contains(name, "MONGO") || !p.readsVariable(name)
	})
	if !s.IsSQL() || len(customVariables) != 1 {
		return usualPrefixes
	}

	readsUser := func(prefix string) bool { return p.readsVariable(prefix + "USER") }
	if slices.ContainsFunc(strings.Fields(info.urlVariables), p.readsVariable) ||
		slices.ContainsFunc(usualPrefixes, readsUser) {
		return usualPrefixes
	}

	return append(usualPrefixes, customPrefix.FindStringSubmatch(customVariables[0])[1])
}

// variableSuffixes maps the suffix of a variable to the placeholder for that part of a URL.
var variableSuffixes = map[string]string{
	"HOST":     "{host}",
	"HOSTNAME": "{host}",
	"SERVER":   "{host}",
	"PORT":     "{port}",
	"USER":     "{user}",
	"USERNAME": "{user}",
	"PASSWORD": "{password}",
	"PASS":     "{password}",
	"PWD":      "{password}",
	"PASSWD":   "{password}",
	"DATABASE": "{database}",
	"NAME":     "{database}",
	"DB":       "{database}",
}

// Bindings returns the variables that connect the program to a service: the usual URL variable, the variables of the
// framework, and the usual variables that the code names.
func (d *Description) Bindings(p *Project, s Service) map[string]string {
	variables := map[string]string{}

	urls := d.urlVariables(p, s)
	url := "{url}"
	if frameworkURL, ok := d.Variables[s][urls[0]]; ok {
		url = frameworkURL
	}

	for _, name := range urls {
		if p.mentionsName(name) {
			variables[name] = url
		}
	}

	// Without a URL, PostgreSQL drivers read the PG variables themselves (its manual, "Environment Variables").
	implicit := s == PostgreSQL && len(variables) == 0 &&
		!slices.ContainsFunc(slices.Collect(maps.Values(d.Variables[s])), placeholder.MatchString)
	for _, prefix := range p.variablePrefixes(s) {
		for suffix, part := range variableSuffixes { // the order does not matter
			name := prefix + suffix
			byDriver := implicit &&
				slices.Contains([]string{"PGHOST", "PGPORT", "PGUSER", "PGPASSWORD", "PGDATABASE"}, name)
			applies := part != "{database}" || s.IsSQL()
			if byDriver || (p.mentionsName(name) && applies) {
				variables[name] = part
			}
		}

		// Programs insert this value into their URL, which is invalid without it.
		for _, name := range []string{prefix + "SSLMODE", prefix + "SSL_MODE"} {
			if s == PostgreSQL && !p.EarlierModel && p.readsVariable(name) {
				variables[name] = "disable"
			}
		}
	}

	if s.IsSQL() && !slices.ContainsFunc(d.Needs, func(n Need) bool { return n.Service == MongoDB }) {
		maps.Copy(variables, p.connectionVariables())
		maps.Copy(variables, p.sequelizeVariables(s))
	}

	// Flask-Limiter's default, memory://, counts the requests of each process separately.
	for _, name := range []string{"RATELIMIT_STORAGE_URI", "RATELIMIT_STORAGE_URL"} {
		if s == Redis && !p.EarlierModel && p.readsVariable(name) {
			variables[name] = url
		}
	}

	variables[urls[0]] = url
	maps.Copy(variables, d.Variables[s])
	if s.IsSQL() {
		for _, name := range d.suggestedMongoVariables(p) {
			delete(variables, name)
		}
	}

	p.keepSchemes(s, variables, d.Variables[s][urls[0]] != "")
	maps.DeleteFunc(variables, func(_, value string) bool { return value == "" })

	return variables
}

var placeholder = regexp.MustCompile(`\{(url|host|port|database|user|password)\}`)

// Fill replaces the placeholders in the value of a binding. It calls value with the name of each placeholder.
func Fill(text string, value func(part string) string) string {
	return placeholder.ReplaceAllStringFunc(text, func(match string) string { return value(strings.Trim(match, "{}")) })
}

// Imported returns the value of a binding for a recipe. Its placeholders become the variables that the recipe imports
// from the service's package.
func (s Service) Imported(text string) string {
	return Fill(text, func(part string) string {
		return "{{" + s.Facet() + "_0_" + strings.Replace(part, "host", "ip", 1) + "}}"
	})
}
