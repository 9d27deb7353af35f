package detect

import "testing"

func TestSchemaFile(t *testing.T) {
	const table = "create table a (id int);"
	for _, c := range []struct {
		files []string
		want  string
	}{
		{[]string{"db/shop.sql", table, "db/seed.sql", "insert into a values (1);"}, "db/shop.sql"},
		{[]string{"old.sql", table, "db/schema.sql", table}, "db/schema.sql"},
		{[]string{"a.sql", table, "b.sql", table}, ""},
		{[]string{"migrations/birds.sql", table}, ""},
		{[]string{"a.sql", "create table a (id int auto_increment);"}, ""},
		{[]string{"a.sql", table, "main.js", `run(read("a.sql"))`}, ""},
		{[]string{"a.sql", table, "main.js", `sequelize.sync()`}, ""},
		{[]string{"a.sql", table, "scripts/upgrade.js", `run("CREATE TABLE IF NOT EXISTS a (id int)")`}, "a.sql"},
		{[]string{"a.sql", table, "Procfile", "release: make tables"}, ""},
	} {
		d := &Description{Needs: []Need{{Service: PostgreSQL}}}
		projectOf(c.files...).finalizeRelease(d, true)
		if d.Needs[0].Schema != c.want {
			t.Errorf("in %q the schema is %q, want %q", c.files, d.Needs[0].Schema, c.want)
		}
	}
}

// A setup may delete rows, so it never runs where the test for a new database could miss one.
func TestSetupOnlyRunsForSQLite(t *testing.T) {
	for _, c := range []struct {
		d         Description
		hasDriver bool
		want      string
	}{
		{
			Description{Data: []string{"a.db", "instance/"}},
			false,
			"grep -rq '^SQLite format' /home/app/data /app/instance || setup",
		},
		{Description{Data: []string{"a.db"}}, true, ""},
		{Description{Data: []string{"a.db"}, Needs: []Need{{Service: MongoDB}}}, false, ""},
		{Description{Data: []string{"a.json"}}, false, ""},
	} {
		c.d.Setup = "setup"
		projectOf("a.py", "import sqlite3").finalizeRelease(&c.d, c.hasDriver)
		if c.d.Release != c.want {
			t.Errorf("%+v: want the release %q", c, c.want)
		}
	}

	for _, code := range []string{"import shelve", "from sqlcipher3 import dbapi2 as sqlite"} {
		d := &Description{Data: []string{"a.db"}, Setup: "setup"}
		projectOf("a.py", code).finalizeRelease(d, false)
		if d.Release != "" {
			t.Errorf("with %s the release is %q", code, d.Release)
		}
	}
}
