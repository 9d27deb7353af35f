package python

import (
	"regexp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/detect"
)

// nativeLibraries lists the Debian packages that libraries need to be compiled and to run (their installation guides).
var nativeLibraries = []struct{ library, build, run string }{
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
	for _, n := range nativeLibraries {
		if p.usesLibrary(n.library) {
			build = append(build, strings.Fields(n.build)...)
			run = append(run, strings.Fields(n.run)...)
		}
	}

	l := p.findLibrary("psycopg")
	if l != nil && !strings.Contains(l.extras, "binary") && !p.usesLibrary("psycopg-binary") {
		run = append(run, "libpq5")
		if compiledExtra.MatchString(l.extras) {
			build = append(build, "libpq-dev")
		}
	}

	// Beside one old pin there are usually others, for which this version of Python has no wheels.
	if preferred, oldLibrary := p.newestMinorForPins(); oldLibrary != nil && preferred <= p.version.minor {
		build = append(build, "g++")
		if oldLibrary.name == "psycopg2-binary" && preferred < p.version.minor {
			build = append(build, "libpq-dev")
			run = append(run, "libpq5")
		}
	}

	if len(build) > 0 {
		build = append(build, "gcc", "libc6-dev")
	}
	if p.installer.needsGit {
		build = append(build, "git")
	}

	return build, run
}

var compiledExtra = regexp.MustCompile(`\bc\b`)

// addMissingLibraries adds the libraries that the project needs and does not declare.
func (p *project) addMissingLibraries() {
	words := strings.Fields(p.Start + " " + p.Text("Procfile"))
	if p.Start == "" && p.Processes[detect.WebProcess] == "" {
		words = append(words, strings.Fields(p.desc.Start)...)
	}

	for _, server := range []string{"gunicorn", "uvicorn", "hypercorn", "daphne"} {
		if slices.Contains(words, server) && !p.usesLibrary(server) {
			p.addedLibraries = append(p.addedLibraries, server)
			p.Note(detect.Place{File: p.Manifest},
				"%s is added, because it serves the program; list it to fix its version", server)
		}
	}

	// Since Python 3.12 nothing brings pkg_resources, and setuptools 82 has dropped it. Old Flask finds its plug-ins
	// with it.
	older := func(name, release string) bool {
		l := p.findLibrary(name)
		return l != nil && isOlderThan(l.pin, release)
	}

	plugins := older("flask", "2.1") && p.usesLibrary("flask-migrate")
	needsResources := older("gunicorn", "20.1") || plugins
	if !p.usesLibrary("setuptools") && (needsResources || len(p.Search(resourcesImport, ".py")) > 0) {
		p.addedLibraries = append(p.addedLibraries, "setuptools<81")
	}

	// These releases of Flask allow newer libraries than they can use (Flask issues 4455, 4494 and 5279).
	l := p.findLibrary("flask")
	isOldFlask := l != nil && !l.indirect && isOlderThan(l.pin, "2.3")
	if isOldFlask && !p.usesLibrary("werkzeug") {
		limits := []string{"werkzeug<3"}
		if isOlderThan(l.pin, "2.0") {
			limits = []string{"werkzeug<2", "jinja2<3", "itsdangerous<2", "markupsafe<2.1"}
		}

		limits = slices.DeleteFunc(limits, func(limit string) bool {
			return p.usesLibrary(limit[:strings.Index(limit, "<")])
		})
		p.addedLibraries = append(p.addedLibraries, limits...)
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

// proposeServices adds to the description the services that the project's drivers and Celery suggest, with DATABASE_URL
// in the form that its libraries expect. It also marks Flask's instance folder, or the databases in it, as data.
func (p *project) proposeServices() {
	p.desc.Variables = map[detect.Service]map[string]string{}
	alchemy := p.findLibrary("sqlalchemy", "flask-sqlalchemy", "sqlmodel")
	for _, driver := range drivers {
		l := p.findDirectLibrary(driver.library)
		if l == nil || p.desc.Variables[driver.service] != nil {
			continue
		}

		p.desc.Need(driver.service, l.name, l.at)

		// Before 2.1, SQLAlchemy uses psycopg2 for postgresql://, which other libraries understand too.
		isOldAlchemy := alchemy != nil && alchemy.name == "sqlalchemy" && isOlderThan(alchemy.pin, "2.1")
		plainURLWorks := isOldAlchemy && strings.HasSuffix(driver.dialect, "psycopg2")
		needsDialect := driver.dialect != "" && alchemy != nil && !plainURLWorks
		if needsDialect && !p.usesLibrary("django") {
			url := driver.dialect + "://{user}:{password}@{host}:{port}/{database}"
			p.desc.Variables[driver.service] = map[string]string{"DATABASE_URL": url}
		} else if driver.service.IsSQL() && (plainURLWorks || p.usesLibrary("dj-database-url", "django-environ")) {
			p.desc.Variables[driver.service] = map[string]string{"DATABASE_URL": "{url}"}
		}
	}

	if l := p.findLibrary("pymongo"); l != nil {
		p.desc.LegacyMongoDB = isOlderThan(l.pin, "3.7")
	}

	if l := p.findDirectLibrary("celery"); l != nil && (p.usesLibrary("redis") || strings.Contains(l.extras, "redis")) {
		p.desc.Need(detect.Redis, l.name, l.at)
	} else if l != nil {
		p.desc.Need(detect.RabbitMQ, l.name, l.at)
	}

	createsInstanceDir := p.usesLibrary("flask-sqlalchemy") && !p.HasDir("instance")
	if createsInstanceDir || len(p.Search(instancePath, ".py")) > 0 {
		p.desc.Data = append(p.desc.Data, "instance/") // Flask's manual, "Instance Folders"
	} else if p.usesLibrary("flask-sqlalchemy") {
		for _, m := range p.Search(relativeDatabase, ".py") {
			p.desc.Data = append(p.desc.Data, "instance/"+m.Groups[1])
		}
	}
}

var (
	instancePath     = regexp.MustCompile(`\.instance_path\b`)
	relativeDatabase = regexp.MustCompile(`sqlite:///([\w-][\w.-]*)["']`)
)

var (
	settingsClass = regexp.MustCompile(`(?m)^class \w+\([\w.]*BaseSettings\):.*\n((?:[ \t].*\n|\n)*)`)
	settingsField = regexp.MustCompile(`(?m)^[ \t]+(\w+) *: *(\w.*)`)
	envPrefix     = regexp.MustCompile(`env_prefix\s*=\s*["'](\w+)`)
)

// requiredField matches the rest of the line of a field without a default: only a type, or a type and Field(...). A
// line that ends with a comma is a parameter of a method.
var requiredField = regexp.MustCompile(`^[\w.]+(\[[\w., \[\]]+\])?\s*(=\s*Field\(\s*(\.\.\.|min_length)[^#]*)?(#.*)?$`)

func isRequiredField(declaration string) bool {
	return requiredField.MatchString(declaration) && !strings.Contains(declaration, "Optional") &&
		!strings.Contains(declaration, "alias") && !strings.Contains(declaration, "Settings")
}

// readPydanticSettings records the variables that pydantic reads: the fields of a settings class, in any letter case,
// after its env_prefix.
func (p *project) readPydanticSettings() {
	for _, class := range p.Search(settingsClass, ".py") {
		prefix := ""
		if m := envPrefix.FindStringSubmatch(class.Groups[1]); m != nil {
			prefix = m[1]
		}
		for _, field := range settingsField.FindAllStringSubmatch(class.Groups[1], -1) {
			name := strings.ToUpper(prefix + field[1])
			p.Reads(name)

			if isRequiredField(field[2]) && !strings.HasPrefix(name, "MODEL_") {
				p.Requires(name, p.Find(class.At.File, field[0]))
			}
		}
	}
}
