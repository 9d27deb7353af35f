//go:build e2e

// Package join_test runs the boot script of new machines on this host.
package join_test

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/roboconf/workbench/e2e"
	"github.com/roboconf/workbench/internal/freeport"
	"github.com/roboconf/workbench/internal/testenv"
	"github.com/roboconf/workbench/internal/wait"
	"github.com/roboconf/workbench/runtime/platform/join"
	"github.com/roboconf/workbench/runtime/target"
)

// What cloud-init would do with the user data starts the agent.
func TestBoot(t *testing.T) {
	e2e.Curl.Require(t)
	boots(t, join.Boot{}, "started", os.Getenv("PATH"))
}

// The agent of an image is not downloaded.
func TestBootWithAgentOfImage(t *testing.T) {
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "roboconf-agent"), []byte("#!/bin/sh\necho own \"$@\"\n"), 0o700); err != nil {
		t.Fatal(err)
	}
	boots(t, join.Boot{InImage: true}, "own", dir+string(os.PathListSeparator)+os.Getenv("PATH"))
}

// boots runs the commands of user data. The agent begins its output with a word.
func boots(t *testing.T, b join.Boot, word, path string) {
	t.Helper()
	s := start(t)
	text, err := s.CloudConfig(s.Invite(target.Key{Domain: "d", App: "shop", Scope: "/web", Gen: 1}), b)
	if err != nil {
		t.Fatal(err)
	}
	if len(text) > 16384 {
		t.Errorf("%d bytes are too many for EC2", len(text))
	}
	var c struct {
		Files []struct{ Path, Content string } `json:"write_files"`
		Run   [][]string                       `json:"runcmd"`
	}
	if err := json.Unmarshal([]byte(strings.TrimPrefix(text, "#cloud-config\n")), &c); err != nil {
		t.Fatal(err)
	}
	root := t.TempDir()
	defer testenv.KeepLogs(t, root)
	for _, f := range c.Files {
		// The script must not install a service on a host that runs systemd.
		content := strings.ReplaceAll(f.Content, "/run/systemd/system", filepath.Join(root, "no-systemd"))
		if err := os.WriteFile(filepath.Join(root, filepath.Base(f.Path)), []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	ctx, cancel := context.WithTimeout(t.Context(), wait.Limit) // the script repeats a download for ever
	defer cancel()
	for _, run := range c.Run {
		run[1] = strings.Replace(run[1], filepath.Dir(c.Files[0].Path), root, 1)
		cmd := exec.CommandContext(ctx, run[0], run[1:]...)
		cmd.Env = []string{"PATH=" + path}
		if said, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("%v\n%s", err, said)
		}
	}
	want := fmt.Sprintf("%s --parameters=%s/user-data --data=%s/data\n", word, root, root)
	wait.Until(t, "the start of the agent", func() error {
		log, err := os.ReadFile(filepath.Join(root, "agent.log"))
		if err == nil && string(log) != want {
			return fmt.Errorf("the agent says %q", log)
		}
		return err
	})
}

// start starts a server whose agent prints its arguments.
func start(t *testing.T) *join.Server {
	t.Helper()
	free, err := freeport.Listen("127.0.0.1")
	if err != nil {
		t.Fatal(err)
	}
	at := free.Addr().String()
	_ = free.Close()
	agents := map[string][]byte{runtime.GOARCH: []byte("#!/bin/sh\necho \"started $*\"\n")}
	s, err := join.Start(join.Config{
		Dir: t.TempDir(), Listen: at, Address: at, Log: slog.New(slog.DiscardHandler),
		Agents: func() map[string][]byte { return agents },
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.Close)
	return s
}
