package pid1

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/sys/confine"
	"github.com/roboconf/workbench/internal/sys/procmark"
)

// A request is one byte with the streams of the program attached, followed by an Identity in JSON. Process 1 answers
// with the text of an error, or closes the connection after a success.
const (
	identitySocket = "/dev/roboconf-init"
	answerTimeout  = 30 * time.Second
	streamCount    = 3
)

// Assume makes process 1 take on an identity. For an identity with a Program, streams are its input, its output and its
// error output.
func Assume(id Identity, streams ...*os.File) error {
	conn, err := net.DialUnix("unix", nil, &net.UnixAddr{Name: identitySocket})
	if err != nil {
		return ErrNotFirst
	}
	defer conn.Close()

	if !isServedByProcessOne(conn) {
		return ErrNotFirst
	}

	var descriptors []int
	for _, stream := range streams {
		descriptors = append(descriptors, int(stream.Fd()))
	}

	var rights []byte
	if len(descriptors) > 0 {
		rights = syscall.UnixRights(descriptors...)
	}

	request, err := json.Marshal(id)
	if err != nil {
		return err
	}

	_ = conn.SetDeadline(time.Now().Add(answerTimeout)) // The connection is open.
	if _, _, err := conn.WriteMsgUnix([]byte{0}, rights, nil); err != nil {
		return err
	}
	if _, err := conn.Write(request); err != nil {
		return err
	}

	answer, err := io.ReadAll(conn)
	if err == nil && len(answer) > 0 {
		return i18n.Errorf("start process 1: %s", string(answer))
	}

	return err
}

// isServedByProcessOne reports whether process 1 of this container is at the other end of conn. Containers that mount
// /dev of their host share the socket, and an identity holds secrets.
func isServedByProcessOne(conn *net.UnixConn) (isFirst bool) {
	raw, err := conn.SyscallConn()
	if err != nil {
		return false
	}

	_ = raw.Control(func(fd uintptr) { // After an error, the result stays false.
		peer, err := syscall.GetsockoptUcred(int(fd), syscall.SOL_SOCKET, syscall.SO_PEERCRED)
		isFirst = err == nil && peer.Pid == 1
	})

	return isFirst
}

// listenForIdentities opens the socket of process 1. Only root can connect to it.
func listenForIdentities() (int, error) {
	fd, err := syscall.Socket(syscall.AF_UNIX, syscall.SOCK_STREAM|syscall.SOCK_CLOEXEC, 0)
	if err != nil {
		return 0, err
	}

	_ = os.Remove(identitySocket) // It only exists if /dev has outlasted a restart.
	if err := syscall.Bind(fd, &syscall.SockaddrUnix{Name: identitySocket}); err != nil {
		return 0, err
	}
	if err := os.Chmod(identitySocket, 0o600); err != nil {
		return 0, err
	}

	return fd, syscall.Listen(fd, 1)
}

// acceptIdentities serves the requests of the agent. The first one that succeeds replaces this process.
func (f first) acceptIdentities() {
	for {
		fd, _, err := syscall.Accept4(f.requests, syscall.SOCK_CLOEXEC)
		if errors.Is(err, syscall.EINTR) {
			continue
		} else if err != nil {
			return
		}

		conn := os.NewFile(uintptr(fd), identitySocket)
		fmt.Fprint(conn, f.assumeRequested(conn))
		_ = conn.Close() // The agent reads the error, or has gone.
	}
}

// assumeRequested reads a request and replaces this process as it asks. It only returns after an error.
func (f first) assumeRequested(conn *os.File) error {
	streams, err := receiveStreams(int(conn.Fd()))
	if err != nil {
		return err
	}

	var id Identity
	if err := json.NewDecoder(conn).Decode(&id); err != nil {
		return err
	}

	return id.Restrictions.Do(func() error {
		if err := id.switchUser(); err != nil {
			return err
		}

		if id.Program != nil {
			return f.runProgram(id, streams)
		}
		return f.runAgain(id, int(conn.Fd()))
	})
}

// receiveStreams reads the first byte of a request, and returns the descriptors that come with it.
func receiveStreams(conn int) ([]int, error) {
	control := make([]byte, syscall.CmsgSpace(streamCount*4))
	_, size, _, _, err := syscall.Recvmsg(conn, make([]byte, 1), control, syscall.MSG_CMSG_CLOEXEC)
	if err != nil {
		return nil, err
	}

	messages, err := syscall.ParseSocketControlMessage(control[:size])
	if err != nil || len(messages) == 0 {
		return nil, err
	}

	return syscall.ParseUnixRights(&messages[0])
}

// switchUser gives this process the user and the groups of the identity, unless it has left root already.
func (id Identity) switchUser() error {
	if os.Getuid() != 0 {
		return nil
	}

	if confine.CanSetGroups() {
		var groups []int
		for _, group := range id.Groups {
			groups = append(groups, int(group))
		}

		if err := syscall.Setgroups(groups); err != nil {
			return err
		}
	}

	if err := syscall.Setgid(int(id.GID)); err != nil {
		return err
	}

	return syscall.Setuid(int(id.UID))
}

func (id Identity) environ() (env []string) {
	for _, variable := range id.Env {
		env = append(env, string(variable))
	}
	return env
}

// runAgain replaces this process with itself, which is the only way to change /proc/1/environ.
func (f first) runAgain(id Identity, request int) error {
	for _, fd := range []int{f.signals, f.requests, request} {
		if _, _, errno := syscall.Syscall(syscall.SYS_FCNTL, uintptr(fd), syscall.F_SETFD, 0); errno != 0 {
			return errno
		}
	}

	args := os.Args
	if at := slices.Index(args, ResumeFlag); at >= 0 {
		args = args[:at]
	}

	state := fmt.Sprintf(stateFormat, f.keeper, f.signals, f.requests, request)
	configuresRuntime := func(variable string) bool { // The Go runtime of this process would obey them too.
		return strings.HasPrefix(variable, "GODEBUG=") || strings.HasPrefix(variable, "GOMEMLIMIT=")
	}

	return syscall.Exec(
		"/proc/self/exe",
		slices.Concat(args, []string{ResumeFlag, state}),
		slices.DeleteFunc(id.environ(), configuresRuntime),
	)
}

// runProgram replaces this process with the program of the identity.
func (f first) runProgram(id Identity, streams []int) error {
	syscall.CloseOnExec(f.signals)
	syscall.CloseOnExec(f.requests)

	for number, stream := range streams {
		if err := syscall.Dup3(stream, number, 0); err != nil {
			return err
		}
	}

	p := id.Program
	if p.Terminal {
		if _, _, errno := syscall.Syscall(syscall.SYS_IOCTL, 0, syscall.TIOCSCTTY, 0); errno != 0 {
			return errno
		}
	}

	if err := os.Chdir(p.Dir); err != nil {
		return err
	}

	procmark.Set(p.Mark)

	return &os.PathError{Op: "run", Path: p.Path, Err: syscall.Exec(p.Path, p.Args, id.environ())}
}
