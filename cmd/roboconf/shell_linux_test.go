package main

import (
	"bufio"
	"context"
	"errors"
	"io"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/platform/process"
)

// startProcesses returns a client for the sample hello, whose machine is a process.
func startProcesses(t *testing.T) *client.Client {
	t.Helper()

	t.Setenv("XDG_STATE_HOME", t.TempDir())

	g, err := newHost(nil).LocalGateway(filepath.Join("..", "..", "samples", "hello"))
	if err != nil {
		t.Fatal(err)
	}

	g.Options.Agent[0], err = exec.LookPath("roboconf")
	if err != nil { // of TestMain, in place of the test binary
		t.Fatal(err)
	}

	c, disconnect := g.Connect()
	t.Cleanup(func() {
		_, err := c.Remove(context.WithoutCancel(t.Context()), api.RemovalRequest{}, func(i18n.Text) {})
		if err := errors.Join(err, disconnect()); err != nil {
			t.Error(err)
		}
	})

	q := api.ManagerRequest{Choices: api.Choices{Machines: process.Kind}, Attached: true}
	if _, err = c.Manage(t.Context(), q, func(i18n.Text) {}); err == nil {
		_, err = c.Apply(t.Context(), api.ApplyRequest{Started: true}, func(i18n.Text) {})
	}

	if err != nil {
		t.Fatal(err)
	}

	return c
}

func TestShellOnAProcess(t *testing.T) {
	c := startProcesses(t)
	script := func(text string) api.ShellRequest {
		return api.ShellRequest{Path: "/vm", Command: []string{"sh", "-c", text}}
	}
	t.Run("streams", func(t *testing.T) {
		var out, problems strings.Builder
		input := strings.Repeat("\xff\x00\n", 1<<20)
		s := client.Streams{In: strings.NewReader(input), Out: &out, Err: &problems}
		exit, err := c.Shell(t.Context(), script("cat; echo bad >&2; exit 3"), s)
		if exit != 3 || err != nil || out.String() != input || problems.String() != "bad\n" {
			t.Errorf("exit code %d, %v, %d bytes, error output %q", exit, err, out.Len(), problems.String())
		}
	})

	t.Run("terminal whose input outlasts the program", func(t *testing.T) {
		in, keys := io.Pipe()
		defer keys.Close()

		screen, out := io.Pipe()
		sizes := make(chan api.TerminalSize, 1)

		q := script(`trap 'stty size; exit' WINCH; stty size; while :; do sleep 0.05; done`)
		q.TerminalSize = api.TerminalSize{Width: 100, Height: 30}
		go func() {
			_, err := c.Shell(t.Context(), q, client.Streams{In: in, Out: out, Err: out, Sizes: sizes})
			out.CloseWithError(err)
		}()

		lines := bufio.NewReader(screen)
		first, _ := lines.ReadString('\n')
		sizes <- api.TerminalSize{Width: 120, Height: 40}
		if rest, err := io.ReadAll(lines); err != nil || first+string(rest) != "30 100\r\n40 120\r\n" {
			t.Errorf("%q, %q, %v", first, rest, err)
		}
	})
}
