package service

import (
	"path"
	"slices"
	"strings"
)

const mysqlClient = `env MYSQL_PWD="${MARIADB_PASSWORD:-${MYSQL_PASSWORD:-` +
	`${MARIADB_ROOT_PASSWORD:-$MYSQL_ROOT_PASSWORD}}}" "$(command -v mariadb || echo mysql)" ` +
	`--user="${MARIADB_USER:-${MYSQL_USER:-root}}" ${MARIADB_DATABASE:-$MYSQL_DATABASE}`

// clients has the official images of databases: the command, a variable that the image sets, and the client.
var clients = []struct{ server, variable, line string }{
	{"postgres", "PG_MAJOR", `psql -U "${POSTGRES_USER:-postgres}" ${POSTGRES_DB:+"$POSTGRES_DB"}`},
	{"mysqld", "MYSQL_MAJOR", mysqlClient},
	{"mariadbd", "MARIADB_VERSION", mysqlClient},
	{"redis-server", "REDIS_VERSION", "redis-cli"},
	{"mongod", "MONGO_MAJOR", `"$(command -v mongosh || echo mongo)" ${MONGO_INITDB_ROOT_USERNAME:+` +
		`-u "$MONGO_INITDB_ROOT_USERNAME" -p "$MONGO_INITDB_ROOT_PASSWORD" --authenticationDatabase admin} ` +
		`$MONGO_INITDB_DATABASE`},
}

// clientOf returns the default of exec.client for the program of an image; "" if it is none of the clients. Their entry
// points take a command that begins with an option for the arguments of the server.
func clientOf(args, env []string) string {
	if len(args) < 2 || path.Base(args[0]) != "docker-entrypoint.sh" {
		return ""
	}
	for _, c := range clients {
		marks := func(v string) bool { return strings.HasPrefix(v, c.variable+"=") }
		if args[1] == c.server || strings.HasPrefix(args[1], "-") && slices.ContainsFunc(env, marks) {
			return c.line
		}
	}
	return ""
}
