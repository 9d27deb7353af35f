//go:build e2e && soak

package projects

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// Each SQL file runs once, and one that fails neither counts as applied nor repeats what it has committed.
func TestSQLFilesRunOnce(t *testing.T) {
	t.Parallel()

	for _, server := range []string{"postgresql", "mariadb"} {
		t.Run(server, func(t *testing.T) {
			p := newSource(t, server, map[string]string{
				"package.json": `{"engines": {"node": "22"}}`,
				"app.json":     `{"addons": ["` + server + `"]}`,
				"server.js":    `require("http").createServer((_, response) => response.end()).listen(process.env.PORT);`,
			})

			p.must(os.Mkdir(filepath.Join(p.dir, "migrations"), 0o755))
			p.write("migrations/1_birds.sql", "-- +goose Up\nCREATE TABLE birds (\n\tc int);\n-- +goose Down\nDROP TABLE birds;\n")
			p.write("migrations/2_first.sql", "-- Rollback:\n--   DELETE FROM birds;\nINSERT INTO birds VALUES (1)")
			p.write("migrations/10_more.sql", "")
			p.expect(p.generate("--balancer=none"), "apply the new files in migrations/")

			expectBirds := func(count string) {
				t.Helper()
				p.expect(p.query(server, "SELECT concat('birds=', sum(c), '.') FROM birds"), "birds="+count+`\.`)
			}

			p.up()
			p.run("roboconf", "restart", "schema")
			expectBirds("1")

			const more = "UPDATE birds SET c = c + 10;\nCREATE TABLE nests (id int);\n"
			p.write("migrations/10_more.sql", "ROLLBACK;\n"+more)
			p.expectFailedUp("10_more.sql has a ROLLBACK")

			p.write("migrations/10_more.sql", more+"SELECT * FROM typo;\n")
			p.expectFailedUp("10_more.sql failed: .*typo")

			p.write("migrations/10_more.sql", more)
			if server == "mariadb" {
				p.expectFailedUp("10_more.sql was only partly applied")
				expectBirds("11")
				p.query(server, "UPDATE birds SET c = 1; DROP TABLE nests; DELETE FROM roboconf_migrations WHERE name = '10_more.sql'")
				p.write("migrations/10_more.sql", more+"-- again\n")
			}

			p.up()
			expectBirds("11")

			p.write("migrations/2_first.sql", "INSERT INTO birds VALUES (2);\n")
			p.expectFailedUp("2_first.sql was changed after it was applied")

			p.query(server, "DROP TABLE roboconf_migrations")
			p.write("migrations/11_last.sql", "UPDATE birds SET c = c + 100;\n")
			p.expectFailedUp("MIGRATIONS_BASELINE=FILE")

			p.run("roboconf", "config", "set", "MIGRATIONS_BASELINE=10_more.sql")
			p.up()
			expectBirds("111")
		})
	}
}

// query runs SQL statements in the application's database, and returns their output.
func (p *project) query(server, statements string) string {
	p.t.Helper()
	cmd := p.command("roboconf", "exec", server)
	cmd.Stdin = strings.NewReader(statements + ";\n")

	out, err := cmd.CombinedOutput()
	if err != nil {
		p.t.Fatalf("%s: %v\n%s", statements, err, out)
	}

	return string(out)
}

// expectFailedUp runs up, which must fail with an output that matches a pattern.
func (p *project) expectFailedUp(pattern string) {
	p.t.Helper()
	p.expectExit(1, pattern, "up", "--until", "started")
}
