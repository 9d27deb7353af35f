package saves

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/present"
)

func newMigrations(t *testing.T, names ...string) Migrations {
	t.Helper()

	m := Migrations{Project: t.TempDir(), File: filepath.Join(t.TempDir(), "builds", "migrations")}
	for _, name := range names {
		file := filepath.Join(m.Project, name)
		if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(file, nil, 0o644); err != nil {
			t.Fatal(err)
		}
	}

	return m
}

// rememberAndRemove lets the lab run with the files of the project, then removes one of them.
func (m Migrations) rememberAndRemove(t *testing.T, name string) {
	t.Helper()

	if err := m.Remember(t.Context()); err != nil {
		t.Fatal(err)
	}
	if err := os.Remove(filepath.Join(m.Project, name)); err != nil {
		t.Fatal(err)
	}
}

func TestAMigrationThatIsGoneIsNamedWithTheWaysOut(t *testing.T) {
	const byHand = "by hand"
	for name, want := range map[string]string{
		"shop/migrations/0012_price.py":                       "python manage.py migrate shop 0011",
		"back/shop/migrations/0001_initial.py":                "python manage.py migrate shop zero",
		"alembic/versions/ae1027a6acf_price.py":               "alembic downgrade",
		"migrations/versions/1975ea83b712_.py":                "alembic downgrade",
		"db/migrate/20250101120000_add_price.rb":              "db:migrate:down VERSION=20250101120000",
		"database/migrations/2025_01_01_000000_add_price.php": "artisan migrate:rollback",
		"prisma/migrations/20250101_price/migration.sql":      byHand,
		"migrations/002.sql":                                  byHand,
		"db/migrations/000002_price.up.sql":                   byHand,
		"src/main/resources/db/migration/V2__price.sql":       byHand,
		"drizzle/0001_price.sql":                              byHand,
		"src/migrations/1700000000000-price.ts":               byHand,

		"shop/migrations/__init__.py":           "",
		"alembic/env.py":                        "",
		"prisma/migrations/migration_lock.toml": "",
		"drizzle/meta/0001_snapshot.json":       "",
		"db/migrations/000002_price.down.sql":   "",
		"scripts/migrate.js":                    "",
		"vendor/lib/migrations/001.sql":         "",
	} {
		m := newMigrations(t, name)
		m.rememberAndRemove(t, name)

		got := m.Warning().String()
		isComplete := strings.Contains(got, name) && strings.Contains(got, want) && strings.Contains(got, "down --volumes")
		if (want == "" && got != "") || (want != "" && !isComplete) {
			t.Errorf("%s: the warning is %q, want %q in it", name, got, want)
		}
	}
}

func TestDeletedDataEndTheWarning(t *testing.T) {
	m := newMigrations(t, "migrations/1.sql")
	m.rememberAndRemove(t, "migrations/1.sql")

	if err := m.Forget(); err != nil || m.Warning() != "" {
		t.Errorf("the warning is %q, the error %v", m.Warning(), err)
	}
}

func TestASaveThatRemovesAMigration(t *testing.T) {
	const applied, failed = "migrations/1.sql", "migrations/2.sql"
	m := newMigrations(t, applied, "views.py")
	m.rememberAndRemove(t, applied)

	s := &Session{ctx: t.Context(), project: m.Project}
	s.FollowMigrations(m)

	review := func(problems []i18n.Text, files ...string) string {
		save := present.Save{Files: files, At: time.Now(), Problems: problems}
		save.Add(present.Ran, "/release/release")
		s.reviewFiles(&save)

		return save.Line().String()
	}

	got := review(nil, applied, "views.py")
	if !strings.HasPrefix(got, "deleted migrations/1.sql (+1): ran release") || !strings.Contains(got, "which is gone") {
		t.Errorf("the line is %q", got)
	}

	// A migration that has failed was not applied.
	if err := os.WriteFile(filepath.Join(m.Project, failed), nil, 0o644); err != nil {
		t.Fatal(err)
	}

	if got := review([]i18n.Text{"release: exit 1"}, failed); !strings.HasPrefix(got, "saved ") {
		t.Errorf("the line is %q", got)
	}

	if err := os.Remove(filepath.Join(m.Project, failed)); err != nil {
		t.Fatal(err)
	}

	if got := review(nil, failed); got != "deleted migrations/2.sql: ran release in 0.00 s" {
		t.Errorf("the line is %q", got)
	}
}
