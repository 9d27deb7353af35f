package detect

import (
	"strings"
	"testing"
)

func TestAddressInTheDefaultsOfFlags(t *testing.T) {
	const flags = `flag.IntVar(&c.Port, "port", 8000, "Port of the server")
flag.StringVar(&c.Host, "db-host", "localhost", "Database host")
flag.StringVar(&c.Name, "db-name", "shop", "Database name")
user := flag.String("db-username", "ann", "Database user")
flag.StringVar(&c.Password, "db-password", "top", "Database password")
flag.IntVar(&c.DBPort, "db-port", 5433, "Database port")
`
	find := func(code string, isEarlierModel bool) *Local {
		p := projectOf("main.go", code, "compose.dev.yml", "POSTGRES_PASSWORD: ${DB_PASSWORD:-top}")
		p.EarlierModel = isEarlierModel

		d := &Description{Needs: []Need{{Service: PostgreSQL}}}
		p.findLocalServers(d)

		return d.Needs[0].Local
	}

	want := Local{Port: 5433, User: "ann", Password: "top", Database: "shop", At: Place{"main.go", 2}}
	if got := find(flags, false); got == nil || *got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}

	for name, got := range map[string]*Local{
		"an earlier model": find(flags, true),
		"another host":     find(strings.Replace(flags, "localhost", "db", 1), false),
		"a variable too":   find(flags+`c.Host = os.Getenv("DB_HOST")`, false),
	} {
		if got != nil {
			t.Errorf("%s: got %+v", name, got)
		}
	}
}
