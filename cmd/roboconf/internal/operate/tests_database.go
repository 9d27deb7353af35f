package operate

import (
	"cmp"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/shellword"
	"github.com/roboconf/workbench/model/services"
)

// engine is a kind of server on which tests can get a database of their own.
type engine int

const (
	postgres engine = iota + 1
	mysql
	mongo
	redis
)

var enginesByScheme = map[string]engine{
	"postgres": postgres, "postgresql": postgres, "postgis": postgres, "mysql": mysql, "mysql2": mysql, "mariadb": mysql,
	"mongodb": mongo, "redis": redis, "rediss": redis,
}

func (e engine) kind() services.Kind {
	return map[engine]services.Kind{
		postgres: services.SQL, mysql: services.SQL, mongo: services.Database, redis: services.Cache,
	}[e]
}

// testRedisDatabase is the last of the 16 databases that Redis has by default.
const testRedisDatabase = "15"

var (
	// databaseURL matches the URL of a database. Its groups are the prefix of Java, the scheme, the driver as SQLAlchemy
	// writes it, the account with the address, the name of the database, and the query.
	databaseURL = regexp.MustCompile(`^(jdbc:|r2dbc:)?(\w+)(\+\w+)?://([^/?]*)(?:/([\w-]*))?(\?.*)?$`)
	// nameVariable matches the names of the variables that may have the name of a database, such as DB_NAME.
	nameVariable = regexp.MustCompile(`(DATABASE|DB|(DB|DATABASE|SQL|POSTGRES|PG|MONGO)_?NAME|SCHEMA)$`)
	// dataSourceName matches the name of a database in the connection strings of libpq, PDO and Go's driver for MySQL.
	dataSourceName = regexp.MustCompile(`(dbname=|@tcp\([^)]*\)/)([\w-]+)`)
)

// database is a database that the URL in a variable names.
type database struct {
	engine
	// prefix is the URL up to the slash before the name.
	prefix, authority, name, query string
}

// parseDatabase returns the database that a URL names.
func parseDatabase(text string) (db database, ok bool) {
	m := databaseURL.FindStringSubmatch(text)
	if m == nil {
		return db, false
	}

	db = database{engine: enginesByScheme[m[2]], authority: m[4], name: m[5], query: m[6]}
	db.prefix = m[1] + m[2] + m[3] + "://" + m[4]

	return db, db.engine == redis || (db.engine != 0 && db.name != "")
}

// testName returns the name of the database that the tests use instead.
func (db database) testName() string {
	if db.engine == redis {
		return testRedisDatabase
	}

	return db.name + "_test"
}

// testURL returns the URL of the database that the tests use instead.
func (db database) testURL() string {
	query := db.query
	hasAccount := strings.Contains(db.authority, "@")
	if db.engine == mongo && hasAccount && !strings.Contains(query, "authSource=") { // The default is the database.
		query = cmp.Or(query, "?")
		query = strings.Replace(query+"&authSource="+db.name, "?&", "?", 1)
	}

	return db.prefix + "/" + db.testName() + query
}

// creationScript returns a shell script for the container of the server, which replaces the database of the tests by an
// empty one. It returns "" for a server that creates databases when they are first used.
func (db database) creationScript() string {
	address, err := url.Parse("//" + db.authority)
	if err != nil {
		return "echo 'the URL is not valid' >&2; exit 1"
	}

	user := address.User.Username()
	password, _ := address.User.Password()
	name := db.testName()

	switch db.engine {
	case postgres:
		return "export PGOPTIONS=--client-min-messages=error PGPASSWORD=" + shellword.Join(password) + "\n" +
			shellword.Join("psql", "-X", "-q", "-w",
				"-v", "ON_ERROR_STOP=1", "-h", address.Hostname(), "-p", cmp.Or(address.Port(), "5432"), "-U", user,
				"-d", db.name, "-c", `DROP DATABASE IF EXISTS "`+name+`"`, "-c", `CREATE DATABASE "`+name+`"`)
	case mysql:
		return "MYSQL_PWD=" + shellword.Join(password) + ` "$(command -v mariadb || echo mysql)" ` +
			shellword.Join("--no-defaults", "-h", address.Hostname(), "-P", cmp.Or(address.Port(), "3306"), "-u", user,
				"-e", "DROP DATABASE IF EXISTS `"+name+"`; CREATE DATABASE `"+name+"`")
	case mongo, redis:
	}

	return ""
}

// redirection lists the databases of a lab that its tests must not use.
type redirection []database

// redirectionFor returns the databases that the variables of a program name. With keepSQL, it leaves out the relational
// ones.
func redirectionFor(variables []string, keepSQL bool) (r redirection) {
	for _, variable := range variables {
		_, value, _ := strings.Cut(variable, "=")
		if db, ok := parseDatabase(value); ok {
			r = append(r, db)
		}
	}

	if keepSQL {
		return r.without(services.SQL)
	}

	return r
}

// without returns the databases that are not of a kind.
func (r redirection) without(kind services.Kind) redirection {
	return slices.DeleteFunc(slices.Clone(r), func(db database) bool { return db.kind() == kind })
}

// databaseOf returns a database of a kind. It prefers one whose URL has the account, which that of JDBC lacks.
func (r redirection) databaseOf(kind services.Kind) (found database, ok bool) {
	for _, db := range r {
		if db.kind() == kind && !strings.Contains(found.authority, "@") {
			found = db
		}
	}

	return found, found.engine != 0
}

// mayBeIgnored reports whether programs often ignore the name in the URL of a database of a kind.
func (r redirection) mayBeIgnored(kind services.Kind) bool {
	db, found := r.databaseOf(kind)
	return found && db.engine == mongo
}

// apply returns those of the variables that name one of the databases, with the database of the tests in its place.
func (r redirection) apply(variables []string) (changed []string) {
	for _, variable := range variables {
		name, value, _ := strings.Cut(variable, "=")
		if next := r.redirectValue(name, value); next != value {
			changed = append(changed, name+"="+next)
		}
	}

	return changed
}

// redirectValue returns the value of a variable as the tests get it.
func (r redirection) redirectValue(name, value string) string {
	own, isURL := parseDatabase(value)
	inSource := dataSourceName.FindStringSubmatch(value)

	for _, db := range r {
		switch {
		case isURL && own.engine == db.engine && own.name == db.name:
			return own.testURL()
		case db.engine == redis:
		case value == db.name && nameVariable.MatchString(name):
			return db.testName()
		case inSource != nil && inSource[2] == db.name:
			return strings.Replace(value, inSource[0], inSource[1]+db.testName(), 1)
		}
	}

	return value
}
