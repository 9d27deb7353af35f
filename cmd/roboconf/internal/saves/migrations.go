package saves

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/internal/gitfiles"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/sys/atomicfile"
	"github.com/roboconf/workbench/present"
	"github.com/roboconf/workbench/runtime/api"
)

// Migrations remembers the migration files with which a lab has run, so that it can tell when one of them is gone, as
// after a change of branch. The database then has a schema that the code does not know. The zero value remembers
// nothing.
type Migrations struct {
	Project string
	// File has the names of the migrations, one on each line.
	File string
}

// migrationFilePattern matches one version of a schema. The alternatives are: a numbered file or folder below a folder
// for migrations (Django, Rails, Prisma, Knex, Laravel, Flyway, Liquibase, plain SQL), the same with a prefix
// (Doctrine, MikroORM, SeaORM), and a revision of Alembic.
var migrationFilePattern = regexp.MustCompile(`(?i)(^|/)(` +
	`(\w*migrat(e|ions?)|drizzle|db/changelog)/([^/]+/)*(v|version|migration|m)?\d[^/]*(/(migration|up))?` +
	`\.(sql|py|rb|php|[cm]?[jt]s|go|java|kt|cs|exs|rs|xml|ya?ml)|` +
	`(\w*migrations?|alembic)/versions/[^_/][^/]*\.py)$`)

// listMigrations returns the sorted names of the migration files that git sees in a project.
func listMigrations(ctx context.Context, project string) ([]string, error) {
	names, err := gitfiles.List(ctx, project)
	names = slices.DeleteFunc(names, func(name string) bool { return !isMigrationFile(name) })
	slices.Sort(names)

	return names, err
}

// isMigrationFile reports whether a file of a project changes its schema. A file that only accompanies a migration,
// such as the script that undoes it, does not count.
func isMigrationFile(name string) bool {
	isOfLibrary := libraryPattern.MatchString(name)
	isCompanion := strings.HasSuffix(name, ".down.sql") || strings.HasSuffix(name, ".Designer.cs")

	return migrationFilePattern.MatchString(name) && !isOfLibrary && !isCompanion && !strings.Contains(name, "\n")
}

// libraryPattern matches the files of installed dependencies.
var libraryPattern = regexp.MustCompile(`(^|/)(node_modules|site-packages|vendor)/`)

// Gone returns the remembered migrations that the project no longer has.
func (m Migrations) Gone() []string {
	text, _ := os.ReadFile(m.File) // it is missing until the lab has run with a migration

	var gone []string
	for line := range strings.Lines(string(text)) {
		name := strings.TrimSuffix(line, "\n")
		if _, err := os.Lstat(filepath.Join(m.Project, name)); errors.Is(err, fs.ErrNotExist) {
			gone = append(gone, name)
		}
	}

	return gone
}

// Remember records that the lab runs with the migrations that the project has now. Those that are gone are forgotten,
// because nothing shows when the user has repaired the database.
func (m Migrations) Remember(ctx context.Context) error {
	if m.File == "" {
		return nil
	}

	names, err := listMigrations(ctx, m.Project)
	if err != nil {
		return err
	}
	if len(names) == 0 {
		return m.Forget()
	}

	if err := os.MkdirAll(filepath.Dir(m.File), 0o700); err != nil {
		return err
	}

	return atomicfile.Write(m.File, []byte(strings.Join(names, "\n")+"\n"), 0o600)
}

// Forget forgets all migrations. It is called when the data of the lab are deleted.
func (m Migrations) Forget() error {
	if err := os.Remove(m.File); !errors.Is(err, fs.ErrNotExist) {
		return err
	}

	return nil
}

// Warning says which migrations are gone, and names the ways out. It returns "" if none is gone.
func (m Migrations) Warning() i18n.Text {
	gone := m.Gone()
	if len(gone) == 0 {
		return ""
	}

	problem := i18n.Textf("The lab has run with the migration %s, which is gone.", gone[0])
	if len(gone) > 1 {
		problem = i18n.Textf("The lab has run with the migrations %s, which are gone.", api.Few(gone))
	}

	keep := i18n.Text("To keep the data, undo the change of the schema by hand, or return to the previous branch.")
	if command := undoCommand(gone[0]); command != "" {
		keep = i18n.Textf("To keep the data, return to the previous branch and run `roboconf run SERVICE %s` first.",
			command)
	}

	return i18n.Join(" ", problem, "Unless you have undone that change, the database is ahead of the code.", keep,
		"To start with empty volumes, run `roboconf down --volumes`, then `roboconf up`.")
}

// undoCommands has, by the path of a migration, the command that undoes it. Prisma and plain SQL have none.
var undoCommands = []struct {
	path    *regexp.Regexp
	command string
}{
	{regexp.MustCompile(`(?:^|/)migrations/versions/[^/]+\.py$|(?:^|/)alembic/versions/`), "alembic downgrade REVISION"},
	{regexp.MustCompile(`(?:^|/)db/migrate/(\d+)_[^/]*\.rb$`), "bin/rails db:migrate:down VERSION=$1"},
	{regexp.MustCompile(`(?:^|/)database/migrations/[^/]+\.php$`), "php artisan migrate:rollback"},
	{regexp.MustCompile(`(?:^|/)priv/repo/migrations/`), "mix ecto.rollback"},
	{regexp.MustCompile(`([^/]+)/migrations/0001_[^/]*\.py$`), "python manage.py migrate $1 zero"},
}

var djangoMigrationPattern = regexp.MustCompile(`([^/]+)/migrations/(\d{4})_[^/]*\.py$`)

// undoCommand returns the command that undoes a migration, or "" if it is not known.
func undoCommand(name string) string {
	for _, tool := range undoCommands {
		if at := tool.path.FindStringSubmatchIndex(name); at != nil {
			return string(tool.path.ExpandString(nil, tool.command, name, at))
		}
	}

	match := djangoMigrationPattern.FindStringSubmatch(name)
	if match == nil {
		return ""
	}

	number, _ := strconv.Atoi(match[2]) // it has only digits

	return fmt.Sprintf("python manage.py migrate %s %04d", match[1], number-1)
}

// FollowMigrations makes the session keep m up to date, and warn when a save removes one of its migrations.
func (s *Session) FollowMigrations(m Migrations) { s.migrations.Store(&m) }

// reviewFiles marks the files of a round that no longer exist. If the round has changed migrations without a plan, it
// adds the warning about those that are gone, and remembers the others once they have run.
func (s *Session) reviewFiles(save *present.Save) {
	for _, name := range save.Files {
		if _, err := os.Lstat(filepath.Join(s.project, name)); errors.Is(err, fs.ErrNotExist) {
			save.Deleted = append(save.Deleted, name)
		}
	}

	m := s.migrations.Load()
	if m == nil || save.Rebuild {
		return
	}

	if slices.ContainsFunc(save.Deleted, isMigrationFile) {
		save.Warning = m.Warning()
	}

	mayHaveRun := len(save.Results[present.Ran]) > 0 || slices.ContainsFunc(save.Files, isMigrationFile)
	if mayHaveRun && len(save.Problems) == 0 {
		_ = m.Remember(s.ctx) // the next up tries again
	}
}
