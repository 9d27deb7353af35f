package operate

import (
	"slices"
	"strings"
	"testing"

	"github.com/roboconf/workbench/model/services"
)

func TestVariablesLeadToTheTestDatabase(t *testing.T) {
	variables := strings.Fields(`
		DATABASE_URL=postgresql://app:pw@db:5432/app DB_NAME=app PGDATABASE=app DB_USER=app APP_NAME=app
		ASYNC_URL=postgresql+asyncpg://app:pw@db/app?ssl=off SPRING_DATASOURCE_URL=jdbc:postgresql://db/app
		DSN=pgsql:host=db;dbname=app MYSQL_URL=mysql://u:p@m/shop GO_DSN=u:p@tcp(m:3306)/shop?parseTime=true
		MONGO_URL=mongodb://u:p@mongo/notes REDIS_URL=redis://cache:6379 BROKER=redis://cache/1 REDIS_PORT=1
		SITE=https://example.org/app`)

	want := strings.Fields(`
		DATABASE_URL=postgresql://app:pw@db:5432/app_test DB_NAME=app_test PGDATABASE=app_test
		ASYNC_URL=postgresql+asyncpg://app:pw@db/app_test?ssl=off SPRING_DATASOURCE_URL=jdbc:postgresql://db/app_test
		DSN=pgsql:host=db;dbname=app_test MYSQL_URL=mysql://u:p@m/shop_test GO_DSN=u:p@tcp(m:3306)/shop_test?parseTime=true
		MONGO_URL=mongodb://u:p@mongo/notes_test?authSource=notes REDIS_URL=redis://cache:6379/15 BROKER=redis://cache/15`)

	if got := redirectionFor(variables, false).apply(variables); !slices.Equal(got, want) {
		t.Errorf("got:\n%s", strings.Join(got, "\n"))
	}

	if got := redirectionFor(variables, true).apply(variables); !slices.Equal(got, want[len(want)-3:]) {
		t.Errorf("a runner that creates its own database got:\n%s", strings.Join(got, "\n"))
	}
}

func TestJobsRunBeforeTheTestsEnterTheirFolder(t *testing.T) {
	got := testCommand([][]string{{"npm", "run", "db migrate"}}, "/app/api", []string{"pytest", "-k", "a b"})
	want := []string{"/bin/sh", "-c", `npm run 'db migrate' && cd /app/api && exec "$@"`, "sh", "pytest", "-k", "a b"}

	if !slices.Equal(got, want) {
		t.Errorf("got %q", got)
	}
}

// Whatever a variable contains, the tests never get the name of the lab's relational database back.
func FuzzDatabaseURL(f *testing.F) {
	f.Add("postgresql://app:pw@db:5432/app?a=b")
	f.Add("mongodb://u:p@a,b/notes?")

	f.Fuzz(func(t *testing.T, text string) {
		db, ok := parseDatabase(text)
		if !ok || db.engine == redis {
			return
		}

		_ = db.creationScript()

		if other, ok := parseDatabase(db.testURL()); !ok || other.name != db.name+"_test" {
			t.Errorf("%q becomes %q", text, db.testURL())
		}
	})
}

func TestOnlyTheNameOfAMongoDatabaseMayBeIgnored(t *testing.T) {
	r := redirectionFor([]string{"MONGO_URL=mongodb://db/shop", "DATABASE_URL=postgres://a:b@db/shop"}, false)

	if !r.mayBeIgnored(services.Database) || r.mayBeIgnored(services.SQL) || r.mayBeIgnored(services.Cache) {
		t.Errorf("wrong for %+v", r)
	}
}
