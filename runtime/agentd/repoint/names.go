package repoint

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net"
	"regexp"
	"slices"
	"strings"
	"time"
)

// A caller learns the host names of a replica from the readiness port of that replica. It sends a line with its
// deployment, and gets the names with spaces between them. The probes of the cluster send nothing.

const (
	maxMessageBytes = 16 << 10
	answerTimeout   = 5 * time.Second
)

var hostNamePattern = regexp.MustCompile(`^\w[\w.-]*$`)

// Identity says who a machine is to its callers.
type Identity struct {
	// Domain and App name its deployment. The address of a machine that is gone may pass to another deployment, whose
	// services have the same names.
	Domain, App string
	HostNames   []string
}

func (id Identity) question() string { return fmt.Sprintf("%q %q\n", id.Domain, id.App) }

// Answer serves and closes a connection to the readiness port. It reports whether a caller has got the host names.
func (id Identity) Answer(conn net.Conn) (wasCaller bool) {
	defer conn.Close()

	_ = conn.SetDeadline(time.Now().Add(answerTimeout)) // The read reports a broken connection.

	question, err := bufio.NewReader(io.LimitReader(conn, maxMessageBytes)).ReadString('\n')
	if err != nil || question != id.question() {
		return false
	}

	_, err = io.WriteString(conn, strings.Join(id.HostNames, " "))
	return err == nil
}

// askNames returns the valid names with which a readiness port answers.
func (id Identity) askNames(ctx context.Context, hostPort string, timeout time.Duration) ([]string, error) {
	deadline := time.Now().Add(timeout)
	dialer := net.Dialer{Deadline: deadline}

	conn, err := dialer.DialContext(ctx, "tcp", hostPort)
	if err != nil {
		return nil, err
	}
	defer conn.Close()

	_ = conn.SetDeadline(deadline) // The write reports a broken connection.
	if _, err := io.WriteString(conn, id.question()); err != nil {
		return nil, err
	}

	answer, err := io.ReadAll(io.LimitReader(conn, maxMessageBytes))
	if err != nil {
		return nil, err
	}

	isInvalid := func(name string) bool { return !hostNamePattern.MatchString(name) }
	return slices.DeleteFunc(strings.Fields(string(answer)), isInvalid), nil
}
