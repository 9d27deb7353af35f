package session

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/roboconf/workbench/internal/execwire"
	"github.com/roboconf/workbench/runtime/plugin/service"
)

// open begins a session with an instance whose agent has a deep folder. The test waits for the end of its helper.
func open(t *testing.T, instance service.ExecContext, mode execwire.Mode, args ...string) (*execwire.Session, error) {
	t.Helper()
	return openRequest(t, instance, execwire.Request{Mode: mode, Path: "/vm/web", Args: args})
}

func openRequest(t *testing.T, instance service.ExecContext, request execwire.Request) (*execwire.Session, error) {
	t.Helper()

	dir := filepath.Join(t.TempDir(), strings.Repeat("deep", 30))
	if err := os.Mkdir(dir, 0o700); err != nil {
		t.Fatal(err)
	}

	instance.Dir = "/usr"
	instance.Env = []string{"PATH=/usr/bin:/bin", "KEY=\xff"}

	stop, err := Listen(dir, func(context.Context, string) (service.ExecContext, error) { return instance, nil })
	if err != nil {
		t.Fatal(err)
	}

	ended := make(chan struct{})
	t.Cleanup(func() {
		<-ended
		stop()
	})

	return execwire.Open(t.Context(), func(_ context.Context, command []string, in io.Reader, out, _ io.Writer) error {
		defer close(ended)
		q, _ := execwire.ParseRequest(command[1:])
		Serve(context.Background(), filepath.Dir(filepath.Join(dir, execwire.Link)), q, in, out)
		return nil
	}, request)
}

func expect(t *testing.T, s *execwire.Session, input, output string, code int) {
	t.Helper()
	var out strings.Builder
	got, err := s.Run(strings.NewReader(input), &out, io.Discard)
	if got != code || err != nil || out.String() != output {
		t.Errorf("exit code %d, %v, output %.80q; want %d, %.80q", got, err, out.String(), code, output)
	}
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

var (
	plain service.ExecContext
	large = strings.Repeat("\xff\x00\n", 1<<20) // more than the window
)

func TestCommands(t *testing.T) {
	expect(t, must(open(t, plain, execwire.Pipes, "cat")), large, large, 0)
	expect(t, must(open(t, plain, execwire.Pipes)), "echo $PWD $KEY; echo no >&2; exit 3", "/usr \xff\n", 3)
	expect(t, must(open(t, plain, execwire.Terminal, execwire.Size(90, 30), "stty", "size")), "", "30 90\r\n", 0)

	t.Setenv("KEY", "of the helper")
	expect(t, must(open(t, plain, execwire.Plain, "sh", "-c", "echo $KEY; exit 4")), "", "of the helper\n", 4)

	database := service.ExecContext{Setup: "export A=b", Client: "echo client $A"}
	expect(t, must(open(t, database, execwire.Pipes)), "", "client b\n", 0)
	expect(t, must(open(t, database, execwire.Pipes, "printenv", "A")), "", "b\n", 0)
	expect(t, must(open(t, service.ExecContext{Setup: "false"}, execwire.Pipes, "pwd")), "", "", 1)

	_, err := open(t, plain, execwire.Pipes, "ls -l")
	if failure, ok := errors.AsType[*execwire.Failure](err); !ok || failure.Code != 127 {
		t.Errorf("a missing program: %v", err)
	}
}

func TestOptions(t *testing.T) {
	openWith := func(o execwire.Options) (*execwire.Session, error) {
		args := []string{"sh", "-c", "echo $PWD $KEY $NEW $(id -u)", "user=argument"}
		return openRequest(t, plain, execwire.Request{Mode: execwire.Pipes, Path: "/vm/web", Args: args, Options: o})
	}

	o := execwire.Options{Dir: "bin", Variables: []string{"KEY=other", "NEW=a=b"}}
	expect(t, must(openWith(o)), "", fmt.Sprintf("/usr/bin other a=b %d\n", os.Getuid()), 0)

	refused := []execwire.Options{{Dir: "/missing"}, {User: "missing"}}
	if o := (execwire.Options{User: "4242"}); os.Getuid() == 0 {
		expect(t, must(openWith(o)), "", "/usr \xff 4242\n", 0)
	} else {
		refused = append(refused, o)
	}

	for _, o := range refused {
		_, err := openWith(o)
		if failure, ok := errors.AsType[*execwire.Failure](err); !ok || failure.Code != exitCannotRun {
			t.Errorf("%+v: %v", o, err)
		}
	}
}

func TestInterruptPassesUnreadInput(t *testing.T) {
	s := must(open(t, plain, execwire.Pipes, "sleep", "1000"))
	for range execwire.Window {
		_ = s.Send(execwire.Input, []byte(large[:32<<10]))
	}

	_ = s.Send(execwire.Interrupt, nil)
	expect(t, s, "", "", 130)
}

func TestDisconnectionIsNotTheEndOfTheInput(t *testing.T) {
	file := filepath.Join(t.TempDir(), "committed")
	t.Run("session", func(t *testing.T) {
		must(open(t, plain, execwire.Pipes, "sh", "-c", `cat; : >"$0"`, file)).Close()
	})
	if _, err := os.Stat(file); err == nil {
		t.Error("the program went on")
	}
}

func TestConnectionIsClosedByHalves(t *testing.T) {
	l := must(net.Listen("tcp", "127.0.0.1:0"))
	defer l.Close()

	go func() {
		conn := must(l.Accept())
		defer conn.Close()
		must(conn.Write(must(io.ReadAll(conn))))
	}()

	instance := service.ExecContext{Port: uint16(l.Addr().(*net.TCPAddr).Port)}
	expect(t, must(open(t, instance, execwire.Connect, "0")), large, large, 0)
}

func TestAStalledSessionDoesNotStopOthers(t *testing.T) {
	mux := execwire.NewMux(must(open(t, plain, execwire.Multiplex)))
	start := func(program string) *execwire.Session {
		return must(execwire.Open(t.Context(), mux.Run, execwire.Request{
			Mode: execwire.Pipes,
			Args: []string{program},
		}))
	}

	defer start("yes").Close()

	for range 3 {
		expect(t, start("cat"), large, large, 0)
	}
}
