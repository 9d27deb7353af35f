package all_test

import (
	"maps"
	"slices"
	"testing"
	"testing/fstest"

	"github.com/roboconf/workbench/editor/detect"
	"github.com/roboconf/workbench/editor/detect/all"
)

// bindingsOf returns the variables that connect a project to a service.
func bindingsOf(t *testing.T, c detect.Choices, s detect.Service, files texts) texts {
	t.Helper()

	fsys := fstest.MapFS{}
	for name, text := range files {
		fsys[name] = &fstest.MapFile{Data: []byte(text)}
	}

	p := detect.NewProject(fsys, slices.Sorted(maps.Keys(fsys)), c)
	d, err := detect.Describe(all.Languages(), p)
	if err != nil {
		t.Fatal(err)
	}

	return d.Bindings(p, s)
}

func flaskWith(libraries, sample, code string) texts {
	return texts{
		"requirements.txt": "flask\n" + libraries, ".env.example": sample,
		"app.py": "from flask import Flask\napp = Flask(__name__)\n" + code,
	}
}

func TestSchemeOfADatabaseURL(t *testing.T) {
	const rest = "://{user}:{password}@{host}:{port}/{database}"
	const both = "sqlalchemy\npsycopg2\nasyncpg\n"
	mysql := flaskWith("sqlalchemy\nmysqlclient\n", "DATABASE_URL=mysql+mysqldb://root@127.0.0.1/a\n", "")

	for name, c := range map[string]struct {
		files   texts
		service detect.Service
		earlier bool
		want    string
	}{
		"sample":        {mysql, detect.MariaDB, false, "mysql+mysqldb" + rest},
		"earlier model": {mysql, detect.MariaDB, true, "{url}"},
		"default": {
			flaskWith(both, "", `os.getenv("DATABASE_URL", "postgresql+asyncpg://db/a")`),
			detect.PostgreSQL, false, "postgresql+asyncpg" + rest,
		},
		"field": {
			flaskWith(both, "", "class S:\n    database_url: str = 'postgresql+asyncpg://db/a'"),
			detect.PostgreSQL, false, "postgresql+asyncpg" + rest,
		},
		"no driver": {
			flaskWith("psycopg2\n", "DATABASE_URL=postgres://db/a", ""), detect.PostgreSQL, false, "postgres" + rest,
		},
		"refused by SQLAlchemy": {
			flaskWith(both, "DATABASE_URL=postgres://db/a", ""), detect.PostgreSQL, false, "postgresql+psycopg2" + rest,
		},
		"other server": {
			flaskWith("psycopg2\n", "DATABASE_URL=mysql+pymysql://db/a", ""), detect.PostgreSQL, false, "{url}",
		},
	} {
		got := bindingsOf(t, detect.Choices{EarlierModel: c.earlier}, c.service, c.files)["DATABASE_URL"]
		if got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestRateLimitsAreKeptInRedis(t *testing.T) {
	files := flaskWith("redis\n", "RATELIMIT_STORAGE_URI=memory://\n", `os.getenv("RATELIMIT_STORAGE_URI")`)
	if got := bindingsOf(t, detect.Choices{}, detect.Redis, files)["RATELIMIT_STORAGE_URI"]; got != "{url}" {
		t.Errorf("got %q, want the URL of Redis", got)
	}
}

func TestInlinedAddressOfABundledServer(t *testing.T) {
	files := texts{
		"package.json": `{"devDependencies": {"@sveltejs/kit": "2", "@sveltejs/adapter-node": "5", "ioredis": "5"}}`,
		"src/jobs.ts":  "import { REDIS_URL, MAIL_KEY } from '$env/static/private'",
	}

	b := describeBuild(t, detect.Choices{}, files)
	if len(b.Needs) != 1 || b.Needs[0].Service != detect.Redis || b.Needs[0].Local == nil {
		t.Errorf("got %+v, want Redis on localhost", b.Needs)
	}

	expectParts(t, b.dockerfile, "ARG REDIS_URL=redis://127.0.0.1:6379\n", "!MAIL_KEY")
	expectParts(t, b.findings, "would write MAIL_KEY", "!would write REDIS_URL")
	if len(b.Missing) > 0 {
		t.Errorf("the user is asked for %v, which the build would not get", b.Missing)
	}

	if earlier := describeBuild(t, detect.Choices{EarlierModel: true}, files); len(earlier.Needs) > 0 {
		t.Errorf("an earlier model gains %+v", earlier.Needs)
	}
}

func TestComposedAddressOfAHostedMongoDB(t *testing.T) {
	for code, want := range map[string]string{
		"mongoose.connect(`mongodb+srv://${USER}:${PASSWORD}${REST}`)":      "db.js:1: mongodb+srv:// only reaches",
		"mongoose.connect('mongodb+srv://' + account)":                      "db.js:1: mongodb+srv:// only reaches",
		"mongoose.connect(process.env.MONGO_URI)\nu = `mongodb+srv://${a}`": "!mongodb+srv",
		"url.startsWith('mongodb+srv://')":                                  "!mongodb+srv",
	} {
		files := texts{"package.json": `{"dependencies": {"mongoose": "8"}}`, "db.js": code}
		expectParts(t, describeBuild(t, detect.Choices{}, nodeServer, files).findings, want)
	}
}
