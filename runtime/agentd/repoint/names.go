package repoint

import (
	"context"
	"io"
	"net"
	"regexp"
	"slices"
	"strings"
	"time"
)

// A caller learns the host names of a replica from the readiness port of that replica. It sends one byte, and gets the
// names with spaces between them. The probes of the cluster send nothing.

const (
	question       = "?"
	maxAnswerBytes = 16 << 10
	answerTimeout  = 5 * time.Second
)

var hostNamePattern = regexp.MustCompile(`^\w[\w.-]*$`)

// AnswerNames serves and closes a connection to the readiness port. It reports whether a caller has asked for the names.
func AnswerNames(conn net.Conn, names []string) (wasAsked bool) {
	defer conn.Close()

	_ = conn.SetDeadline(time.Now().Add(answerTimeout)) // The read reports a broken connection.
	if _, err := io.ReadFull(conn, make([]byte, len(question))); err != nil {
		return false
	}

	_, err := io.WriteString(conn, strings.Join(names, " "))
	return err == nil
}

// askNames returns the valid names with which a readiness port answers.
func askNames(ctx context.Context, hostPort string, timeout time.Duration) ([]string, error) {
	deadline := time.Now().Add(timeout)
	dialer := net.Dialer{Deadline: deadline}

	conn, err := dialer.DialContext(ctx, "tcp", hostPort)
	if err != nil {
		return nil, err
	}
	defer conn.Close()

	_ = conn.SetDeadline(deadline) // The write reports a broken connection.
	if _, err := io.WriteString(conn, question); err != nil {
		return nil, err
	}

	answer, err := io.ReadAll(io.LimitReader(conn, maxAnswerBytes))
	if err != nil {
		return nil, err
	}

	isInvalid := func(name string) bool { return !hostNamePattern.MatchString(name) }
	return slices.DeleteFunc(strings.Fields(string(answer)), isInvalid), nil
}
