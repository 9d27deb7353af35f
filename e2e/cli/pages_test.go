//go:build e2e

package cli

import (
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/roboconf/workbench/internal/sys/freeport"
	"github.com/roboconf/workbench/internal/testing/clitest"
)

// shell returns the command for a line that a user types in a folder.
func (u *user) shell(t *testing.T, dir, line string) *exec.Cmd {
	shell := *u
	shell.program = "sh"
	shell.env = append([]string{"PATH=" + pathWith(t, "roboconf")}, u.env...)
	cmd := shell.command(t, "-c", line)
	cmd.Dir = dir

	return cmd
}

// removesAtEnd removes a deployment with its volumes at the end of a test, if it is still there.
func (u *user) removesAtEnd(t *testing.T, args ...string) {
	t.Cleanup(func() {
		_ = u.commandIn(context.WithoutCancel(t.Context()), append([]string{"down", "--volumes"}, args...)...).Run()
	})
}

// balancerOnFreePort publishes the balancer of an application on another port than 8080, which may be in use.
func balancerOnFreePort(t *testing.T, dir string) int {
	return onFreePort(t, filepath.Join(dir, "instances", "main.instances"), " 8080-8179:")
}

// onFreePort replaces a published port in a file, given as " PORT:", and returns the new one.
func onFreePort(t *testing.T, file, published string) int {
	free, err := freeport.Listen("127.0.0.1")
	if err != nil {
		t.Fatal(err)
	}
	defer free.Close()

	port := free.Addr().(*net.TCPAddr).Port
	replaceIn(t, file, published, fmt.Sprintf(" %d:", port))
	return port
}

func replaceIn(t *testing.T, file, pattern, with string) {
	t.Helper()

	text, err := os.ReadFile(file)
	re := regexp.MustCompile(pattern)
	if err != nil || !re.Match(text) {
		t.Fatalf("%s has no %s: %v", file, pattern, err)
	}

	clitest.Write(t, file, re.ReplaceAllString(string(text), with))
}
