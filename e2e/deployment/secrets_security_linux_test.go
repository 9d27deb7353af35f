//go:build e2e

package deployment_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/roboconf/workbench/internal/testing/clitest"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/deployment/brokers"
	"github.com/roboconf/workbench/runtime/deployment/deploymenttest/fixture"
	"github.com/roboconf/workbench/runtime/target/userdata"
)

// MS-43, PL-35, PL-72: with real agents, real recipes: no password of the broker is in what people read, in a log, in
// what recipes inherit or print, in the list of processes; files that hold one are their owner's alone.
func TestSecretsStaySecret(t *testing.T) {
	t.Parallel()
	eachBroker(t, secretsOn)
}

func secretsOn(t *testing.T, broker brokers.Choice) {
	s := newStory(t, fixture.App(t, "hello", nil))
	o := &s.options
	var log bytes.Buffer
	o.Broker = broker
	o.Recipes = deployment.Run
	o.Log = slog.New(slog.NewTextHandler(&log, &slog.HandlerOptions{Level: slog.LevelDebug}))

	told := filepath.Join(t.TempDir(), "told")
	for name, text := range map[string]string{
		"deploy.sh": "", "stop.sh": "", "undeploy.sh": "",
		// What a curious recipe finds: its environment, that of its parent, the words that both were started with, and
		// the user data.
		"start.sh": "env >" + told + "\ncat /proc/$$/cmdline /proc/$PPID/cmdline /proc/$PPID/environ >>" + told +
			"\ncat \"${PWD%/instances/*}\"/user-data \"${PWD%/instances/*}\"/../user-data || true\n",
	} {
		fixture.Write(t, o.Source, fixture.Files{"graph/Server/scripts/" + name: "#!/bin/bash\n" + text})
	}

	s.up(t)
	passwords := passwordsOf(t, s)

	status, err := json.Marshal(s.Status())
	if err != nil {
		t.Fatal(err)
	}

	recipe, err := os.ReadFile(told)
	if err != nil {
		t.Fatal(err)
	}

	read, err := clitest.Client(t, s.Current()).Status(testCtx(t))
	if err != nil {
		t.Fatal(err)
	}

	asked, err := json.Marshal(read)
	if err != nil {
		t.Fatal(err)
	}

	silent(t, "the status", passwords, status)
	silent(t, "the status for another terminal", passwords, asked)
	silent(t, "what a recipe is told", passwords, recipe)
	silent(t, "the list of processes", passwords, processes(s.dir))
	if masked := private(t, o.Root, passwords); masked == 0 {
		t.Error("no log shows what the recipe printed of the user data: nothing was looked at")
	}

	s.down(t)
	silent(t, "the log", passwords, log.Bytes())
}

// passwordsOf are all passwords of the broker: the manager's, each agent's.
func passwordsOf(t *testing.T, s *story) (list []string) {
	t.Helper()

	list = append(list, managerPassword(t, s))
	err := filepath.WalkDir(s.MachinesDir(), func(path string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() || e.Name() != "user-data" {
			return err
		}

		text, err := os.ReadFile(path)
		if err != nil {
			return err
		}

		d, err := userdata.Parse(string(text), nil)
		list = append(list, d.Broker.Password)
		return err
	})
	if err != nil || len(list) < 2 || slices.ContainsFunc(list, func(s string) bool { return len(s) < 16 }) {
		t.Fatalf("%d passwords, %v", len(list), err)
	}

	return slices.Compact(list)
}

// managerPassword returns the password of the manager's user, from the file that stores it.
func managerPassword(t *testing.T, s *story) string {
	t.Helper()

	file := filepath.Join(s.Dir, "secrets.json")
	if s.Broker == brokers.RabbitMQ {
		file = filepath.Join(s.Dir, "rabbitmq", "server.json")
	}

	var stored struct{ Manager, Password string } // each file has one of them
	text, err := os.ReadFile(file)
	if err == nil {
		err = json.Unmarshal(text, &stored)
	}

	if err != nil {
		t.Fatal(err)
	}

	return stored.Manager + stored.Password
}

func silent(t *testing.T, what string, passwords []string, text []byte) {
	t.Helper()

	if len(text) == 0 {
		t.Errorf("%s is empty: nothing was looked at", what)
	}

	for _, p := range passwords {
		if at := bytes.Index(text, []byte(p)); at >= 0 {
			t.Errorf("%s tells a password: ...%q", what, text[max(0, at-80):at])
		}
	}
}

// processes returns the arguments and the environments of the processes of a deployment: the descendants of this test,
// and those that have left it but work in a folder or name it.
func processes(dir string) (all []byte) {
	entries, _ := os.ReadDir("/proc")
	for _, e := range entries {
		pid, err := strconv.Atoi(e.Name())
		if err != nil || pid == os.Getpid() {
			continue
		}

		// Of a process that is gone, all these are empty.
		arguments, _ := os.ReadFile(filepath.Join("/proc", e.Name(), "cmdline"))
		folder, _ := os.Readlink(filepath.Join("/proc", e.Name(), "cwd"))
		if isDescendant(pid) || strings.HasPrefix(folder, dir) || bytes.Contains(arguments, []byte(dir)) {
			environment, _ := os.ReadFile(filepath.Join("/proc", e.Name(), "environ"))
			all = fmt.Appendf(all, "%s\n%s\n", arguments, environment)
		}
	}

	return all
}

var parentLine = regexp.MustCompile(`(?m)^PPid:\s*(\d+)`)

func isDescendant(pid int) bool {
	status, _ := os.ReadFile(filepath.Join("/proc", strconv.Itoa(pid), "status"))
	found := parentLine.FindSubmatch(status)
	if found == nil {
		return false
	}

	parent, _ := strconv.Atoi(string(found[1])) // it has digits only
	return parent == os.Getpid() || isDescendant(parent)
}

// keepers are the files that hold passwords because somebody needs them there.
var keepers = []string{"user-data", "secrets.json"}

// private holds that files with a password are known to have one, and belong to their owner alone. It counts the others
// that speak of it.
func private(t *testing.T, root string, passwords []string) (masked int) {
	t.Helper()

	err := filepath.WalkDir(root, func(path string, e fs.DirEntry, err error) error {
		if err != nil || !e.Type().IsRegular() {
			return err
		}

		text, err := os.ReadFile(path)
		if err != nil {
			return err
		}

		if bytes.Contains(text, []byte("server.password")) && !slices.Contains(keepers, e.Name()) {
			t.Logf("%s: ...%q", filepath.Base(path), line(text, "server.password"))
			masked++
		}

		for _, p := range passwords {
			if !bytes.Contains(text, []byte(p)) {
				continue
			}

			info, err := e.Info()
			if err != nil {
				return err
			}

			name, _ := filepath.Rel(root, path)
			if info.Mode().Perm() != 0o600 {
				t.Errorf("%s holds a password and has the mode %v", name, info.Mode())
			}
			if !slices.Contains(keepers, e.Name()) && !strings.Contains(name, "rabbitmq/") {
				t.Errorf("%s holds a password", name)
			}
		}

		return nil
	})
	if err != nil {
		t.Fatal(err)
	}

	return masked
}

// line is the first line of a text that speaks of something.
func line(text []byte, what string) []byte {
	for l := range bytes.Lines(text) {
		if bytes.Contains(l, []byte(what)) {
			return l[:min(len(l), 200)]
		}
	}
	return nil
}
