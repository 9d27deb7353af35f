package main

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/roboconf/workbench/internal/clitest"
	"github.com/roboconf/workbench/internal/secret"
)

// testdata/released has what commit 8edc737 wrote for a user, whose folders were below releasedHome.
const (
	released     = "../../testdata/released"
	releasedHome = "/tmp/released"
)

// TestReleased runs the program on data of commit 8edc737. $RELEASED is the folder of the files that have no place of their own.
func TestReleased(t *testing.T) {
	testscript.Run(t, clitest.Scripts(t, "testdata/released", func(e *testscript.Env) error {
		files, err := filepath.Abs(released)
		e.Setenv("RELEASED", files)
		e.Setenv("DOCKER_HOST", noEngine)
		e.Setenv("XDG_CONFIG_HOME", filepath.Join(e.WorkDir, "config"))
		e.Setenv("XDG_DATA_HOME", filepath.Join(e.WorkDir, "data"))
		return errors.Join(err, moveIn(e.WorkDir))
	}))
}

func TestReleasedSecret(t *testing.T) {
	home := t.TempDir()
	if err := moveIn(home); err != nil {
		t.Fatal(err)
	}
	store, err := secret.Own(func(name string) string {
		return map[string]string{"XDG_CONFIG_HOME": filepath.Join(home, "config"), "XDG_STATE_HOME": filepath.Join(home, "state")}[name]
	})
	if err != nil {
		t.Fatal(err)
	}
	if got, err := store.Value("shop.password"); err != nil || got != "correct horse" {
		t.Errorf("the secret is %q, %v", got, err)
	}
}

// moveIn copies the folders of the user to another home: files name each other by path there, and some are named after the path of the
// application. Ports are others, too, so that several tests can run on one host.
func moveIn(home string) error {
	home, err := filepath.EvalSymlinks(home)
	if err != nil {
		return err
	}
	from := filepath.Join(released, "user")
	known, now := pathHash(releasedHome+"/shop"), pathHash(filepath.Join(home, "shop"))
	names := strings.NewReplacer(known, now, "sites/shop-"+known[:8], "sites/shop-"+now[:8])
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

// moved returns the content of a file in the new home. Only files of text that are read again for their paths and addresses change.
func moved(name string, data []byte, home string, ports map[string]string) ([]byte, error) {
	if ext := filepath.Ext(name); ext != ".json" && ext != ".unsaved" && name != "user-data" {
		return data, nil
	}
	var wrong error
	text := address.ReplaceAllStringFunc(string(data), func(found string) string {
		part := address.FindStringSubmatch(found)
		if ports[part[2]] == "" {
			port, err := clitest.FreePort()
			wrong = errors.Join(wrong, err)
			ports[part[2]] = port
		}
		return part[1] + ports[part[2]]
	})
	return []byte(strings.ReplaceAll(text, releasedHome, home)), wrong
}
