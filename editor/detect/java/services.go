package java

import (
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/detect"
)

// framework has the names of the settings that a framework reads.
type framework struct {
	name string
	// port names a system property. The other fields name environment variables.
	port, url, user, password string
	otherServices             map[detect.Service][]string
}

// The variables are the documented properties in upper case. Spring renamed the Redis properties in 3.0, and the
// MongoDB properties in 4.0.
var (
	spring = framework{
		"Spring Boot", "server.port", "SPRING_DATASOURCE_URL",
		"SPRING_DATASOURCE_USERNAME", "SPRING_DATASOURCE_PASSWORD",
		map[detect.Service][]string{
			detect.Redis: {"SPRING_DATA_REDIS_URL", "SPRING_REDIS_URL"}, detect.RabbitMQ: {"SPRING_RABBITMQ_ADDRESSES"},
			detect.MongoDB: {"SPRING_DATA_MONGODB_URI", "SPRING_MONGODB_URI"},
		},
	}
	quarkus = framework{
		"Quarkus", "quarkus.http.port", "QUARKUS_DATASOURCE_JDBC_URL", "QUARKUS_DATASOURCE_USERNAME",
		"QUARKUS_DATASOURCE_PASSWORD",
		map[detect.Service][]string{
			detect.Redis:   {"QUARKUS_REDIS_HOSTS"},
			detect.MongoDB: {"QUARKUS_MONGODB_CONNECTION_STRING"},
		},
	}
	micronaut = framework{
		"Micronaut", "micronaut.server.port", "DATASOURCES_DEFAULT_URL", "DATASOURCES_DEFAULT_USERNAME",
		"DATASOURCES_DEFAULT_PASSWORD",
		map[detect.Service][]string{detect.Redis: {"REDIS_URI"}, detect.RabbitMQ: {"RABBITMQ_URI"}},
	}
)

// frameworkOf returns the framework that the text of a build file names.
func frameworkOf(text string) framework {
	switch {
	case strings.Contains(text, "quarkus"):
		return quarkus
	case strings.Contains(text, "micronaut"):
		return micronaut
	case strings.Contains(text, "spring-boot") || strings.Contains(text, "spring.boot") ||
		strings.Contains(text, "springframework.boot"):
		return spring
	}

	return framework{}
}

var (
	drivers = []struct {
		artifact *regexp.Regexp
		service  detect.Service
	}{
		{regexp.MustCompile(`^(quarkus-jdbc-)?postgresql$`), detect.PostgreSQL},
		{
			regexp.MustCompile(`^(mysql-connector-j(ava)?|mariadb-java-client|quarkus-jdbc-(mysql|mariadb))$`),
			detect.MariaDB,
		},
		{regexp.MustCompile(`^(jedis|lettuce-core|redisson.*|.*-data-redis.*|quarkus-redis-.*)$`), detect.Redis},
		{regexp.MustCompile(`^(amqp-client|spring-boot-starter-amqp|spring-rabbit)$`), detect.RabbitMQ},
		{
			regexp.MustCompile(`^(mongodb-driver.*|mongo-java-driver|.*-data-mongodb.*|quarkus-mongodb-.*)$`),
			detect.MongoDB,
		},
		{regexp.MustCompile(`^[a-z]*memcached$`), detect.Memcached},
	}
	embeddedDatabase = regexp.MustCompile(`^(h2|hsqldb|derby|sqlite-jdbc|quarkus-jdbc-h2)$`)
	serverURL        = regexp.MustCompile(`(?m)^[^#\n]*jdbc:(postgresql|mysql|mariadb):`)
	h2File           = regexp.MustCompile(`(?m)^[^#\n]*jdbc:h2:(?:file:)?([./~][\w./-]+)`)
	h2Memory         = regexp.MustCompile(`(?m)^[^#\n]*jdbc:h2:mem:`)
)

// proposeServices adds the services of a module and of the libraries beside it. Among several SQL databases, the
// settings without a profile decide.
func proposeServices(p *detect.Project, d *detect.Description, m module, modules []module) {
	dependencies := slices.Clone(m.dependencies)
	for _, other := range modules {
		if other.packaging == library {
			dependencies = append(dependencies, other.dependencies...)
		}
	}

	var configured detect.Service
	for _, name := range []string{"application.properties", "application.yml", "application.yaml"} {
		name = path.Join(m.dir, "src/main/resources", name)
		if url := serverURL.FindStringSubmatch(p.Code(name)); url != nil {
			configured = detect.Service(strings.Replace(url[1], "mysql", "mariadb", 1))
		} else if file := h2File.FindStringSubmatch(p.Code(name)); file != nil {
			keepH2Data(p, d, file[1], p.Find(name, file[0]))
		} else if memory := h2Memory.FindString(p.Code(name)); memory != "" {
			p.Warn(p.Find(name, memory), "this database is in memory, so each restart and each update loses its data; "+
				"to keep it, write `jdbc:h2:file:./data/app` here")
		}
	}

	embedded := slices.ContainsFunc(dependencies, func(d dependency) bool {
		return embeddedDatabase.MatchString(d.artifact)
	})
	if m.framework.name == spring.name {
		warnOfDefaultH2(p, dependencies)
	}

	mysqlScheme := "mysql"
	for _, dep := range dependencies {
		for _, driver := range drivers {
			if driver.artifact.MatchString(dep.artifact) {
				unused := configured != driver.service && (embedded || configured != "")
				d.NeedOneDatabase(detect.Need{Service: driver.service, Driver: dep.artifact, At: dep.at}, unused)
			}
		}

		if strings.Contains(dep.artifact, "mariadb") {
			mysqlScheme = "mariadb"
		}
	}

	d.Variables = m.framework.serviceVariables(mysqlScheme)

	// By default, MySQL's driver queries a column that MariaDB lacks, and Hibernate then finds no dialect.
	if name := m.framework.url; name != "" && mysqlScheme == "mysql" && !p.EarlierModel {
		d.Variables[detect.MariaDB][name] += "?useInformationSchema=false"
	}

	useTools(p, d, dependencies)
}

// datasourceURL matches the address of a database, or a setting for it.
var datasourceURL = regexp.MustCompile(`jdbc:|r2dbc:|datasource\.url|(?m)^ *datasource:`)

// warnOfDefaultH2 adds a finding if no setting names a database, because Spring Boot then starts H2 in memory.
func warnOfDefaultH2(p *detect.Project, dependencies []dependency) {
	at := slices.IndexFunc(dependencies, func(d dependency) bool { return d.artifact == "h2" })
	if at >= 0 && len(p.SearchActive(datasourceURL, ".properties", ".yml", ".yaml", ".java", ".kt")) == 0 {
		p.Warn(dependencies[at].at, "this database is in memory, so each restart and each update loses its data; to keep it, "+
			"write into application.properties: `spring.datasource.url=jdbc:h2:file:./data/app` and "+
			"`spring.jpa.hibernate.ddl-auto=update`")
	}
}

// keepH2Data moves the folder of an H2 database to a volume.
func keepH2Data(p *detect.Project, d *detect.Description, file string, at detect.Place) {
	if dir := path.Dir(path.Clean(file)); strings.HasPrefix(file, "./") && dir != "." && !strings.Contains(dir, "..") {
		d.Data = append(d.Data, dir+"/")
	} else {
		p.Warn(at, "a new image loses this database; give it a folder of the project, such as ./data/%s",
			path.Base(file))
	}
}

// serviceVariables returns the framework's variables for each service, and the variables that Heroku documents for
// JDBC. mysqlScheme is the URL scheme for MariaDB, which depends on the driver.
func (f framework) serviceVariables(mysqlScheme string) map[detect.Service]map[string]string {
	all := map[detect.Service]map[string]string{}
	schemes := map[detect.Service]string{detect.PostgreSQL: "postgresql", detect.MariaDB: mysqlScheme}
	for service, scheme := range schemes {
		url := "jdbc:" + scheme + "://{host}:{port}/{database}"
		all[service] = map[string]string{"JDBC_DATABASE_URL": url + "?user={user}&password={password}"}
		if f.url != "" {
			maps.Copy(all[service], map[string]string{f.url: url, f.user: "{user}", f.password: "{password}"})
		}
	}

	for service, names := range f.otherServices {
		all[service] = map[string]string{}
		for _, name := range names {
			all[service][name] = "{url}"
		}
	}

	return all
}
