package load

import (
	"strings"
	"testing"
)

var hostCases = []struct{ variable, value, want string }{
	{"database_url", "postgres://web:${PASSWORD}@db/shop", "db"},
	{"database_url", "postgres://web:a=b@db:5432/shop?user=web", "db"},
	{"source", "jdbc:mysql://DB:${PORT}/shop", "db"},
	{"dsn", "web:secret@tcp(db:3306)/shop", "db"},
	{"db_url", "Server=db;Database=web", "db"},
	{"redis_host", "${REDIS_HOST:-redis}", "redis"},
	{"brokers", "a:9092,b", "a b"},
	{"", `["run", "--db-host", "db", "-h", "edge", "--api=http://api"]`, "db edge api"},
	{"", "node worker --allow-origin http://web", ""},
	{"postgres_user", "postgres", ""},
	{"allowed_hosts", "nginx", ""},
	{"database_url", "sqlite:///db", ""},
	{"db_host", "{{ db }}", ""},
	{"mail", "me@web", ""},
}

func TestNamedHosts(t *testing.T) {
	for _, c := range hostCases {
		if got := strings.Join(hostsIn(c.variable, c.value), " "); got != c.want {
			t.Errorf("%+v: %q", c, got)
		}
	}
}

func FuzzNamedHosts(f *testing.F) {
	for _, c := range hostCases {
		f.Add(c.variable, c.value)
	}

	f.Fuzz(func(t *testing.T, variable, value string) {
		for _, host := range hostsIn(variable, value) {
			if !bareHost.MatchString(host) {
				t.Errorf("%q is no host", host)
			}
		}
	})
}
