package ssh

import (
	"bufio"
	"context"
	"io"
	"strings"

	"golang.org/x/crypto/ssh"
)

// statusShell is a long-lived shell on a host that prints the state of the host on request. Every host is queried for
// every new machine, and a session for each query would cost the host far more than the answer.
type statusShell struct {
	turn    chan struct{} // allows one query at a time
	session *ssh.Session  // nil before the first query, and after an error
	in      io.Writer
	out     *bufio.Reader
}

// queryStatus returns the output of the command "status" of machineScript, or "" if the server has no session to spare.
func (c *connection) queryStatus(ctx context.Context, s settings) (text string, err error) {
	r := &c.statusShell
	select {
	case r.turn <- struct{}{}:
		defer func() { <-r.turn }()
	case <-ctx.Done():
		return "", ctx.Err()
	}

	question := "status; echo\n"
	begun := r.session != nil

	if r.session == nil {
		if c.fewSessions.Load() {
			return "", nil
		}

		line, prefix := s.scriptCommandLine(`exec sh -s "$@"`, "status")
		if err := r.start(c.client, line); err != nil {
			return "", err
		}

		question = prefix + machineScript + "echo\n" // the script ends with a status
	}

	defer func() {
		if err != nil {
			_ = r.session.Close()
			r.session = nil
		}
	}()

	session := r.session
	defer context.AfterFunc(ctx, func() { _ = session.Close() })()

	if _, err = io.WriteString(r.in, question); err != nil {
		return "", err
	}

	for {
		line, err := r.out.ReadString('\n')
		if err != nil {
			return "", err
		}

		if !begun { // start-up files of the account may print anything, even an empty line
			begun = strings.HasSuffix(line, outputMark)
			continue
		}

		if line == "\n" {
			return text, nil
		}

		text += line
	}
}

// closeStatusShell closes the shell after its current answer. The next query starts a new shell.
func (c *connection) closeStatusShell(ctx context.Context) {
	r := &c.statusShell
	select {
	case r.turn <- struct{}{}:
		defer func() { <-r.turn }()
	case <-ctx.Done():
		return
	}

	if r.session != nil {
		_ = r.session.Close() // it may be lost
		r.session = nil
	}
}

// start starts the shell. The shell reads the script from its input, because processes with long arguments hide other
// processes in listings.
func (r *statusShell) start(client *ssh.Client, command string) error {
	session, err := client.NewSession()
	if err != nil {
		return err
	}

	in, err := session.StdinPipe()
	var out io.Reader
	if err == nil {
		out, err = session.StdoutPipe()
	}
	if err == nil {
		err = session.Start(command)
	}

	if err != nil {
		_ = session.Close()
		return err
	}

	r.session = session
	r.in = in
	r.out = bufio.NewReader(out)

	return nil
}
