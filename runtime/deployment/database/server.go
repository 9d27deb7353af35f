// Package database tells which versions of a database image can open which data.
package database

import (
	"cmp"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// Product is a database server, by the name that users know.
type Product string

// The known products.
const (
	PostgreSQL Product = "PostgreSQL"
	MySQL      Product = "MySQL"
	MariaDB    Product = "MariaDB"
	MongoDB    Product = "MongoDB"
)

// Version is a release series. All releases of one series have the same data format.
type Version struct {
	Product      Product
	Major, Minor int
}

// Series returns the number of the series, such as 16 or 8.4.
func (v Version) Series() string {
	if v.Product == PostgreSQL && v.Major >= firstSingleNumber {
		return strconv.Itoa(v.Major)
	}

	return strconv.Itoa(v.Major) + "." + strconv.Itoa(v.Minor)
}

// String returns the product with its series.
func (v Version) String() string { return string(v.Product) + " " + v.Series() }

func (v Version) compare(other Version) int {
	return cmp.Or(cmp.Compare(v.Major, other.Major), cmp.Compare(v.Minor, other.Minor))
}

// firstSingleNumber is the first major version of PostgreSQL that consists of one number. Its predecessor was 9.6.
const firstSingleNumber = 10

// versionPattern matches the start of a version, also with the epoch of a Debian package as in 1:11.4.2+maria.
var versionPattern = regexp.MustCompile(`^(?:\d+:)?(\d{1,4})(?:\.(\d{1,4}))?(?:\D|$)`)

// ParseVersion returns the series of a version string. It returns false if the text names no series.
func ParseVersion(product Product, text string) (Version, bool) {
	match := versionPattern.FindStringSubmatch(strings.TrimSpace(text))
	if match == nil {
		return Version{}, false
	}

	major, _ := strconv.Atoi(match[1]) // The pattern only allows digits.
	if product == PostgreSQL && major >= firstSingleNumber {
		return Version{Product: product, Major: major}, true
	}

	minor, err := strconv.Atoi(match[2])
	if err != nil {
		return Version{}, false
	}

	return Version{Product: product, Major: major, Minor: minor}, true
}

// Server is the database server that a container runs.
type Server struct {
	Version
	DataDir string
	// Upgrades is set for an image that converts the data of older versions when it starts.
	Upgrades bool
}

// officialImage describes the official image of a product. Images that are built on it inherit its variables.
type officialImage struct {
	product          Product
	versionVariables []string // the variables that hold the version, in order of preference
	programs         []string // the names of the server's executable
	dataFlag         string
	dataDir          string
}

// officialImages lists MariaDB before MySQL, because MariaDB also runs as mysqld.
var officialImages = []officialImage{
	{PostgreSQL, []string{"PG_MAJOR", "PG_VERSION"}, []string{"postgres"}, "-D", "/var/lib/postgresql/data"},
	{
		MariaDB,
		[]string{"MARIADB_MAJOR", "MARIADB_VERSION"},
		[]string{"mariadbd", "mysqld"},
		"--datadir",
		"/var/lib/mysql",
	},
	{MySQL, []string{"MYSQL_MAJOR", "MYSQL_VERSION"}, []string{"mysqld"}, "--datadir", "/var/lib/mysql"},
	{MongoDB, []string{"MONGO_MAJOR", "MONGO_VERSION"}, []string{"mongod"}, "--dbpath", "/data/db"},
}

// Detect returns the database server that a container runs, given its command line and its NAME=VALUE variables. It
// returns false for other programs, such as a client that runs in the image of a server.
func Detect(args, env []string) (Server, bool) {
	variables := map[string]string{}
	for _, item := range env {
		name, value, _ := strings.Cut(item, "=")
		variables[name] = value
	}

	words := strings.Fields(strings.Join(args, " ")) // The command may be a shell line.

	for _, image := range officialImages {
		version, known := image.findVersion(variables)
		if !known || !image.startsServer(words) {
			continue
		}

		server := Server{Version: version, DataDir: image.dataDir}
		if image.product == PostgreSQL {
			server.DataDir = cmp.Or(variables["PGDATA"], server.DataDir)
			server.Upgrades = variables["PGTARGET"] != "" // set by the images of pgautoupgrade
		}
		server.DataDir = path.Clean(cmp.Or(flagValue(words, image.dataFlag), server.DataDir))

		return server, true
	}

	return Server{}, false
}

func (i officialImage) findVersion(variables map[string]string) (Version, bool) {
	for _, name := range i.versionVariables {
		if version, known := ParseVersion(i.product, variables[name]); known {
			return version, true
		}
	}

	return Version{}, false
}

// startsServer reports whether a command line names the server, or gives only options to the entry point, which then
// passes them to the server.
func (i officialImage) startsServer(words []string) bool {
	for n, word := range words {
		name := path.Base(word)

		isOptionValue := n > 0 && strings.HasPrefix(words[n-1], "-") && words[n-1] != "--" && words[n-1] != "-c"
		if slices.Contains(i.programs, name) && !isOptionValue {
			return true
		}

		if name == "docker-entrypoint.sh" && n+1 < len(words) && strings.HasPrefix(words[n+1], "-") {
			return true
		}
	}

	return false
}

// flagValue returns the value in "FLAG VALUE" or "FLAG=VALUE" if it is an absolute path, and "" otherwise.
func flagValue(words []string, flag string) string {
	for n, word := range words {
		value, found := strings.CutPrefix(word, flag+"=")
		if word == flag && n+1 < len(words) {
			value = words[n+1]
			found = true
		}

		if found && path.IsAbs(value) {
			return value
		}
	}

	return ""
}

// VersionFile returns the file in which the data directory records its version, or "" if the product has no such file
// that is always up to date.
func (s Server) VersionFile() string {
	if s.Product != PostgreSQL {
		return ""
	}

	return path.Join(s.DataDir, "PG_VERSION")
}

// HasVersionedDataDir reports whether the data directory is the default one of PostgreSQL 18 and later, whose path
// contains the version.
func (s Server) HasVersionedDataDir() bool {
	return s.Product == PostgreSQL && s.DataDir == path.Join("/var/lib/postgresql", s.Series(), "docker")
}
