package detect

import (
	"cmp"
	"regexp"
	"strings"
)

// databaseFlag matches a Go flag with a setting of a database, such as flag.String("db-host", "localhost", …). Its groups
// are the setting, and its default as a text or as a number.
var databaseFlag = regexp.MustCompile(`flag\.\w+\(\s*(?:&[\w.]+,\s*)?"(?i:db|database|pg|postgres|mysql)[-_.]?(\w+)",\s*` +
	`(?:"([^"\n]*)"|(\d+))`)

// findAddressInFlags returns the SQL server that a program expects on localhost because it runs without flags. It returns
// nil if the flags name no such server, or if the Go code also names a variable for it.
func (p *Project) findAddressInFlags(d *Description, s Service) *Local {
	if p.EarlierModel || !s.IsSQL() {
		return nil
	}

	var l Local
	for _, m := range p.SearchActive(databaseFlag, ".go") {
		value := cmp.Or(m.Groups[2], m.Groups[3])
		switch strings.ToLower(m.Groups[1]) {
		case "host":
			if value == "localhost" || value == "127.0.0.1" {
				l.At = m.At
			}
		case "port":
			l.Port = parseDatabasePort(value)
		case "user", "username":
			l.User = value
		case "pass", "password":
			l.Password = value
		case "name", "db", "database":
			l.Database = value
		}
	}

	if l.At.File == "" {
		return nil
	}

	for name := range d.Bindings(p, s) {
		if len(p.SearchActive(regexp.MustCompile(`"`+regexp.QuoteMeta(name)+`"`), ".go")) > 0 {
			return nil
		}
	}

	return &l
}
