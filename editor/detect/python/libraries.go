package python

import (
	"regexp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/detect"
)

// nativeLibraries lists the Debian packages that libraries need to be compiled and to run (their installation guides).
var native = []struct{ library, build, run string }{
	{"psycopg2", "libpq-dev", "libpq5"},
	{"psycopg-c", "libpq-dev", "libpq5"},
	{"mysqlclient", "default-libmysqlclient-dev pkg-config", "libmariadb3"},
	{"flask-mysqldb", "default-libmysqlclient-dev pkg-config", "libmariadb3"},
	{"django-heroku", "libpq-dev", "libpq5"},
	{"mariadb", "libmariadb-dev", "libmariadb3"},
	{"pycairo", "libcairo2-dev pkg-config", "libcairo2"},
	{"python-ldap", "libldap-dev libsasl2-dev", "ldap-utils"},
	{"pylibmc", "libmemcached-dev zlib1g-dev", "libmemcached-tools"},
	{"uwsgi", "libc6-dev", ""},
	{"pdf2image", "", "poppler-utils"},
	{"pydub", "", "ffmpeg"},
	{"python-magic", "", "libmagic1"},
	{"pytesseract", "", "tesseract-ocr"},
	{"opencv-python", "", "libgl1 libglib2.0-0"},
	{"weasyprint", "", "libpango-1.0-0 libpangoft2-1.0-0"},
	{"cairosvg", "", "libcairo2"},
}

// systemPackages returns the Debian packages for the stage that installs, and for the image.
func (p *project) systemPackages() (build, run []string) {
	for _, n := range native {
		if p.uses(n.library) {
			build = append(build, strings.Fields(n.build)...)
			run = append(run, strings.Fields(n.run)...)
		}
	}

	if l := p.library("psycopg"); l != nil && !strings.Contains(l.extras, "binary") && !p.uses("psycopg-binary") {
		run = append(run, "libpq5")
		if compiledExtra.MatchString(l.extras) {
			build = append(build, "libpq-dev")
		}
	}

	// Beside one old pin there are usually others, for which this version of Python has no wheels.
	if preferred, old := p.versionOfPins(); old != nil && preferred <= p.version.minor {
		build = append(build, "g++")
		if old.name == "psycopg2-binary" && preferred < p.version.minor {
			build = append(build, "libpq-dev")
			run = append(run, "libpq5")
		}
	}

	if len(build) > 0 {
		build = append(build, "gcc", "libc6-dev")
	}
	if p.installer.git {
		build = append(build, "git")
	}

	return build, run
}

var compiledExtra = regexp.MustCompile(`\bc\b`)

// addMissingLibraries adds the libraries that the project needs and does not declare.
func (p *project) addMissing() {
	words := strings.Fields(p.Start + " " + p.Text("Procfile"))
	if p.Start == "" && p.Processes[detect.WebProcess] == "" {
		words = append(words, strings.Fields(p.d.Start)...)
	}

	for _, server := range []string{"gunicorn", "uvicorn", "hypercorn", "daphne"} {
		if slices.Contains(words, server) && !p.uses(server) {
			p.added = append(p.added, server)
			p.Note(detect.SourceLine{File: p.Manifest},
				"%s is added, because it serves the program; list it to fix its version", server)
		}
	}

	// Since Python 3.12 nothing brings pkg_resources, and setuptools 82 has dropped it. Old Flask finds its plug-ins
	// with it.
	older := func(name, release string) bool {
		l := p.library(name)
		return l != nil && before(l.pin, release)
	}

	plugins := older("flask", "2.1") && p.uses("flask-migrate")
	needsResources := older("gunicorn", "20.1") || plugins
	if !p.uses("setuptools") && (needsResources || len(p.Search(resourcesImport, ".py")) > 0) {
		p.added = append(p.added, "setuptools<81")
	}

	// These releases of Flask allow newer libraries than they can use (Flask issues 4455, 4494 and 5279).
	l := p.library("flask")
	isOldFlask := l != nil && !l.indirect && before(l.pin, "2.3")
	if isOldFlask && !p.uses("werkzeug") {
		limits := []string{"werkzeug<3"}
		if before(l.pin, "2.0") {
			limits = []string{"werkzeug<2", "jinja2<3", "itsdangerous<2", "markupsafe<2.1"}
		}

		limits = slices.DeleteFunc(limits, func(limit string) bool { return p.uses(limit[:strings.Index(limit, "<")]) })
		p.added = append(p.added, limits...)
		p.Note(l.at, "Flask %s fails with the newest versions of its libraries, so it gets %s",
			l.pin, strings.Join(limits, ", "))
	}
}

var resourcesImport = regexp.MustCompile(`pkg_resources`)

// drivers are the libraries that suggest a service, with the name that SQLAlchemy has for them ("Engine
// Configuration").
var drivers = []struct {
	library string
	service detect.Service
	dialect string
}{
	{"psycopg2", detect.PostgreSQL, "postgresql+psycopg2"},
	{"psycopg2-binary", detect.PostgreSQL, "postgresql+psycopg2"},
	{"psycopg", detect.PostgreSQL, "postgresql+psycopg"},
	{"asyncpg", detect.PostgreSQL, "postgresql+asyncpg"},
	{"pg8000", detect.PostgreSQL, "postgresql+pg8000"},
	{"django-heroku", detect.PostgreSQL, ""},
	{"mysqlclient", detect.MariaDB, ""},
	{"pymysql", detect.MariaDB, "mysql+pymysql"},
	{"aiomysql", detect.MariaDB, "mysql+aiomysql"},
	{"mysql-connector-python", detect.MariaDB, "mysql+mysqlconnector"},
	{"mysql-connector", detect.MariaDB, "mysql+mysqlconnector"},
	{"flask-mysql", detect.MariaDB, "mysql+pymysql"},
	{"flask-mysqldb", detect.MariaDB, ""},
	{"redis", detect.Redis, ""},
	{"django-redis", detect.Redis, ""},
	{"channels-redis", detect.Redis, ""},
	{"rq", detect.Redis, ""},
	{"pymemcache", detect.Memcached, ""},
	{"pylibmc", detect.Memcached, ""},
	{"pika", detect.RabbitMQ, ""},
	{"aio-pika", detect.RabbitMQ, ""},
	{"pymongo", detect.MongoDB, ""},
	{"flask-pymongo", detect.MongoDB, ""},
	{"motor", detect.MongoDB, ""},
	{"mongoengine", detect.MongoDB, ""},
	{"flask-mongoengine", detect.MongoDB, ""},
	{"beanie", detect.MongoDB, ""},
}

func (p *project) proposeServices() {
	p.d.Variables = map[detect.Service]map[string]string{}
	alchemy := p.library("sqlalchemy", "flask-sqlalchemy", "sqlmodel")
	for _, driver := range drivers {
		l := p.direct(driver.library)
		if l == nil || p.d.Variables[driver.service] != nil {
			continue
		}

		p.d.Need(driver.service, l.name, l.at)

		// Before 2.1, SQLAlchemy uses psycopg2 for postgresql://, which other libraries understand too.
		isOldAlchemy := alchemy != nil && alchemy.name == "sqlalchemy" && before(alchemy.pin, "2.1")
		plainURLWorks := isOldAlchemy && strings.HasSuffix(driver.dialect, "psycopg2")
		needsDialect := driver.dialect != "" && alchemy != nil && !plainURLWorks
		if needsDialect && !p.uses("django") {
			url := driver.dialect + "://{user}:{password}@{host}:{port}/{database}"
			p.d.Variables[driver.service] = map[string]string{"DATABASE_URL": url}
		} else if driver.service.IsSQL() && (plainURLWorks || p.uses("dj-database-url", "django-environ")) {
			p.d.Variables[driver.service] = map[string]string{"DATABASE_URL": "{url}"}
		}
	}

	if l := p.library("pymongo"); l != nil {
		p.d.LegacyMongoDB = before(l.pin, "3.7")
	}

	if l := p.direct("celery"); l != nil && (p.uses("redis") || strings.Contains(l.extras, "redis")) {
		p.d.Need(detect.Redis, l.name, l.at)
	} else if l != nil {
		p.d.Need(detect.RabbitMQ, l.name, l.at)
	}

	createsInstanceDir := p.uses("flask-sqlalchemy") && !p.HasDir("instance")
	if createsInstanceDir || len(p.Search(instancePath, ".py")) > 0 {
		p.d.Data = append(p.d.Data, "instance/") // Flask's manual, "Instance Folders"
	} else if p.uses("flask-sqlalchemy") {
		for _, m := range p.Search(relativeDatabase, ".py") {
			p.d.Data = append(p.d.Data, "instance/"+m.Groups[1])
		}
	}
}

var (
	instancePath     = regexp.MustCompile(`\.instance_path\b`)
	relativeDatabase = regexp.MustCompile(`sqlite:///([\w-][\w.-]*)["']`)
)

var (
	settingsClass = regexp.MustCompile(`(?m)^class \w+\([\w.]*BaseSettings\):.*\n((?:[ \t].*\n|\n)*)`)
	settingsField = regexp.MustCompile(`(?m)^[ \t]+(\w+) *: *\w`)
	envPrefix     = regexp.MustCompile(`env_prefix\s*=\s*["'](\w+)`)
)

// readPydanticSettings records the variables that pydantic reads: the fields of a settings class, in any letter case,
// after its env_prefix.
func (p *project) readSettings() {
	for _, class := range p.Search(settingsClass, ".py") {
		prefix := ""
		if m := envPrefix.FindStringSubmatch(class.Groups[1]); m != nil {
			prefix = m[1]
		}
		for _, field := range settingsField.FindAllStringSubmatch(class.Groups[1], -1) {
			p.Reads(strings.ToUpper(prefix + field[1]))
		}
	}
}
