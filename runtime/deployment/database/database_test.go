package database

import (
	"strings"
	"testing"
)

func TestDetect(t *testing.T) {
	t.Parallel()

	const entry = "docker-entrypoint.sh "

	for _, tt := range []struct{ command, env, want string }{
		{entry + "postgres", "PG_MAJOR=16 PGDATA=/var/lib/postgresql/data", "PostgreSQL 16 /var/lib/postgresql/data"},
		{entry + "postgres", "PG_MAJOR=9.6", "PostgreSQL 9.6 /var/lib/postgresql/data"},
		{entry + "-c fsync=off", "PG_VERSION=17.2-1.pgdg120+1 PGDATA=/data/pg/", "PostgreSQL 17 /data/pg"},
		{"sh -c postgres -D /srv", "PG_MAJOR=15 PGDATA=/data", "PostgreSQL 15 /srv"},
		{entry + "mysqld", "MYSQL_MAJOR=innovation MYSQL_VERSION=9.1.0-1.el9", "MySQL 9.1 /var/lib/mysql"},
		{entry + "--datadir=/db", "MYSQL_MAJOR=8.0 MYSQL_VERSION=latest", "MySQL 8.0 /db"},
		{
			entry + "mysqld",
			"MARIADB_VERSION=1:10.11.14+maria~ubu2204 MYSQL_VERSION=8.0",
			"MariaDB 10.11 /var/lib/mysql",
		},
		{entry + "mongod --dbpath /db", "MONGO_MAJOR=testing MONGO_VERSION=8.0.1~rc0", "MongoDB 8.0 /db"},

		{entry + "pg_dump -h postgres -U postgres", "PG_MAJOR=16", ""},
		{entry + "mysql -h db", "MYSQL_MAJOR=8.4", ""},
		{"python manage.py runserver", "PG_MAJOR=16", ""},
		{entry + "postgres", "PG_MAJOR=latest", ""},
		{entry + "--verbose", "NODE_VERSION=22.1.0", ""},
	} {
		got := ""
		if server, found := Detect(strings.Fields(tt.command), strings.Fields(tt.env)); found {
			got = server.String() + " " + server.DataDir
		}

		if got != tt.want {
			t.Errorf("%s with %s: got %q, want %q", tt.command, tt.env, got, tt.want)
		}
	}
}

func version(t *testing.T, text string) Version {
	t.Helper()

	product, number, _ := strings.Cut(text, " ")
	v, valid := ParseVersion(Product(product), number)
	if !valid {
		t.Fatalf("%s is no version", text)
	}

	return v
}

func TestJudge(t *testing.T) {
	t.Parallel()

	for _, tt := range []struct {
		data, server string
		want         Verdict
		advice       string
	}{
		{"PostgreSQL 16.1", "PostgreSQL 16.4", Compatible, ""},
		{"PostgreSQL 15", "PostgreSQL 16", Incompatible, "pg_dumpall"},
		{"PostgreSQL 16", "PostgreSQL 15", Incompatible, "psql"},
		{"PostgreSQL 9.5", "PostgreSQL 9.6", Incompatible, "pg_dumpall"},

		{"MySQL 8.0.37", "MySQL 8.0.41", Compatible, ""},
		{"MySQL 5.7", "MySQL 8.0", Risky, "mysqldump"},
		{"MySQL 8.0", "MySQL 8.4", Risky, "mysqldump"},
		{"MySQL 8.4", "MySQL 9.2", Risky, "mysqldump"},
		{"MySQL 5.7", "MySQL 8.4", Incompatible, "upgrade to MySQL 8.0 first"},
		{"MySQL 8.3", "MySQL 9.0", Incompatible, "upgrade to MySQL 8.4 first"},
		{"MySQL 8.4", "MySQL 8.0", Incompatible, "mysqldump"},

		{"MariaDB 10.6", "MariaDB 11.4", Risky, "MARIADB_AUTO_UPGRADE"},
		{"MariaDB 10.11", "MariaDB 10.6", Incompatible, "mariadb-dump"},
		{"MySQL 5.7", "MariaDB 10.6", Risky, "mysqldump"},
		{"MySQL 8.0", "MariaDB 11.4", Incompatible, "mysqldump"},
		{"MariaDB 10.6", "MySQL 8.0", Incompatible, "mariadb-dump"},

		{"MongoDB 7.0.1", "MongoDB 7.0.14", Compatible, ""},
		{"MongoDB 6.0", "MongoDB 7.0", Risky, "featureCompatibilityVersion is 6.0"},
		{"MongoDB 7.0", "MongoDB 6.0", Risky, "featureCompatibilityVersion is 6.0"},
		{"MongoDB 4.2", "MongoDB 5.0", Incompatible, "upgrade to MongoDB 4.4 first"},
		{"MongoDB 7.0", "MongoDB 8.2", Incompatible, "upgrade to MongoDB 8.0 first"},
		{"MongoDB 8.0", "MongoDB 6.0", Incompatible, "mongorestore"},
	} {
		got := Judge(version(t, tt.data), Server{Version: version(t, tt.server)})

		if got.Verdict != tt.want || !strings.Contains(got.Reason.String(), tt.advice) {
			t.Errorf("%s on the data of %s: got %d, %q", tt.server, tt.data, got.Verdict, got.Reason.String())
		}
	}
}

func TestImageThatUpgradesItsDataIsAccepted(t *testing.T) {
	t.Parallel()

	server, _ := Detect([]string{"postgres"}, []string{"PG_MAJOR=16", "PGTARGET=16"})

	for data, want := range map[string]Verdict{"PostgreSQL 15": Risky, "PostgreSQL 17": Incompatible} {
		if got := Judge(version(t, data), server); got.Verdict != want {
			t.Errorf("%s: got %d, want %d", data, got.Verdict, want)
		}
	}
}

func FuzzParseVersion(f *testing.F) {
	for _, seed := range []string{"16\n", "9.6", "1:11.4.2+maria~ubu2404", "innovation", "99999999999999999999"} {
		f.Add(seed)
	}

	f.Fuzz(func(t *testing.T, text string) {
		for _, product := range []Product{PostgreSQL, MySQL} {
			v, valid := ParseVersion(product, text)
			if again, _ := ParseVersion(product, v.Series()); valid && again != v {
				t.Errorf("%q is %v, whose series is %v", text, v, again)
			}
		}
	})
}
