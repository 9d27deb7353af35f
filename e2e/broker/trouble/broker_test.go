//go:build e2e && unix

package trouble_test

import (
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"testing"

	"github.com/roboconf/workbench/e2e/rabbittest"
	"github.com/roboconf/workbench/internal/sys/freeport"
	"github.com/roboconf/workbench/runtime/broker"
	"github.com/roboconf/workbench/runtime/bus"
)

// server is a running broker that can be killed and started again with its data on disk.
type server struct {
	settings    bus.Settings
	start, kill func()
}

// onBoth runs a test with the embedded broker, then with RabbitMQ, the reference.
func onBoth(t *testing.T, story func(t *testing.T, s *server)) {
	t.Run("embedded", func(t *testing.T) { story(t, embedded(t)) })
	t.Run("rabbitmq", func(t *testing.T) { story(t, rabbitmq(t)) })
}

// brokerEnv makes this test program run a broker in the folder that the variable names. The broker listens at the
// address in addressEnv.
const (
	brokerEnv  = "TROUBLE_BROKER"
	addressEnv = "TROUBLE_ADDRESS"
)

func TestMain(m *testing.M) {
	if dir := os.Getenv(brokerEnv); dir != "" {
		fmt.Fprintln(os.Stderr, "the broker ends:", serve(dir, os.Getenv(addressEnv)))
		os.Exit(1)
	}
	os.Exit(rabbittest.Main(m))
}

// serve runs the embedded broker in its process, until it is killed or the process that started it has ended.
func serve(dir, address string) error {
	b, err := broker.Open(broker.Config{
		Dir:   dir,
		Users: []broker.User{{Name: "u", Password: "p", Configure: ".*", Write: ".*", Read: ".*"}},
	})
	if err != nil {
		return err
	}

	l, err := net.Listen("tcp", address)
	if err != nil {
		return err
	}

	go func() {
		_, _ = io.Copy(io.Discard, os.Stdin)
		os.Exit(0)
	}()

	fmt.Println("serves")
	return b.Serve(l)
}

func embedded(t *testing.T) *server {
	// Each start listens at the same address, so its port must be one that no other program gets by chance.
	l, err := freeport.Listen("127.0.0.1")
	if err != nil {
		t.Fatal(err)
	}

	address := l.Addr().String()
	dir := t.TempDir()

	if err := l.Close(); err != nil {
		t.Fatal(err)
	}

	var process *exec.Cmd
	s := &server{}
	s.start = func() {
		process = exec.Command(os.Args[0])
		process.Env = append(os.Environ(), brokerEnv+"="+dir, addressEnv+"="+address)
		process.Stderr = os.Stderr

		out, err := process.StdoutPipe()
		if err == nil {
			_, err = process.StdinPipe() // it is closed when this process ends
		}

		if err = errors.Join(err, process.Start()); err != nil {
			t.Fatal(err)
		}

		if _, err := io.ReadFull(out, make([]byte, len("serves"))); err != nil {
			t.Fatal("the broker does not serve:", err)
		}
	}

	s.kill = func() {
		if process != nil {
			_ = process.Process.Kill() // it may have ended already
			_ = process.Wait()         // it returns an error because the process was killed
			process = nil
		}
	}

	t.Cleanup(s.kill)

	s.start()
	s.settings = bus.Settings{Addresses: []string{address}, User: "u", Password: "p"}
	return s
}

// rabbitmq returns the shared server. The tests are not parallel because they kill it.
func rabbitmq(t *testing.T) *server {
	return &server{
		settings: rabbittest.Settings(rabbittest.Shared(t)),
		start:    func() { rabbittest.Shared(t) },
		kill:     rabbittest.Kill,
	}
}
