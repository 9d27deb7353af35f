package main

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/roboconf/workbench/internal/secret"
	"github.com/roboconf/workbench/internal/testing/clitest"
	"github.com/roboconf/workbench/internal/testing/seed"
)

// Where the released versions wrote their data: the folder with all folders of the user, and the name of the host.
const (
	releasedHome = "/tmp/released"
	releasedHost = "vm"
)

// releases are the folders of the data of released versions, by commit.
var releases = map[string]string{
	"8edc737":  "../../testdata/released",
	"7c6d33f":  "../../testdata/released/7c6d33f",
	"dc3502be": "../../testdata/released/dc3502be",
	"ae9cfc5c": "../../testdata/released/ae9cfc5c",
}

// upEvents are the numbers of events in up.trace where they are not 8, by folder.
var upEvents = map[string]string{releases["dc3502be"]: "9", releases["ae9cfc5c"]: "9"}

// eachRelease runs a test with the data of each released version; with -short, of every other one.
func eachRelease(t *testing.T, test func(t *testing.T, released string)) {
	for _, commit := range seed.Sample(slices.Sorted(maps.Keys(releases)), 2) {
		t.Run(commit, func(t *testing.T) { test(t, releases[commit]) })
	}
}

// TestReleased runs the scripts that are for all released versions.
func TestReleased(t *testing.T) {
	eachRelease(t, func(t *testing.T, released string) {
		testscript.Run(t, releasedScripts(t, "testdata/released", released, "user"))
	})
}

// TestReleasedEnvironment runs the scripts for what is new in 7c6d33f. They begin with a deployment in an environment.
func TestReleasedEnvironment(t *testing.T) {
	for _, commit := range seed.Sample([]string{"7c6d33f", "dc3502be", "ae9cfc5c"}, 3) {
		t.Run(commit, func(t *testing.T) {
			testscript.Run(t, releasedScripts(t, "testdata/released/7c6d33f", releases[commit], "pushed"))
		})
	}
}

// TestReleasedServices runs the scripts for what is new in dc3502be. They begin with a deployment that has a service,
// a generated password, two releases and a token.
func TestReleasedServices(t *testing.T) {
	for _, commit := range seed.Sample([]string{"dc3502be", "ae9cfc5c"}, 2) {
		t.Run(commit, func(t *testing.T) {
			testscript.Run(t, releasedScripts(t, "testdata/released/dc3502be", releases[commit], "served"))
		})
	}
}

// TestReleasedConfig runs the scripts for what is new in ae9cfc5c. They begin with a deployment that has variables and
// a secret of its own.
func TestReleasedConfig(t *testing.T) {
	testscript.Run(t, releasedScripts(t, "testdata/released/ae9cfc5c", releases["ae9cfc5c"], "configured"))
}

// releasedScripts returns the parameters for scripts that begin with a copy of the folder home of a released version.
// $RELEASED is the folder of that version.
func releasedScripts(t *testing.T, dir, released, home string) testscript.Params {
	// All copies have the same ids of machines, by which processes are found, so one would end the agents of another.
	var alone sync.Mutex
	params := clitest.Scripts(t, dir, func(e *testscript.Env) error {
		alone.Lock()
		e.T().(testing.TB).Cleanup(alone.Unlock) // after the removal of what the script left

		files, err := filepath.Abs(released)
		e.Setenv("RELEASED", files)
		e.Setenv("ROBOCONF_EVENTS", "") // a script of that time gets today's default output
		e.Setenv("UP_EVENTS", cmp.Or(upEvents[released], "8"))
		e.Setenv("DOCKER_HOST", noEngine)
		e.Setenv("XDG_CONFIG_HOME", filepath.Join(e.WorkDir, "config"))
		e.Setenv("XDG_DATA_HOME", filepath.Join(e.WorkDir, "data"))

		return errors.Join(err, moveIn(filepath.Join(released, home), e.WorkDir))
	})

	params.Cmds["hasFields"] = hasFields
	params.Cmds["replay"] = replay
	params.Cmds["deadLetter"] = deadLetter

	return params
}

func TestReleasedSecret(t *testing.T) { eachRelease(t, testReleasedSecret) }

func testReleasedSecret(t *testing.T, released string) {
	home := t.TempDir()
	if err := moveIn(filepath.Join(released, "user"), home); err != nil {
		t.Fatal(err)
	}

	store, err := secret.Own(func(name string) string {
		return map[string]string{
			"XDG_CONFIG_HOME": filepath.Join(home, "config"),
			"XDG_STATE_HOME":  filepath.Join(home, "state"),
		}[name]
	})
	if err != nil {
		t.Fatal(err)
	}

	if got, err := store.Value("shop.password"); err != nil || got != "correct horse" {
		t.Errorf("the secret is %q, %v", got, err)
	}
}

// moveIn copies the folders of the user to another home: files name each other by path there, and some are named after
// the path of the application. Ports are others, too, so that several tests can run on one host.
func moveIn(from, home string) error {
	home, err := filepath.EvalSymlinks(home)
	if err != nil {
		return err
	}

	known := pathHash(releasedHome + "/shop")
	now := pathHash(filepath.Join(home, "shop"))

	staging := func(home string) string { return "sites/shop-staging-" + pathHash(home + "/shop@staging")[:8] }
	secrets := func(home string) string {
		return "application-secrets/" + pathHash(fmt.Sprintf(`"Shop" %q "staging"`, home+"/shop"))[:32]
	}
	names := strings.NewReplacer(known, now, "sites/shop-"+known[:8], "sites/shop-"+now[:8],
		staging(releasedHome), staging(home), secrets(releasedHome), secrets(home))
	ports := map[string]string{}
	return filepath.WalkDir(from, func(path string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}

		rel, err := filepath.Rel(from, path)
		if err != nil {
			return err
		}

		to := filepath.Join(home, names.Replace(filepath.ToSlash(rel)))

		if d.IsDir() {
			return os.MkdirAll(to, 0o700)
		}

		info, err := d.Info()
		if err != nil {
			return err
		}

		data, err := os.ReadFile(path)
		if err == nil {
			data, err = moved(d.Name(), data, home, ports)
		}

		if err != nil {
			return err
		}

		return os.WriteFile(to, data, info.Mode().Perm()&0o700)
	})
}

func pathHash(dir string) string {
	sum := sha256.Sum256([]byte(dir))
	return hex.EncodeToString(sum[:])
}

var address = regexp.MustCompile(`(127\.0\.0\.1\\?:)(\d+)`)

// moved returns the content of a file in the new home. Only files of text that are read again for their paths and
// addresses change.
func moved(name string, data []byte, home string, ports map[string]string) ([]byte, error) {
	if ext := filepath.Ext(name); ext != ".json" && ext != ".unsaved" && name != "user-data" {
		return data, nil
	}

	host, err := os.Hostname()
	text := address.ReplaceAllStringFunc(string(data), func(found string) string {
		part := address.FindStringSubmatch(found)
		if ports[part[2]] == "" {
			port, portErr := clitest.FreePort()
			err = errors.Join(err, portErr)
			ports[part[2]] = port
		}
		return part[1] + ports[part[2]]
	})

	here := strings.NewReplacer(releasedHome, home, `"host": "`+releasedHost+`"`, `"host": "`+host+`"`)
	return []byte(here.Replace(text)), err
}
