//go:build e2e && unix

package targets_test

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/roboconf/workbench/e2e"
	"github.com/roboconf/workbench/runtime/environment"
	"github.com/roboconf/workbench/runtime/environment/remote"
)

// hostHere lets ssh run everything on this host, in another home folder. The input passes through a filter.
func hostHere(t *testing.T, filter string) (c *remote.Connection, home string) {
	t.Helper()

	e2e.Keygen.Require(t)

	tools := t.TempDir()
	home = t.TempDir()

	text := "#!/bin/sh\ncase \"$*\" in *'-O exit'*) exit;; esac\nfor last; do :; done\n" +
		filter + "XDG_STATE_HOME= HOME='" + home + "' exec sh -c \"$last\"\n"
	if err := os.WriteFile(filepath.Join(tools, "ssh"), []byte(text), 0o700); err != nil {
		t.Fatal(err)
	}

	write(t, filepath.Join(tools, "sudo"), "#!/bin/sh\nexit 1\n") // or this host would get the unit of a manager
	t.Setenv("PATH", tools+string(os.PathListSeparator)+os.Getenv("PATH"))

	h, err := environment.ParseHost("ssh://me@there")
	if err != nil {
		t.Fatal(err)
	}

	if c, err = remote.Connect(h, true); err != nil {
		t.Fatal(err)
	}

	t.Cleanup(c.Close)

	return c, home
}

func write(t *testing.T, file, text string) {
	t.Helper()
	if err := os.WriteFile(file, []byte(text), 0o700); err != nil {
		t.Fatal(err)
	}
}

// A host gets a program and applications. With the last one, nothing is left.
func TestHost(t *testing.T) {
	c, home := hostHere(t, "printf 'a greeting of .bashrc'; ")
	first, err := c.Inspect(t.Context(), "staging/shop")
	if err != nil || first.Program != "" || first.System == "" {
		t.Fatalf("%+v, %v", first, err)
	}
	wantEmpty(t, home)
	key, err := c.Key(t.Context(), "staging/shop")
	if err != nil || !strings.HasPrefix(key, "ssh-ed25519 ") {
		t.Fatalf("the key is %q, %v", key, err)
	}

	// of the user
	if err := os.Mkdir(filepath.Join(home, ".local", "share", "roboconf", "exercises"), 0o700); err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	program := filepath.Join(dir, "roboconf")
	for _, name := range []string{"program-1", "program-2"} {
		write(t, program, "#!/bin/sh\necho "+name+"; printf '%s|' \"$@\"; head -c 4; echo complaint >&2; exit 3\n")
		if err := c.Install(t.Context(), name, map[string]string{"roboconf": program}); err != nil {
			t.Fatal(err)
		}
	}
	st, err := c.Inspect(t.Context(), "staging/shop")
	if err != nil || st.Program != "program-1" || len(st.Programs) != 2 {
		t.Errorf("before the link: %+v, %v", st, err)
	}
	if err := c.Link(t.Context(), "program-2", nil); err != nil {
		t.Fatal(err)
	}
	st, err = c.Inspect(t.Context(), "staging/shop")
	if err != nil || len(st.Programs) != 1 || st.Program != "program-2" {
		t.Errorf("%+v, %v", st, err)
	}
	if again, err := c.Key(t.Context(), "staging/shop"); again != key {
		t.Errorf("the key is %q now, %v", again, err)
	}
	conn, ended, err := c.Dial("program-2", "status", "it's $HOME", "")
	if err != nil {
		t.Fatal(err)
	}
	go func() { _, _ = io.WriteString(conn, "ping") }()
	said, _ := io.ReadAll(conn)
	if err := ended(); string(said) != "program-2\nstatus|it's $HOME||ping" ||
		err == nil || err.Error() != "complaint" {
		t.Errorf("%v: %s", err, said)
	}

	for _, hosts := range []string{"one ssh-rsa A\n[two]:22 ssh-rsa B\n", "one ssh-rsa C\n"} {
		if err := c.SetKnownHosts(t.Context(), "staging/shop", hosts); err != nil {
			t.Fatal(err)
		}
	}
	known, err := os.ReadFile(filepath.Join(st.Root, "keys", "staging", "shop", "known_hosts"))
	if want := "one ssh-rsa C\n[two]:22 ssh-rsa B\n"; string(known) != want {
		t.Errorf("known are %q, %v", known, err)
	}
	if st, err = c.Inspect(t.Context(), "staging/shop"); err != nil || st.Hosts != "one,two:22" {
		t.Errorf("%+v, %v", st, err)
	}
	addFiles(t, home, "staging/shop", "staging/shop%draft", "live/shop")
	for _, application := range []string{"staging/shop", "live/shop"} {
		if _, err := os.Stat(st.Root); err != nil {
			t.Errorf("before %s is forgotten: %v", application, err)
		}
		if err := c.Uninstall(t.Context(), application, nil); err != nil {
			t.Error(err)
		}
	}
	if left, err := os.ReadDir(filepath.Join(home, ".local", "share", "roboconf")); err != nil ||
		len(left) != 1 || left[0].Name() != "exercises" {
		t.Errorf("left are %v, %v", left, err)
	}
}

// addFiles makes the folders of applications, as a gateway does.
func addFiles(t *testing.T, home string, applications ...string) {
	t.Helper()
	for _, name := range applications {
		if err := os.MkdirAll(filepath.Join(remote.Copies(home), name), 0o700); err != nil {
			t.Fatal(err)
		}
	}
}

func wantEmpty(t *testing.T, home string) {
	t.Helper()
	if left, err := os.ReadDir(home); err != nil || len(left) > 0 {
		t.Errorf("the home folder has %v, %v", left, err)
	}
}

// The folders of the manager's state go with the last application, and a later command makes none.
func TestNothingStaysOnHost(t *testing.T) {
	c, home := hostHere(t, "")
	addFiles(t, home, "staging/shop")
	if err := os.MkdirAll(filepath.Join(home, ".local", "state", "roboconf", "sites"), 0o700); err != nil {
		t.Fatal(err)
	}

	if err := c.Uninstall(t.Context(), "staging/shop", nil); err != nil {
		t.Fatal(err)
	}

	if st, err := c.Inspect(t.Context(), "staging/shop"); err != nil || st.Program != "" {
		t.Errorf("%+v, %v", st, err)
	}

	wantEmpty(t, home)
}

// A client that dies between two files replaces nothing on the host.
func TestArchiveThatIsCutShort(t *testing.T) {
	c, _ := hostHere(t, "head -c 512 | ") // the header of the first file
	dir := t.TempDir()
	write(t, filepath.Join(dir, "roboconf"), "")
	if err := c.Install(t.Context(), "program-1", map[string]string{
		"roboconf": filepath.Join(dir, "roboconf"),
	}); err == nil {
		t.Error("install takes half of an archive")
	}

	st, err := c.Inspect(t.Context(), "staging/shop")
	if left, _ := os.ReadDir(st.Root); err != nil || len(left) > 0 {
		t.Errorf("left are %v, %v", left, err)
	}
}
