// Package clitest runs the program roboconf in tests, with scripts or in a pseudo terminal.
//
// The tests of cmd/roboconf and those of e2e/cli share it.
package clitest

import (
	"bytes"
	"context"
	"fmt"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/roboconf/workbench/internal/sys/freeport"
	"github.com/roboconf/workbench/internal/testing/testenv"
	"github.com/roboconf/workbench/internal/testing/wait"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/deployment/brokers/drivers"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/platform/cloud"
	"github.com/roboconf/workbench/runtime/platform/container"
	"github.com/roboconf/workbench/runtime/platform/process"
	"github.com/roboconf/workbench/runtime/platform/ssh"
	"github.com/roboconf/workbench/server"
)

// Events is the variable with which up and deploy print every step and every change of state. Tests that check those
// set it, and the others see what users see by default.
const Events = "ROBOCONF_EVENTS=1"

// Write writes a file, and creates its folder.
func Write(t testing.TB, file, text string) {
	t.Helper()

	if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
		t.Fatal(err)
	}

	if err := os.WriteFile(file, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
}

// Folder returns a new folder with these files. A name that ends with a slash is a folder.
func Folder(t testing.TB, files map[string]string) string {
	t.Helper()

	dir := t.TempDir()
	for name, text := range files {
		path := filepath.Join(dir, filepath.FromSlash(name))
		if strings.HasSuffix(name, "/") {
			text = ""
			path = filepath.Join(path, ".keep")
		}
		Write(t, path, text)
	}

	return dir
}

// FreePort returns a free port that the system never assigns to an outgoing connection. It is for files that must name
// a port in advance.
func FreePort() (string, error) {
	l, err := freeport.Listen("127.0.0.1")
	if err != nil {
		return "", err
	}
	return fmt.Sprint(l.Addr().(*net.TCPAddr).Port), l.Close()
}

// Context returns a context that is canceled when the test ends, or after wait.Limit.
func Context(t testing.TB) context.Context {
	ctx, cancel := context.WithTimeout(t.Context(), wait.Limit)
	t.Cleanup(cancel)
	return ctx
}

// Host returns a deployment.Host for the deployments that a test keeps below root.
func Host(root string) deployment.Host {
	platforms := platform.Registry{
		ssh.Platform(), container.Platform(), process.Platform(), cloud.Platform(nil),
	}
	return deployment.Host{Root: root, Platforms: platforms, Brokers: drivers.All()}
}

// Sweep removes the deployments that a test has left below root. If the test has failed, it first saves the log files
// that are below the folder logs.
func Sweep(t testing.TB, root, logs string) {
	t.Helper()

	testenv.KeepLogs(t, logs)
	// The context of the test is already canceled.
	ctx, cancel := context.WithTimeout(context.Background(), wait.Limit)
	defer cancel()

	// A deployment that cannot be read was not created by the test.
	left, _ := Host(root).List()
	for _, f := range left {
		if _, err := Host(root).Down(ctx, f.Reference(),
			slog.New(slog.DiscardHandler), func(api.Report) {}); err != nil {
			t.Error(err)
		}
	}
}

// Lines is a writer that records each complete line as an event. Only one goroutine may write.
type Lines struct {
	wait.Log[string]
	rest []byte
}

func (l *Lines) Write(p []byte) (int, error) {
	l.rest = append(l.rest, p...)
	for {
		line, rest, complete := bytes.Cut(l.rest, []byte("\n"))
		if !complete {
			return len(p), nil
		}
		l.Add(string(line))
		l.rest = rest
	}
}

// Containing waits for a line after a revision that contains a text, and returns its revision.
func (l *Lines) Containing(t testing.TB, from wait.Revision, text string) wait.Revision {
	t.Helper()
	_, at := l.For(t, from, fmt.Sprintf("a line with %q", text), func(line string) bool {
		return strings.Contains(line, text)
	})
	return at
}

// Client returns a client that reaches a deployment through a gateway, as commands do. It is disconnected when the test
// ends.
func Client(t testing.TB, f deployment.Handle) *client.Client {
	h := f.OnHost()
	p := server.Program{Options: deployment.Options{Root: h.Root, Platforms: h.Platforms, Brokers: h.Brokers}}
	c, disconnect := (&server.Gateway{Program: p, Reference: f.Reference()}).Connect()
	// The error does not matter, because this gateway has no manager of its own.
	t.Cleanup(func() { _ = disconnect() })
	return c
}
