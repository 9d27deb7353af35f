//go:build e2e && soak

package projects

import "testing"

// A file that fails leaves no table, because the mended one would not be loaded otherwise.
func TestFailedSchemaIsLoadedAgain(t *testing.T) {
	t.Parallel()

	for server, schema := range map[string]string{
		"postgresql": "DROP TABLE a;\nCREATE TABLE a (id int PRIMARY KEY);\n",
		"mariadb":    "CREATE DATABASE shop;\nUSE shop\nCREATE TABLE `shop`.`a` (id int PRIMARY KEY);\n",
	} {
		t.Run(server, func(t *testing.T) {
			schema += "CREATE TABLE b (id int, FOREIGN KEY (id) REFERENCES a (id));\nCREATE VIEW c AS SELECT * FROM b;\n"
			p := newSource(t, server, map[string]string{
				"package.json": `{"engines": {"node": "22"}}`,
				"app.json":     `{"addons": ["` + server + `"]}`,
				"server.js":    `require("http").createServer((_, response) => response.end()).listen(process.env.PORT);`,
				"schema.sql":   schema,
			})

			p.generate()

			for _, missing := range []string{"first_typo", "second_typo"} {
				p.write("schema.sql", schema+"SELECT * FROM "+missing+";\n")
				out, _ := p.try("roboconf", "up", "--until", "started")
				p.expect(out, "no more progress", missing)
			}

			p.write("schema.sql", schema)
			p.up()
		})
	}
}
