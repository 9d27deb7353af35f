package php

import (
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/detect"
)

// extension says how an extension is installed.
type extension struct {
	// headers lists the packages needed to compile the extension in the image. debian is the extension's Debian
	// package, without "php-".
	headers, debian string
	pecl            bool
}

// builtInExtensions lists the extensions of the official image.
var builtInExtensions = strings.Fields(`core ctype curl date dom fileinfo filter hash iconv json libxml mbstring mysqlnd openssl
	pcre pdo pdo_sqlite phar posix random readline reflection session simplexml sodium spl sqlite3 standard tokenizer
	xml xmlreader xmlwriter zend-opcache zlib`)

var extensions = map[string]extension{
	"bcmath": {debian: "bcmath"}, "calendar": {}, "exif": {}, "ftp": {}, "gettext": {}, "pcntl": {}, "sockets": {},
	"mysqli": {debian: "mysql"}, "pdo_mysql": {debian: "mysql"},
	"pgsql": {headers: "libpq-dev", debian: "pgsql"}, "pdo_pgsql": {headers: "libpq-dev", debian: "pgsql"},
	"bz2":       {headers: "libbz2-dev", debian: "bz2"},
	"gd":        {headers: "libfreetype6-dev libjpeg-dev libpng-dev", debian: "gd"},
	"gmp":       {headers: "libgmp-dev", debian: "gmp"},
	"intl":      {headers: "libicu-dev", debian: "intl"},
	"ldap":      {headers: "libldap2-dev", debian: "ldap"},
	"soap":      {headers: "libxml2-dev", debian: "soap"},
	"xsl":       {headers: "libxslt1-dev"},
	"zip":       {headers: "libzip-dev", debian: "zip"},
	"apcu":      {debian: "apcu", pecl: true},
	"redis":     {debian: "redis", pecl: true},
	"amqp":      {headers: "librabbitmq-dev", debian: "amqp", pecl: true},
	"imagick":   {headers: "libmagickwand-dev", debian: "imagick", pecl: true},
	"memcached": {headers: "libmemcached-dev libssl-dev zlib1g-dev", debian: "memcached", pecl: true},
	"mongodb":   {headers: "libssl-dev", debian: "mongodb", pecl: true},
}

// drivers maps extensions and packages to the services that they connect to.
var drivers = map[string]detect.Service{
	"pgsql": detect.PostgreSQL, "pdo_pgsql": detect.PostgreSQL, "mysqli": detect.MariaDB, "pdo_mysql": detect.MariaDB,
	"redis": detect.Redis, "predis/predis": detect.Redis, "memcached": detect.Memcached,
	"amqp": detect.RabbitMQ, "php-amqplib/php-amqplib": detect.RabbitMQ,
	"mongodb": detect.MongoDB, "mongodb/mongodb": detect.MongoDB,
}

// extensionCall matches the use of an extension. Its groups correspond to calledExtensions.
var (
	extensionCall = regexp.MustCompile(`(\bmysqli(?:_connect)?\s*\()|(["']mysql:)|(\bpg_connect\()|` +
		`(["']pgsql:)|(new \\?Redis\b)|(\bimagecreate)`)
	calledExtensions = []string{"mysqli", "pdo_mysql", "pgsql", "pdo_pgsql", "redis", "gd"}
)

// findExtensions returns the extensions that the project declares or calls, and proposes their services unless a
// framework has already chosen them.
func findExtensions(p *detect.Project, c composer, d *detect.Description) map[string]detect.Place {
	wanted := map[string]detect.Place{}
	hasChosen := d.Release != ""
	propose := func(driver string, at detect.Place) {
		service, known := drivers[driver]
		isDecided := hasChosen && service.IsSQL()
		if known && !isDecided {
			d.NeedOneDatabase(detect.Need{Service: service, Driver: driver, At: at}, false)
		}
	}

	for _, name := range slices.Sorted(maps.Keys(c.manifest.Require)) {
		short, isExtension := strings.CutPrefix(strings.ToLower(name), "ext-")
		propose(short, p.Find(manifestFile, `"`+name+`"`))
		if isExtension {
			wanted[short] = p.Find(manifestFile, `"`+name+`"`)
		}
	}

	for _, locked := range c.lock.Packages {
		for name := range locked.Require {
			short, isExtension := strings.CutPrefix(strings.ToLower(name), "ext-")
			if isExtension && wanted[short].File == "" {
				wanted[short] = p.Find(lockFile, `"`+name+`"`)
			}
		}
	}

	for _, m := range p.Search(extensionCall, ".php") {
		name := calledExtensions[slices.IndexFunc(m.Groups[1:], func(group string) bool { return group != "" })]
		wanted[name] = m.At
		propose(name, m.At)
	}

	// A framework does not declare the driver of a service, because its settings choose one.
	services := slices.Clone(p.Needs)
	for _, n := range d.Needs {
		hasNativeDriver := n.Driver == "mysqli" || n.Driver == "pgsql"
		if hasChosen || (p.Needs == nil && !hasNativeDriver) {
			services = append(services, n.Service)
		}
	}

	defaultDrivers := map[detect.Service]string{
		detect.PostgreSQL: "pdo_pgsql",
		detect.MariaDB:    "pdo_mysql",
		detect.Redis:      "redis",
	}

	for service, name := range defaultDrivers {
		usesPredis := service == detect.Redis && c.requires("predis/predis")
		if slices.Contains(services, service) && !usesPredis {
			wanted[name] = detect.Place{}
		}
	}

	return wanted
}

// installExtensions returns the step that adds the extensions and Composer to the official image, and the equivalent
// Debian packages for the fallback.
func installExtensions(p *detect.Project, wanted map[string]detect.Place, version string,
	withComposer bool,
) (detect.Step, []string) {
	var debian, headers, bundled, pecl, lines []string
	for _, name := range slices.Sorted(maps.Keys(wanted)) {
		e, known := extensions[name]
		switch {
		case e.pecl:
			pecl = append(pecl, name)
		case known:
			bundled = append(bundled, name)
		case !slices.Contains(builtInExtensions, name):
			p.Warn(wanted[name], "the extension %s is not known; install it in the Dockerfile", name)
		}

		headers = append(headers, strings.Fields(e.headers)...)

		if e.debian != "" {
			debian = append(debian, "php-"+e.debian)
		}
	}

	if withComposer {
		headers = append(headers, "git", "unzip")
		debian = append(debian, "composer", "git", "unzip")
	}

	if len(headers) > 0 {
		lines = []string{
			"apt-get update", "apt-get install -y --no-install-recommends " + strings.Join(sortedUnique(headers), " "),
		}
	}

	if slices.Contains(bundled, "gd") && version >= "7.4" {
		lines = append(lines, "docker-php-ext-configure gd --with-freetype --with-jpeg")
	}
	if len(bundled) > 0 {
		lines = append(lines, "docker-php-ext-install "+strings.Join(bundled, " "))
	}
	if len(pecl) > 0 {
		lines = append(lines, "pecl install "+strings.Join(pecl, " "), "docker-php-ext-enable "+strings.Join(pecl, " "))
	}

	if withComposer {
		lines = append(lines,
			"curl -fsSL -o /usr/local/bin/composer https://getcomposer.org/download/latest-2.x/composer.phar",
			"chmod +x /usr/local/bin/composer")
	}

	fallback := append(strings.Fields("libapache2-mod-php apache2 php-cli php-curl php-mbstring php-sqlite3 php-xml"),
		sortedUnique(debian)...)

	if len(lines) == 0 {
		return detect.Step{}, fallback
	}

	lines[0] = `[ -z "$PHP_VERSION" ] || { ` + lines[0]
	return detect.Steps(detect.Comment("The fallback skips this step, because its packages have all this."),
		detect.Run(append(lines, "rm -rf /var/lib/apt/lists/*; }")...)), fallback
}

func sortedUnique(names []string) []string {
	return slices.Compact(slices.Sorted(slices.Values(names)))
}
