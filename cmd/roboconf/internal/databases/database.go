package databases

import (
	"context"
	_ "embed"
	"errors"
	"io"
	"slices"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/cmd/roboconf/internal/names"
	"github.com/roboconf/workbench/cmd/roboconf/internal/reach"
	"github.com/roboconf/workbench/internal/execwire"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/present"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
)

//go:embed scripts/postgres.sh
var postgresScript string

// database is a binding of a database package, or a service that runs the image of a database server.
type database struct {
	client  *client.Client
	path    string
	service string
	word    string // selects it on a command line
}

// findDatabase returns the running database that a word names, or the only one if the word is empty.
func findDatabase(ctx context.Context, d reach.Deployed, word string) (database, error) {
	st, err := d.Status(ctx)
	if err != nil {
		return database{}, err
	}

	if word == "" {
		if word, err = onlyDatabase(ctx, d, st); err != nil {
			return database{}, err
		}
	}

	found, err := names.Instances(st, word)
	if err != nil {
		return database{}, err
	}
	if err := names.CheckReplicas(st, word, found); err != nil {
		return database{}, err
	}

	chosen := found[0]
	if chosen.Machine || !chosen.Started() {
		return database{}, i18n.Errorf("%s is not running. Start it, or finish an interrupted update, with %s",
			word, d.Selector().Apply())
	}

	return database{d.Client, chosen.Path, present.NewOwners(st).Of(chosen.Path).Service, word}, nil
}

// onlyDatabase returns the name of the application's only database server. It asks each running service, because a
// status does not say which image a service has.
func onlyDatabase(ctx context.Context, d reach.Deployed, st api.Status) (string, error) {
	var found []string
	for _, service := range st.Services() {
		instances, _ := names.Instances(st, service.Name) // it has none while it is being removed
		if len(instances) == 0 || !instances[0].Started() || instances[0].Job {
			continue
		}

		kind, err := database{client: d.Client, path: instances[0].Path, word: service.Name}.identify(ctx)
		if err != nil {
			return "", err
		}

		if kind.isPostgres || kind.isMariaDB {
			found = append(found, service.Name)
		}
	}

	switch len(found) {
	case 0:
		return "", i18n.Errorf("%s has no running database that this command knows. To start one, or to finish an "+
			"interrupted update, run %s", d.Name, d.Selector().Apply())
	case 1:
		return found[0], nil
	}

	return "", i18n.Errorf("%s has several databases; name one of %s", d.Name, strings.Join(found, ", "))
}

// stepError is the failure of a script on the machine of a database.
type stepError struct {
	code   int
	output string // what it has written to its standard error
}

func (e *stepError) Error() string { return e.Words().String() }

// Words returns the reason for users.
func (e *stepError) Words() i18n.Text {
	if e.output == "" {
		return i18n.Textf("exit code %d", e.code)
	}

	return i18n.Raw(e.output)
}

// run runs a shell script with the variables of the database. in may be nil. If reading it fails, the script is killed.
func (db database) run(ctx context.Context, in io.Reader, out io.Writer, script string, args ...string) error {
	transport := func(ctx context.Context, command []string, in io.Reader, out, errOut io.Writer) error {
		streams := client.Streams{In: in, Out: out, Err: errOut}
		_, err := db.client.Shell(ctx, api.ShellRequest{Path: db.path, Command: command}, streams)
		return err
	}

	command := append([]string{"sh", "-c", script, "roboconf-db"}, args...)
	process, err := execwire.Open(ctx, transport, execwire.Request{Mode: execwire.Pipes, Path: db.path, Args: command})
	if err != nil {
		return i18n.Errorf("%s: %w", db.word, err)
	}
	defer process.Close()

	if in == nil {
		in = strings.NewReader("")
	}

	var complaints strings.Builder
	code, err := process.Run(in, out, &complaints)
	if err == nil && code != 0 {
		return &stepError{code, strings.TrimSpace(complaints.String())}
	}

	return err
}

// results are the lines NAME=VALUE that a step has printed.
type results map[string]string

func (r results) number(name string) int64 {
	n, _ := strconv.ParseInt(r[name], 10, 64) // a missing line counts as 0
	return n
}

func (r results) has(name string) bool { return r[name] != "" }

// step runs a script, and returns its results even if it has failed.
func (db database) step(ctx context.Context, in io.Reader, script string, args ...string) (results, error) {
	var out strings.Builder
	err := db.run(ctx, in, &out, script, args...)

	all := results{}
	for line := range strings.Lines(out.String()) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), "=")
		all[name] = value
	}

	return all, err
}

// postgres runs a step of scripts/postgres.sh that has no input and no results.
func (db database) postgres(ctx context.Context, args ...string) error {
	return db.run(ctx, nil, io.Discard, postgresScript, args...)
}

// identifyScript prints which server the variables belong to. A binding has the variable driver.
const identifyScript = `
if [ -n "$ROBOCONF_FILES_DIR" ] && [ -n "$folder" ] && [ -n "$driver" ]; then
	echo "package=$driver"
	if [ -f "${ROBOCONF_FILES_DIR%/*}/scripts/password.sh" ]; then echo current=true; fi
	if [ -n "$primary_check" ]; then echo cluster=true; fi
elif [ -n "$PG_MAJOR" ]; then
	echo image=postgresql
fi`

// server is what runs a database.
type server struct {
	isPostgres, isMariaDB bool
	isPackage, isCluster  bool
	// isOutdated is set for a version of the package from before roboconf db.
	isOutdated bool
}

func (db database) identify(ctx context.Context) (server, error) {
	r, err := db.step(ctx, nil, identifyScript)
	if _, isFailure := errors.AsType[*execwire.Failure](err); isFailure {
		return server{}, nil // it has no shell, or its recipes are simulated
	}

	return server{
		isPostgres: slices.Contains([]string{r["package"], r["image"]}, "postgresql"),
		isMariaDB:  r["package"] == "mysql",
		isPackage:  r.has("package"),
		isCluster:  r.has("cluster"),
		isOutdated: r.has("package") && !r.has("current"),
	}, err
}

// outdatedPackageError tells the user how to get the version of the package that a subcommand needs.
func (s *session) outdatedPackageError() error {
	return i18n.Errorf("%s runs an earlier version of its package, which cannot do that. "+
		"Run roboconf packages upgrade, then %s, and try again", s.database.service, s.deployment.Selector().Apply())
}

// clusterError refuses a subcommand that only works on a single server.
func (s *session) clusterError() error {
	return i18n.Errorf("%s is a cluster, and this command needs a single server. Nothing was changed; "+
		"roboconf packages show postgresql-ha says what to do", s.database.service)
}

// megabytes returns a size for users, rounded up.
func megabytes(bytes int64) i18n.Text { return i18n.Textf("%d MB", (bytes+1e6-1)/1e6) }
