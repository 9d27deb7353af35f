package detect

import (
	"cmp"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// Local is what a program expects of a server that it looks for on its own machine. Empty fields mean the server's
// defaults.
type Local struct {
	Port     uint16 `json:"port,omitempty"`
	User     string `json:"user,omitempty"`
	Password string `json:"password,omitempty"`
	Database string `json:"database,omitempty"`
	// Legacy is set if the program's driver needs an old server. At is then empty, unless the address is hard-coded
	// too.
	Legacy bool  `json:"legacy,omitempty"`
	At     Place `json:"-"`
}

const (
	loopback = `(?:localhost|127\.0\.0\.1)\b`
	schemes  = `(postgres|mysql|mongodb|redis|amqp)`
)

var (
	// The groups of localURL are the server, the user, the password, the port and the database.
	localURL = regexp.MustCompile(schemes + `[\w+]*://(?:([^\s:@/]*)(?::([^\s/]*))?@)?` +
		loopback + `(?::(\d+))?(?:/([\w-]+))?`)
	// localDSN has the groups of localURL for Go's MySQL driver, whose default is localhost (its README, "DSN"). The
	// group for the server is empty.
	localDSN = regexp.MustCompile(`()"(\w+)(?::([^\s"]*))?@(?:(?:tcp)?\(` + loopback + `(?::(\d+))?\))?/([\w-]+)`)
	// localHost matches a setting with the host. The settings of the account are in the lines around it.
	localHost    = regexp.MustCompile(`(?i)host(?:name)?["']?\]?\s*(?:=>|:=|[:=])\s*["']?` + loopback)
	localSetting = regexp.MustCompile(`(?i)(user(?:name)?|pass(?:w(?:or)?d)?|database|db_?(?:name)?|(?-i:NAME|\bName)|port)` +
		`(?:["']?\]?\s*(?:=>|:=|[:=])\s*(?:"([^"\n]*)"|'([^'\n]*)'|(\d+))|=([\w.-]+)(?:[ "']|$))`)
	// sequelizeAccount matches the database, the user and the password as the first arguments of Sequelize.
	sequelizeAccount = regexp.MustCompile(`new Sequelize\(\s*["']([\w-]+)["'],\s*["']([\w-]+)["'],\s*(?:["']([^"'\n]*)["']|null)`)
	// localRedis matches a client of Redis with the default address.
	localRedis = regexp.MustCompile(`(?:redis\.createClient|Redis|[rR]edisStore)\(\s*(?:\)|(?:host\s*=\s*)?["']` +
		loopback + `)|` +
		loopback + `:6379`)
	// localQueue matches a job queue that looks for Redis at the default address.
	localQueue = regexp.MustCompile(`Redis(?:Settings|Broker)\(\s*\)|RedisHuey\(\s*(?:["'][\w-]+["'])?\s*\)|` +
		`new (?:Bull|Queue)\(\s*["'][\w -]+["']\s*\)|` + loopback + `["'],\s*["']?(?i:port)["']?\s*[:=]\s*6379`)
	// hasDefault matches a line in which the address is only the default of a variable.
	hasDefault = regexp.MustCompile(`(?i)(env\w*|config\w*|get\w*|fetch)\W+\w+\W*,|` +
		`\|\||\?\?|\bor\b|default["']?\s*=|\$\{\w+:|^\s*(#|//|\*)`)
	// computedValue matches a value that the program builds at run time.
	computedValue = regexp.MustCompile("[\"'`{}$]|%[sv(]")
)

// findLocalServers records the services that the code looks for on its own machine, without a variable for their URL.
func (p *Project) findLocalServers(d *Description) {
	for n, need := range d.Needs {
		if previous, known := p.Local[need.Service]; known {
			d.Needs[n].Local = &previous
			continue
		}

		var l *Local
		urls := d.urlVariables(p, need.Service)
		if !slices.ContainsFunc(urls, p.readsVariable) {
			l = cmp.Or(p.findHardCodedAddress(need.Service), p.findAddressInFlags(d, need.Service))
		}

		// A constant for the hard-coded address often has the same name as a variable.
		if l != nil && slices.ContainsFunc(urls, func(name string) bool {
			return p.mentionsName(name) && !strings.Contains(p.LineAt(l.At), name)
		}) {
			l = nil
		}

		if l == nil && !slices.ContainsFunc(urls, p.readsVariable) {
			p.warnOfRemoteServer(need.Service)
			p.warnOfSeedList(need.Service)
		}

		if l == nil && need.Service == Redis {
			l = p.findInlinedAddress(d, urls)
		}

		if need.Service == MongoDB && d.LegacyMongoDB {
			l = cmp.Or(l, &Local{})
			l.Legacy = true
		}

		d.Needs[n].Local = l
	}
}

// localRedisURL is the address at which a program reaches a Redis that it expects on its own machine.
const localRedisURL = "redis://127.0.0.1:6379"

// findInlinedAddress returns a server on localhost if the build writes one of the variables into the program, because
// that address is the same in every environment and has no password. Otherwise it returns nil.
func (p *Project) findInlinedAddress(d *Description, urls []string) *Local {
	if p.EarlierModel || p.hasOwnImage {
		return nil
	}

	for _, v := range p.variableReads(d) {
		if v.inlined && v.Required && slices.Contains(urls, v.Name) {
			return &Local{At: v.At}
		}
	}

	return nil
}

// isLocalRedisURL reports whether a variable holds the URL of a Redis that the program reaches at localRedisURL.
func (p *Project) isLocalRedisURL(d *Description, name string) bool {
	return slices.ContainsFunc(d.Needs, func(n Need) bool {
		return n.Service == Redis && n.Local != nil && n.Local.Port == 0 && d.Bindings(p, Redis)[name] == "{url}"
	})
}

// composedSeedList matches the start of a mongodb+srv URL whose rest the code fills in.
var composedSeedList = regexp.MustCompile(`mongodb\+srv://(?:[\w.:@-]*(?:[$#]?\{|%[sv(])|[\w.:@-]*["']\s*\+)`)

// warnOfSeedList adds a finding if the code builds a mongodb+srv URL, which needs the DNS records of a hosted cluster.
func (p *Project) warnOfSeedList(s Service) {
	if s != MongoDB {
		return
	}

	if found := p.searchHardCoded(composedSeedList); len(found) > 0 {
		p.Warn(found[0].At, "mongodb+srv:// only reaches a hosted cluster, and not the program's own MongoDB; "+
			"read the whole address from the variable %s here", s.URLVariable())
	}
}

// remoteURL matches the URL of a server on the internet, with an account. Its groups are the server and the host.
var remoteURL = regexp.MustCompile(schemes + `[\w+]*://[^\s:@/]+:[^\s@/]+@((?:[\w-]+\.)+[a-z]{2,})\b`)

// warnOfRemoteServer adds a finding if the code has the fixed address of a server that belongs to its author.
func (p *Project) warnOfRemoteServer(s Service) {
	for _, m := range p.searchHardCoded(remoteURL) {
		if named, _ := ServiceNamed(m.Groups[1]); named == s && !exampleHost.MatchString(m.Groups[2]) {
			p.Warn(m.At, "the program connects to %s, and not to its own %s; read the address from the variable %s here",
				m.Groups[2], s, s.URLVariable())
			return
		}
	}
}

// findHardCodedAddress returns the first hard-coded address of a service, preferably not for a test database. It
// returns nil if the code has none.
func (p *Project) findHardCodedAddress(s Service) *Local {
	var addresses []Local
	for _, m := range slices.Concat(p.searchHardCoded(localURL), p.searchHardCoded(localDSN)) {
		if named, _ := ServiceNamed(cmp.Or(m.Groups[1], "mysql")); named == s {
			addresses = append(addresses, Local{
				Port:     parsePort(m.Groups[4]),
				User:     decodeURLPart(m.Groups[2]),
				Password: decodeURLPart(m.Groups[3]),
				Database: m.Groups[5],
				At:       m.At,
			})
		}
	}

	switch {
	case s == Redis:
		clients := p.searchHardCoded(localRedis)
		if !p.KeepsProcesses() {
			clients = append(clients, p.searchHardCoded(localQueue)...)
		}

		for _, m := range clients {
			addresses = append(addresses, Local{At: m.At})
		}
	case s.IsSQL():
		for _, m := range p.searchHardCoded(localHost) {
			l := p.connectionSettingsNear(m.At)
			if l.User+l.Database != "" || p.readsDatabaseNameNear(m.At) { // otherwise the program listens there
				addresses = append(addresses, l)
			}
		}
	}

	if addresses == nil {
		return nil
	}

	notForTests := slices.IndexFunc(addresses, func(l Local) bool { return !strings.Contains(l.Database, "test") })
	return &addresses[max(0, notForTests)]
}

var sourceSuffixes = []string{".py", ".js", ".mjs", ".cjs", ".ts", ".go", ".rb"}

// searchHardCoded returns the matches in the code that are not defaults of variables.
func (p *Project) searchHardCoded(pattern *regexp.Regexp) []Match {
	return slices.DeleteFunc(p.Search(pattern, append([]string{".json"}, sourceSuffixes...)...), func(m Match) bool {
		return hasDefault.MatchString(p.LineAt(m.At))
	})
}

// connectionSettingsNear returns the connection settings near a line. The nearest setting of each kind is used.
func (p *Project) connectionSettingsNear(at Place) Local {
	l := Local{At: at}
	var endedAbove, endedBelow bool
	for _, distance := range []int{0, 1, -1, 2, -2, 3, -3, 4, -4, 5, -5} {
		line := p.LineAt(Place{at.File, at.Line + distance})
		blockEnded := &endedAbove
		if distance > 0 {
			blockEnded = &endedBelow
		}

		*blockEnded = *blockEnded || strings.HasPrefix(strings.TrimSpace(line), "}")
		if *blockEnded || hasDefault.MatchString(line) {
			continue
		}

		if m := sequelizeAccount.FindStringSubmatch(line); m != nil && !p.EarlierModel {
			l.Database = cmp.Or(l.Database, m[1])
			l.User = cmp.Or(l.User, m[2])
			l.Password = cmp.Or(l.Password, m[3])
		}

		for _, m := range localSetting.FindAllStringSubmatch(line, -1) {
			key := strings.ToLower(m[1])
			value := cmp.Or(m[2:]...)
			switch {
			case computedValue.MatchString(value):
				// The value is only known at run time.
			case key == "port":
				l.Port = cmp.Or(l.Port, parseDatabasePort(value))
			case strings.HasPrefix(key, "user"):
				l.User = cmp.Or(l.User, value)
			case strings.HasPrefix(key, "pass"):
				l.Password = cmp.Or(l.Password, value)
			default:
				l.Database = cmp.Or(l.Database, value)
			}
		}
	}

	return l
}

// databaseNameFromVariable matches the option of a driver that takes the name of the database from the environment.
var databaseNameFromVariable = regexp.MustCompile(`(?i)\b(database|db_?name|(?-i:NAME))["']?\s*[:=]\s*(process\.env|os\.)`)

// readsDatabaseNameNear reports whether a connection has a fixed host, but gets its other settings from variables.
func (p *Project) readsDatabaseNameNear(at Place) bool {
	var lines []string
	for n := at.Line - 3; n <= at.Line+3; n++ {
		lines = append(lines, p.LineAt(Place{at.File, n}))
	}

	return !p.EarlierModel && slices.ContainsFunc(lines, databaseNameFromVariable.MatchString)
}

// parseDatabasePort returns a port that is near the default port of PostgreSQL or MySQL. It returns 0 for other ports,
// which may be the program's own.
func parseDatabasePort(text string) uint16 {
	if port := parsePort(text); port/100 == 54 || port/100 == 33 {
		return port
	}
	return 0
}

func parsePort(text string) uint16 {
	port, err := strconv.ParseUint(text, 10, 16)
	if err != nil {
		return 0
	}
	return uint16(port)
}

// decodeURLPart decodes the user or the password of a URL. It returns "" if the program computes the value.
func decodeURLPart(text string) string {
	if computedValue.MatchString(text) {
		return ""
	}

	if decoded, err := url.PathUnescape(text); err == nil {
		return decoded
	}

	return text
}
