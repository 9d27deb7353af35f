package ssh

import (
	"bufio"
	"context"
	"io"
	"strings"

	"golang.org/x/crypto/ssh"
)

// reporter is a shell on a host that prints the state of the host again and again. Every host is asked for every new
// machine, and a session for each question would cost the host far more than the answer.
type reporter struct {
	turn    chan struct{} // for one question at a time
	session *ssh.Session  // nil before the first question, and after an error
	in      io.Writer
	out     *bufio.Reader
}

// report returns what the command status of the script prints; "" if the server has no session to spare.
func (c *connection) report(ctx context.Context, s settings) (text string, err error) {
	r := &c.reporter
	select {
	case r.turn <- struct{}{}:
		defer func() { <-r.turn }()
	case <-ctx.Done():
		return "", ctx.Err()
	}

	question := "status; echo\n"
	begun := r.session != nil

	if r.session == nil {
		if c.scarce.Load() {
			return "", nil
		}

		line, prefix := s.call(`exec sh -s "$@"`, "status")
		if err := r.open(c.client, line); err != nil {
			return "", err
		}

		question = prefix + script + "echo\n" // the script ends with a status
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

		if !begun { // start-up files of the account may print anything, also an empty line
			begun = strings.HasSuffix(line, outputMark)
			continue
		}

		if line == "\n" {
			return text, nil
		}

		text += line
	}
}

// endReporter ends the shell, after its present answer. The next question starts another one.
func (c *connection) endReporter(ctx context.Context) {
	r := &c.reporter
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

// open starts the shell. It reads the script from its input, because processes with long arguments hide others in
// lists.
func (r *reporter) open(client *ssh.Client, command string) error {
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
