package detect

import (
	"regexp"
	"strings"
	"testing"
)

func TestEachSQLToolHasAnExample(t *testing.T) {
	examples := map[string]struct{ file, downLine, call string }{
		"goose":          {"00001_birds.sql", "-- +goose Down", `goose.Up(db, dir)`},
		"golang-migrate": {"000001_birds.up.sql", "", `migrate.NewWithSourceInstance("iofs", source, url)`},
		"dbmate":         {"20260101120000_birds.sql", "-- migrate:down", `dbmate.New(url)`},
		"sql-migrate":    {"1_birds.sql", "-- +migrate Down notransaction", `migrate.Exec(db, "postgres", source, migrate.Up)`},
		"tern":           {"001_birds.sql", "---- create above / drop below ----", `migrate.NewMigrator(ctx, conn, table)`},
		"Postgrator":     {"001.do.birds.sql", "", `new Postgrator(options)`},
		"Flyway":         {"V1__birds.sql", "", `Flyway.configure().load()`},
		"plain SQL":      {"2026-01-01_birds/up.sql", "", `//go:embed */*.sql`},
	}

	for _, tool := range sqlTools {
		e, found := examples[tool.name]
		if !found {
			t.Errorf("%s has no example", tool.name)
			continue
		}

		files := []string{"db/changes/" + e.file, "CREATE TABLE birds (id int);"}
		if got, _ := projectOf(files...).findSQLFiles(&Description{}, PostgreSQL); got != "db/changes/" {
			t.Errorf("%s: the job applies %q", tool.name, got)
		}

		if got, _ := projectOf(append(files, "main.go", e.call)...).findSQLFiles(&Description{}, PostgreSQL); got != "" {
			t.Errorf("%s: the job applies %q, although the program does", tool.name, got)
		}

		marker := regexp.MustCompile("^" + tool.downMarker)
		if tool.downMarker != "" && (!marker.MatchString(strings.ToLower(e.downLine)) || marker.MatchString("-- down votes")) {
			t.Errorf("%s: the marker does not match only %q", tool.name, e.downLine)
		}
	}
}
