package python

import (
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/detect"
)

// wellKnownLibraries are the libraries that a program without a manifest often imports, as LIBRARY or MODULE=LIBRARY.
// Other names are not guessed, because a library of that name may belong to a stranger.
var wellKnownLibraries = strings.Fields(`aiohttp bottle django fastapi flask flask-cors flask-login flask-migrate flask-sqlalchemy
	flask-wtf jinja2 numpy pandas pydantic pymongo pymysql redis requests sqlalchemy starlette streamlit tornado uvicorn
	werkzeug wtforms dotenv=python-dotenv psycopg2=psycopg2-binary yaml=pyyaml bcrypt celery flask-admin flask-bcrypt
	flask-bootstrap flask-jwt-extended flask-mail flask-marshmallow flask-mysqldb flask-pymongo flask-restful flask-session
	flask-socketio httpx itsdangerous markdown marshmallow passlib pydantic-settings pytz sqlmodel jwt=pyjwt pil=pillow
	decouple=python-decouple mysql=mysql-connector-python rest-framework=djangorestframework
	corsheaders=django-cors-headers rest-framework-simplejwt=djangorestframework-simplejwt jose=python-jose motor asyncpg
	aiosqlite psycopg alembic dj-database-url`)

// standardModules are the usual modules of the standard library (sys.stdlib_module_names).
var standardModules = strings.Fields(`__future__ abc argparse array ast asyncio atexit base64 binascii bisect bz2 calendar cmath cmd
	codecs collections concurrent configparser contextlib contextvars copy csv ctypes curses dataclasses datetime dbm decimal
	difflib email enum errno fcntl fnmatch fractions ftplib functools gc getopt getpass gettext glob gzip hashlib heapq hmac html
	http imaplib importlib inspect io ipaddress itertools json locale logging lzma math mimetypes mmap multiprocessing numbers
	operator optparse os pathlib pdb pickle pkgutil platform pprint pwd queue random re resource sched secrets select selectors
	shelve shlex shutil signal smtplib socket socketserver sqlite3 ssl stat statistics string struct subprocess sys sysconfig
	tarfile tempfile textwrap threading time timeit tkinter tomllib traceback types typing unicodedata unittest urllib uuid
	warnings wave weakref webbrowser wsgiref xml xmlrpc zipfile zlib zoneinfo`)

var importLine = regexp.MustCompile(`(?m)^(?:from|import) +(\w+)`)

// onDemandLibraries are the libraries that FastAPI imports when a program uses these features (its manual,
// "Dependencies").
var onDemandLibraries = map[string]*regexp.Regexp{
	"jinja2":           regexp.MustCompile(`Jinja2Templates`),
	"python-multipart": regexp.MustCompile(`\b(Form\(|UploadFile|request\.form\(|OAuth2PasswordRequestForm)`),
	"email-validator":  regexp.MustCompile(`\bEmailStr\b`),
}

// namedLibraries are the libraries that other libraries load by a name in the code: the drivers in the URLs of
// SQLAlchemy, and a hash of Passlib, which fails with bcrypt 5.
var namedLibraries = []struct {
	user, library, limit string
	sign                 *regexp.Regexp
}{
	{"sqlalchemy", "psycopg2-binary", "", regexp.MustCompile(`postgresql\+psycopg2:`)},
	{"sqlalchemy", "asyncpg", "", regexp.MustCompile(`postgresql\+asyncpg:`)},
	{"sqlalchemy", "pymysql", "", regexp.MustCompile(`\+pymysql:`)},
	{"sqlalchemy", "aiosqlite", "", regexp.MustCompile(`sqlite\+aiosqlite:`)},
	{"passlib", "bcrypt", "<5", regexp.MustCompile(`schemes *= *\[["']bcrypt`)},
}

// guessIndirectLibraries adds the libraries that a program without a manifest needs, although it does not import them.
func (p *project) guessIndirectLibraries() {
	add := func(name, limit string, at detect.Place) {
		if !p.usesLibrary(name) {
			p.declareLibrary(name, at)
			p.addedLibraries = append(p.addedLibraries, name+limit)
		}
	}

	for _, named := range namedLibraries {
		if found := p.Search(named.sign, ".py", ".ini"); len(found) > 0 && p.usesLibrary(named.user) {
			add(named.library, named.limit, found[0].At)
		}
	}

	if p.Has("alembic.ini") { // its folder "alembic" looks like a module of the project
		add("alembic", "", detect.Place{File: "alembic.ini"})
	}
}

// guessLibraries adds the well-known libraries that a program without a manifest imports, and warns about the others.
func (p *project) guessLibraries() {
	var unknown []string
	var first detect.Place
	for _, m := range p.Search(importLine, ".py") {
		module := m.Groups[1]
		beside := path.Join(path.Dir(m.At.File), module)
		at := slices.IndexFunc(wellKnownLibraries, func(entry string) bool {
			return strings.HasPrefix(entry+"=", normalizeName(module)+"=")
		})
		isProjectModule := p.Has(module+".py") || p.HasDir(module) || p.Has(beside+".py") || p.HasDir(beside)

		switch {
		case isProjectModule:
		// The project contains the module.
		case slices.Contains(standardModules, module) || slices.Contains(unknown, module):
			// The module needs no installation, or is already reported.
		case at < 0:
			unknown = append(unknown, module)
			if len(unknown) == 1 {
				first = m.At
			}
		default:
			if name := wellKnownLibraries[at][strings.Index(wellKnownLibraries[at], "=")+1:]; !p.usesLibrary(name) {
				p.declareLibrary(name, m.At)
				p.addedLibraries = append(p.addedLibraries, name)
			}
		}
	}

	if !p.EarlierModel {
		p.guessIndirectLibraries()
	}

	for library, sign := range onDemandLibraries {
		if p.usesLibrary("fastapi", "starlette") && !p.usesLibrary(library) && len(p.Search(sign, ".py")) > 0 {
			p.addedLibraries = append(p.addedLibraries, library)
		}
	}

	slices.Sort(p.addedLibraries)
	if len(p.addedLibraries) > 0 {
		p.Note(p.libraries[0].at, "no file lists the libraries, so the newest versions are installed of: %s; "+
			"list them in requirements.txt", strings.Join(p.addedLibraries, ", "))
	}

	if len(unknown) > 0 {
		p.Warn(first, "nothing installs %s; list all libraries in requirements.txt", strings.Join(unknown, ", "))
	}
}
