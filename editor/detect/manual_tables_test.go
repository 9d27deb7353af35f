package detect

import (
	"fmt"
	"strings"
	"testing"
)

func TestTablesThatAreCreatedByHand(t *testing.T) {
	const (
		createAll = "def init_db():\n    Base.metadata.create_all(engine)\n"
		runsIt    = "if __name__ == '__main__':\n    init_db()\n"
		statement = "pool.query('CREATE TABLE books (id int)')"
	)

	for name, c := range map[string]struct {
		files []string
		start string
		want  string // a part of the only finding
	}{
		"a script": {
			files: []string{"scripts/initDb.js", statement},
			want:  "release: node scripts/initDb.js",
		},
		"a script that the program imports": {
			files: []string{"initDb.js", statement, "index.js", "require('./initDb')"},
		},
		"a script that runs before the program": {
			files: []string{"initDb.js", statement},
			start: "node initDb.js && node index.js",
		},
		"a script, and a program that creates tables too": {
			files: []string{"initDb.js", statement, "index.js", "sequelize.sync()"},
		},
		"a module that is also a script": {
			files: []string{"db/config.py", createAll + runsIt, "main.py", "from db.config import engine"},
			want:  "release: python -m db.config",
		},
		"a function that the program calls": {
			files: []string{"db/config.py", createAll + runsIt, "main.py", "from db.config import init_db"},
		},
		"a function that the import calls": {
			files: []string{"db/config.py", createAll + "init_db()\n" + runsIt},
		},
		"a function that the framework calls": {
			files: []string{"api.py", "@app.on_event('startup')\n" + createAll + runsIt},
		},
		"a file that the README loads": {
			files: []string{"main.py", createAll, "README.md", "psql -d shop -f db/shop.sql"},
			want:  "db/shop.sql is not loaded",
		},
	} {
		t.Run(name, func(t *testing.T) {
			p := projectOf(c.files...)
			p.finalizeRelease(&Description{Start: c.start, Needs: []Need{{Service: PostgreSQL}}}, true)

			var findings []string
			for _, f := range p.Findings {
				findings = append(findings, fmt.Sprint(f.Text))
			}

			if got := strings.Join(findings, "\n"); !strings.Contains(got, c.want) || (c.want == "" && got != "") {
				t.Errorf("the findings are %q, want %q", got, c.want)
			}
		})
	}
}
