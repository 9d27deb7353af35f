package detect

import (
	"maps"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
)

// projectOf returns a project with files, which are given as names and texts in turn.
func projectOf(files ...string) *Project {
	fsys := fstest.MapFS{}
	for file := range slices.Chunk(files, 2) {
		fsys[file[0]] = &fstest.MapFile{Data: []byte(file[1])}
	}
	return NewProject(fsys, slices.Sorted(maps.Keys(fsys)), Choices{})
}

func TestVariablesOfAService(t *testing.T) {
	for _, c := range []struct {
		service          Service
		file, code, want string
	}{
		{MariaDB, "a.py", `environ["DBHOST"], environ["DBPASS"]`, "DATABASE_URL DBHOST DBPASS"},
		{
			MariaDB,
			"a.go",
			`Getenv("SHOP_DB_USER") Getenv("SHOP_DB_NAME") Getenv("TEST_DB_USER")`,
			"DATABASE_URL SHOP_DB_NAME SHOP_DB_USER",
		},
		{MariaDB, "a.js", `env.DB_USER, env.BILLING_DB_USER`, "DATABASE_URL DB_USER"},
		{MariaDB, "a.js", `env.DATABASE_URL, env.BILLING_DB_USER, env.OLD || "mysql://old"`, "DATABASE_URL"},
		{
			PostgreSQL,
			"a.py",
			`getenv("DSN", "postgres://localhost/a"), getenv("QUEUE", "redis://localhost")`,
			"DATABASE_URL DSN",
		},
		{MongoDB, ".env.example", "STORE=mongodb+srv://a\nTEST_STORE=mongodb://b", "MONGODB_URI STORE"},
		{MongoDB, "a.js", `const url = process.env.ATLAS_URI ?? process.env.DB_URL`, "ATLAS_URI DB_URL MONGODB_URI"},
		{MongoDB, "a.js", `process.env.MONGO_LOCAL_URI; Error("MONGODB_URI is not set")`, "MONGODB_URI MONGO_LOCAL_URI"},
		{MongoDB, "a.ts", "const url: string = process.env.STORE\nmongoose.connect(url)", "MONGODB_URI STORE"},
		{PostgreSQL, "a.js", `new Pool({connectionString: process.env.NEON, max: 5})`, "DATABASE_URL NEON"},
		{PostgreSQL, "a.py", `create_engine(os.getenv("STORE"))`, "DATABASE_URL STORE"},
		{PostgreSQL, "a.go", `sql.Open("pgx", os.Getenv("STORE"))`, "DATABASE_URL STORE"},
		{PostgreSQL, "a.go", `dsn := os.Getenv("DB_DSN")`, "DATABASE_URL DB_DSN"},
		{MariaDB, "a.js", `new Sequelize(process.env.SHOP, process.env.DB_USER)`, "DATABASE_URL DB_USER"},
		{
			PostgreSQL,
			"a.js",
			"new Sequelize(process.env.A, process.env.B, process.env.C, {\nhost: process.env.D,\ndialect: process.env.E})",
			"A B C D DATABASE_URL E PGDATABASE PGHOST PGPASSWORD PGPORT PGUSER",
		},
		{MongoDB, "a.js", `process.env.DATABASE.replace("<PASSWORD>", password)`, "DATABASE MONGODB_URI"},
		{PostgreSQL, "a.go", `Getenv("DB_URL") Getenv("DB_SSLMODE")`, "DATABASE_URL DB_SSLMODE DB_URL"},
	} {
		d := &Description{Needs: []Need{{Service: c.service}}}
		got := slices.Sorted(maps.Keys(d.Bindings(projectOf(c.file, c.code), c.service)))
		if strings.Join(got, " ") != c.want {
			t.Errorf("%s in %s: got %s, want %s", c.service, c.code, got, c.want)
		}
	}
}

func TestSampleDecidesBetweenTwoDatabases(t *testing.T) {
	p := projectOf("a.js", "config.get('DATABASE_URI')", ".env.example", "DATABASE_URI=mongodb://localhost/shop")
	d := &Description{Needs: []Need{{Service: PostgreSQL}, {Service: MongoDB}}}

	if got := d.Bindings(p, MongoDB); got["DATABASE_URI"] == "" {
		t.Errorf("MongoDB only sets %v", got)
	}
	if got := d.Bindings(p, PostgreSQL); got["DATABASE_URI"] != "" {
		t.Errorf("PostgreSQL sets %v", got)
	}
}

func TestVariablesThatADriverGetsAsOptions(t *testing.T) {
	const pool = "createPool({\n user: process.env.USER,\n database: process.env.NAME,\n host: process.env.HOST,\n" +
		" port: Number(process.env.PORT),\n password: process.env.PASSWORD\n})\n"
	const mail = "createTransport({\n host: process.env.SMTP,\n user: process.env.SENDER\n})\n"
	const other = "createPool({database: process.env.ARCHIVE, user: process.env.READER})\n"

	want := map[string]string{"USER": "{user}", "NAME": "{database}", "HOST": "{host}", "PASSWORD": "{password}"}
	p := projectOf("db.js", mail+pool+mail)
	if got := p.connectionVariables(); !maps.Equal(got, want) {
		t.Errorf("one database gives %v", got)
	}

	p.EarlierModel = true
	for name, p := range map[string]*Project{
		"an earlier model": p, "a mail server": projectOf("db.js", mail), "two databases": projectOf("db.js", pool+other),
	} {
		if got := p.connectionVariables(); got != nil {
			t.Errorf("%s gives %v", name, got)
		}
	}
}
