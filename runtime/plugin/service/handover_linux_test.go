package service

import (
	"bufio"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"os"
	"strconv"
	"syscall"
	"testing"

	"github.com/roboconf/workbench/internal/sys/freeport"
	"github.com/roboconf/workbench/internal/testing/wait"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/agent"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/plugin/process"
	"github.com/roboconf/workbench/runtime/plugin/program"
)

// successor is a machine whose program was started for a temporary replica.
type successor struct {
	*machine
	process process.ID
	// relayed is the port that the agent relays to the program.
	relayed int
}

// newSuccessor starts a web program, with extra variables, on the machine /vm-surge.
func newSuccessor(t *testing.T, env ...string) *successor {
	s := &successor{machine: newMachine(t, model.Policy{Image: true, Run: model.RunImage, Ready: atOnce}, nil)}
	own := s.freePort()
	s.relayed = s.freePort()

	encoded, err := program.Encode(program.Program{
		Args:      []string{os.Args[0], "proxy"},
		Env:       append(env, "port="+strconv.Itoa(own)),
		User:      strconv.Itoa(os.Getuid()),
		Localhost: map[uint16]string{uint16(s.relayed): fmt.Sprint("127.0.0.1:", own)},
	})
	s.must(err)
	s.options.Programs = map[string]string{program.Variable("App"): encoded}

	const temporary = "/vm-surge/app"
	s.call.View.Path = temporary
	s.run(lifecycle.Deploy)
	s.run(lifecycle.Start)
	s.Resume(temporary)
	s.next(agent.ServiceReady)
	wait.True(t, "the program to listen", func() bool {
		return canConnect(netip.MustParseAddrPort(fmt.Sprint("127.0.0.1:", own)))
	})

	r, _ := readRecord(s.serviceFolder(temporary))
	s.process = r.Process

	return s
}

// freePort returns a port on which nothing listens.
func (m *machine) freePort() int {
	// A process that another test starts meanwhile would inherit the socket, and keep the port until it calls exec.
	syscall.ForkLock.RLock()
	defer syscall.ForkLock.RUnlock()

	listener, err := freeport.Listen("127.0.0.1")
	m.must(err)
	m.must(listener.Close())

	return listener.Addr().(*net.TCPAddr).Port
}

// handOver continues with the supervisor of /vm, and starts its instance. detached is nil after a crash of the agent.
func (s *successor) handOver(detached *Detached) {
	s.t.Helper()

	s.must(s.Close(false))
	for range 2 { // a crash makes the next process repeat it
		s.must(MoveRecords(s.options.Dir, "/vm"))
	}

	options := s.options
	options.Detached = detached
	s.Supervisor = New(options)

	s.call.View.Path = instance
	s.run(lifecycle.Deploy)
	s.run(lifecycle.Start)
	if ready := s.next(agent.ServiceReady); ready.Path != instance {
		s.t.Errorf("%s is ready", ready.Path)
	}
}

func TestHandoverKeepsTheProcessAndItsRelayedConnections(t *testing.T) {
	s := newSuccessor(t)

	connection, err := net.Dial("tcp", fmt.Sprint("127.0.0.1:", s.relayed))
	s.must(err)
	defer connection.Close()

	_, err = fmt.Fprint(connection, "GET / HTTP/1.0\r\n")
	s.must(err)

	s.handOver(s.Detach())
	if s.id() != s.process {
		t.Error("the program was started again")
	}

	_, err = fmt.Fprint(connection, "\r\n")
	s.must(err)
	_, err = http.ReadResponse(bufio.NewReader(connection), nil)
	s.must(err)

	s.run(lifecycle.Stop)
	if s.process.Alive() {
		t.Error("the program has outlasted its stop")
	}
}

func TestHandoverSurvivesACrashOfTheAgent(t *testing.T) {
	s := newSuccessor(t)

	s.handOver(nil)
	if s.id() != s.process {
		t.Error("the program was started again")
	}

	s.run(lifecycle.Start)
	if s.id() == s.process || s.process.Alive() {
		t.Error("a later start has kept the process too")
	}
}

func TestHandoverRestartsAProgramWithOtherVariables(t *testing.T) {
	s := newSuccessor(t, "WHO={{ROBOCONF_INSTANCE_PATH}}")

	s.handOver(s.Detach())
	if s.id() == s.process || s.process.Alive() {
		t.Error("the program has kept the variables of the temporary replica")
	}
}
