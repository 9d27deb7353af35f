package detect

import (
	"regexp"
	"slices"
	"strings"
)

// variableRead matches how JavaScript, Python and Go read a variable. Its group is the name.
const variableRead = `(?:process\.env\.|(?:os\.)?(?:[gG]etenv\(|environ\[|environ\.get\()["'])([A-Za-z]\w*)`

var (
	// passedToSQLDriver matches a variable that the code passes as the URL to a driver of a relational database.
	passedToSQLDriver = regexp.MustCompile(`(?:connectionString: *|\b(?:postgres|drizzle|new Sequelize|createPool|` +
		`create_(?:async_)?engine|psycopg2?\.connect|(?:postgres|mysql)\.Open)\(\s*|` +
		`\b(?:sqlx?|pgx|pgxpool)\.(?:Open|Connect|New)\([^,\n]+,\s*)` + variableRead + `["']?[\])]?!?\s*(?:\)|,\s*(?:\{|\w+:)|,?\n|\})`)
	// sqlURL matches the less usual names for the URL of a relational database.
	sqlURL = regexp.MustCompile(`^((DB|DATABASE|PG|POSTGRES|POSTGRESQL|MYSQL)_(DSN|SOURCE|UR[IL]|CONN(ECTION)?_?(STR|STRING|UR[IL]))|` +
		`DSN|CONNECTION_(STRING|UR[IL]))$`)
	// connectionOption matches an option of a driver that comes from a variable. Its groups are the option and the
	// variable.
	connectionOption = regexp.MustCompile(`\b(host|port|user|username|password|database|dbname)["']?\s*[:=]\s*` +
		`(?:(?:Number|parseInt|int)\()?` + variableRead)
	// sequelizeArguments matches the call of Sequelize with separate settings. Its groups are the variables of the
	// database, the user and the password.
	sequelizeArguments = regexp.MustCompile(`new Sequelize\(\s*` + strings.Repeat(`process\.env\.(\w+)!?,\s*`, 3))
	// sequelizeDialect matches a variable from which Sequelize gets the kind of its database.
	sequelizeDialect = regexp.MustCompile(`\bdialect: *process\.env\.(\w+)`)
)

// unusualSQLVariables returns the variables that hold the URL of a relational database under a name of their own.
func (p *Project) unusualSQLVariables() (names []string) {
	if p.EarlierModel {
		return nil
	}

	for _, m := range p.Search(passedToSQLDriver) {
		names = append(names, m.Groups[1])
	}

	return append(names, slices.DeleteFunc(p.namesMatching(sqlURL), func(name string) bool { return !p.readsVariable(name) })...)
}

// optionLines is how many lines the options of one connection may be apart.
const optionLines = 5

// connectionVariables returns the variables that the code passes to the driver of a relational database as its host,
// account and database, whatever their names. It returns nil if the code has several different connections.
func (p *Project) connectionVariables() map[string]string {
	if p.EarlierModel {
		return nil
	}

	options := p.Search(connectionOption)
	variables := map[string]string{}
	database := ""

	// Only the option for the database tells these options from those of a mail server or a cache.
	for _, anchor := range options {
		if optionPlaceholder(anchor) != "{database}" || isForTests(anchor.Groups[2]) {
			continue
		}
		if database != "" && database != anchor.Groups[2] {
			return nil
		}

		database = anchor.Groups[2]
		for _, m := range options {
			if p.areInOneCall(anchor.At, m.At) && m.Groups[2] != "PORT" { // the program listens on PORT
				variables[m.Groups[2]] = optionPlaceholder(m)
			}
		}
	}

	if len(variables) < 2 {
		return nil
	}

	return variables
}

// sequelizeVariables returns the variables that the code passes to Sequelize as separate arguments, whatever their names.
func (p *Project) sequelizeVariables(s Service) map[string]string {
	calls := p.SearchActive(sequelizeArguments)
	if p.EarlierModel || len(calls) != 1 {
		return nil
	}

	call := calls[0]
	variables := map[string]string{call.Groups[1]: "{database}", call.Groups[2]: "{user}", call.Groups[3]: "{password}"}
	isInCall := func(m Match) bool {
		return m.At.File == call.At.File && m.At.Line >= call.At.Line && m.At.Line <= call.At.Line+2*optionLines
	}

	for _, m := range p.Search(connectionOption) {
		if isInCall(m) && m.Groups[2] != "PORT" { // the program listens on PORT
			variables[m.Groups[2]] = optionPlaceholder(m)
		}
	}

	dialect := "mysql"
	if s == PostgreSQL {
		dialect = "postgres"
	} else if !strings.Contains(p.Code("package.json"), `"mysql2"`) {
		dialect = "mariadb"
	}

	for _, m := range p.Search(sequelizeDialect) {
		if isInCall(m) {
			variables[m.Groups[1]] = dialect
		}
	}

	return variables
}

// optionPlaceholder returns the placeholder for a match of connectionOption.
func optionPlaceholder(m Match) string {
	return variableSuffixes[strings.ToUpper(strings.TrimPrefix(m.Groups[1], "db"))]
}

// areInOneCall reports whether two lines are near each other, and no line between them ends a call or an object.
func (p *Project) areInOneCall(a, b Place) bool {
	first, last := min(a.Line, b.Line), max(a.Line, b.Line)
	if a.File != b.File || last-first > optionLines {
		return false
	}

	for line := first; line < last; line++ {
		if endOfCall.MatchString(p.LineAt(Place{a.File, line})) {
			return false
		}
	}

	return true
}

var endOfCall = regexp.MustCompile(`^\s*[})]|\}\s*\)?[,;]?\s*$`)
