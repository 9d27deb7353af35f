package session

import (
	"bytes"
	"context"
	"io"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/roboconf/workbench/internal/execwire"
	"github.com/roboconf/workbench/runtime/plugin/program"
	"github.com/roboconf/workbench/runtime/plugin/service"
)

// openOneOff exports the context of an instance, and starts a one-off command with it. The first argument of the
// instance is its entry point.
func openOneOff(
	t *testing.T, instance service.ExecContext, o execwire.OneOffOptions, command ...string,
) *execwire.Session {
	t.Helper()

	var exported bytes.Buffer
	if _, err := must(open(t, instance, execwire.Export)).Run(strings.NewReader(""), &exported, io.Discard); err != nil {
		t.Fatal(err)
	}

	setup := execwire.OneOffSetup{Context: exported.Bytes(), EntrypointLength: 1, ReadOnly: []string{"/data"}}
	ended := make(chan struct{})
	t.Cleanup(func() { <-ended })

	transport := func(_ context.Context, command []string, in io.Reader, out, _ io.Writer) error {
		defer close(ended)

		q, _ := execwire.ParseRequest(command[1:])
		in = must(execwire.WithHeader(setup, must(execwire.WithHeader(o, in))))
		Serve(context.Background(), "/no/agent", q, in, out)

		return nil
	}

	return must(execwire.Open(t.Context(), transport, execwire.Request{Mode: execwire.OneOff, Path: "/", Args: command}))
}

func TestOneOffFollowsTheRulesOfDockerRun(t *testing.T) {
	instance := service.ExecContext{Args: []string{"echo", "default"}}
	entrypoint := func(program string) execwire.OneOffOptions { return execwire.OneOffOptions{Entrypoint: &program} }

	expect(t, openOneOff(t, instance, execwire.OneOffOptions{}), "", "default\n", 0)
	expect(t, openOneOff(t, instance, execwire.OneOffOptions{}, "a", "-b"), "", "a -b\n", 0)
	expect(t, openOneOff(t, instance, entrypoint("cat")), large, large, 0)
	expect(t, openOneOff(t, instance, entrypoint(""), "sh", "-c", "exit 3"), "", "", 3)
}

func TestOneOffGetsTheContextOfItsService(t *testing.T) {
	file := program.File{
		Path:    filepath.Join(t.TempDir(), "secrets", "key"),
		Content: []byte("content"),
		Owner:   strconv.Itoa(os.Getuid()) + ":" + strconv.Itoa(os.Getgid()),
		Mode:    0o400,
	}
	instance := service.ExecContext{Args: []string{"sh"}, Files: []program.File{file}}
	o := execwire.OneOffOptions{Options: execwire.Options{Variables: []string{"NEW=value"}}}

	s := openOneOff(t, instance, o, "-c", `echo $PWD $KEY $NEW $(cat "$0")`, file.Path)
	if len(s.Info.ReadOnly) != 1 {
		t.Errorf("the client is told that %v are read-only", s.Info.ReadOnly)
	}

	expect(t, s, "", "/usr \xff value content\n", 0)
}

func TestOneOffGetsTheSignalToTerminate(t *testing.T) {
	s := openOneOff(t, service.ExecContext{Args: []string{"sleep", "1000"}}, execwire.OneOffOptions{})
	if err := s.Send(execwire.Terminate, nil); err != nil {
		t.Fatal(err)
	}

	expect(t, s, "", "", exitSignalBase+int(syscall.SIGTERM))
}
