package detect

import (
	"cmp"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// Local is what a program expects of a server that it looks for on its own machine. Empty fields have the defaults of
// the server.
type Local struct {
	Port     uint16 `json:"port,omitempty"`
	User     string `json:"user,omitempty"`
	Password string `json:"password,omitempty"`
	Database string `json:"database,omitempty"`
	// Legacy is set if its driver needs an old server. At is then empty unless the address is fixed too.
	Legacy bool       `json:"legacy,omitempty"`
	At     SourceLine `json:"-"`
}

const (
	loopback = `(?:localhost|127\.0\.0\.1)\b`
	schemes  = `(postgres|mysql|mongodb|redis|amqp)`
)

var (
	// The groups of localURL are the server, the user, the password, the port and the database.
	localURL = regexp.MustCompile(schemes + `[\w+]*://(?:([^\s:@/]*)(?::([^\s/]*))?@)?` +
		loopback + `(?::(\d+))?(?:/([\w-]+))?`)
	// localDSN has the same for Go's MySQL driver, whose default is localhost (its README, "DSN"). It has no server.
	localDSN = regexp.MustCompile(`()"(\w+)(?::([^\s"]*))?@(?:(?:tcp)?\(` + loopback + `(?::(\d+))?\))?/([\w-]+)`)
	// localHost matches a setting with the host. Those of the account are in the lines around it.
	localHost    = regexp.MustCompile(`(?i)host(?:name)?["']?\]?\s*(?:=>|:=|[:=])\s*["']?` + loopback)
	localSetting = regexp.MustCompile(`(?i)(user(?:name)?|pass(?:w(?:or)?d)?|database|db_?(?:name)?|(?-i:NAME|\bName)|port)` +
		`(?:["']?\]?\s*(?:=>|:=|[:=])\s*(?:"([^"\n]*)"|'([^'\n]*)'|(\d+))|=([\w.-]+)(?:[ "']|$))`)
	// localRedis matches a client of Redis with the default address.
	localRedis = regexp.MustCompile(`(?:redis\.createClient|Redis|[rR]edisStore)\(\s*(?:\)|(?:host\s*=\s*)?["']` +
		loopback + `)|` +
		loopback + `:6379`)
	// hasDefault matches a line in which that address only stands in for a variable.
	hasDefault = regexp.MustCompile(`(?i)(env\w*|config\w*|get\w*|fetch)\W+\w+\W*,|` +
		`\|\||\?\?|\bor\b|default["']?\s*=|\$\{\w+:|^\s*(#|//|\*)`)
	// computed matches a value that the program puts together.
	computed = regexp.MustCompile("[\"'`{}$]|%[sv(]")
)

// findLocalServers notes the services that the code looks for on its own machine, without a variable for their URL.
func (p *Project) findLocalServers(d *Description) {
	for n, need := range d.Needs {
		if before, known := p.Local[need.Service]; known {
			d.Needs[n].Local = &before
			continue
		}

		var l *Local
		urls := d.urlVariables(p, need.Service)
		if !slices.ContainsFunc(urls, p.reads) {
			l = p.findLocal(need.Service)
		}

		// A constant for the fixed address often has the name of a variable.
		if l != nil && slices.ContainsFunc(urls, func(name string) bool {
			return p.mentions(name) && !strings.Contains(p.LineAt(l.At), name)
		}) {
			l = nil
		}

		if need.Service == MongoDB && d.LegacyMongoDB {
			l = cmp.Or(l, &Local{})
			l.Legacy = true
		}

		d.Needs[n].Local = l
	}
}

// findLocal returns the first fixed address of a service, if possible not that of its tests; nil if the code has none.
func (p *Project) findLocal(s Service) *Local {
	var all []Local
	for _, m := range slices.Concat(p.searchFixed(localURL), p.searchFixed(localDSN)) {
		if named, _ := ServiceNamed(cmp.Or(m.Groups[1], "mysql")); named == s {
			all = append(all, Local{
				Port:     portOf(m.Groups[4]),
				User:     urlPart(m.Groups[2]),
				Password: urlPart(m.Groups[3]),
				Database: m.Groups[5],
				At:       m.At,
			})
		}
	}

	switch {
	case s == Redis:
		for _, m := range p.searchFixed(localRedis) {
			all = append(all, Local{At: m.At})
		}
	case s.IsSQL():
		for _, m := range p.searchFixed(localHost) {
			if l := p.settingsAround(m.At); l.User+l.Database != "" { // otherwise the program listens there
				all = append(all, l)
			}
		}
	}

	if all == nil {
		return nil
	}

	return &all[max(0, slices.IndexFunc(all, func(l Local) bool { return !strings.Contains(l.Database, "test") }))]
}

var sourceSuffixes = []string{".py", ".js", ".mjs", ".cjs", ".ts", ".go", ".rb"}

// searchFixed returns the matches in the code that are no defaults of variables.
func (p *Project) searchFixed(pattern *regexp.Regexp) []Match {
	return slices.DeleteFunc(p.Search(pattern, append([]string{".json"}, sourceSuffixes...)...), func(m Match) bool {
		return hasDefault.MatchString(p.LineAt(m.At))
	})
}

// settingsAround returns the settings of a connection near a line. The nearest one of each kind counts.
func (p *Project) settingsAround(at SourceLine) Local {
	l := Local{At: at}
	ended := map[bool]bool{} // whether the block has ended above, and below
	for _, distance := range []int{0, 1, -1, 2, -2, 3, -3, 4, -4, 5, -5} {
		line := p.LineAt(SourceLine{at.File, at.Line + distance})
		ended[distance > 0] = ended[distance > 0] || strings.HasPrefix(strings.TrimSpace(line), "}")
		if ended[distance > 0] || hasDefault.MatchString(line) {
			continue
		}

		for _, m := range localSetting.FindAllStringSubmatch(line, -1) {
			key := strings.ToLower(m[1])
			value := cmp.Or(m[2:]...)
			switch {
			case computed.MatchString(value):
			case key == "port":
				l.Port = cmp.Or(l.Port, databasePort(value))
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

// databasePort returns a port near that of PostgreSQL or MySQL; 0 for others, which may be the program's own.
func databasePort(text string) uint16 {
	if port := portOf(text); port/100 == 54 || port/100 == 33 {
		return port
	}
	return 0
}

func portOf(text string) uint16 {
	port, err := strconv.ParseUint(text, 10, 16)
	if err != nil {
		return 0
	}
	return uint16(port)
}

// urlPart decodes the user or the password of a URL; "" if the program computes it.
func urlPart(text string) string {
	if computed.MatchString(text) {
		return ""
	}

	if decoded, err := url.PathUnescape(text); err == nil {
		return decoded
	}

	return text
}
