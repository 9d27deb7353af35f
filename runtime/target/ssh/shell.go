package ssh

import (
	"context"
	"errors"
	"io"
	"strings"

	"golang.org/x/crypto/ssh"

	"github.com/roboconf/workbench/internal/execwire"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/shellword"
	"github.com/roboconf/workbench/runtime/target"
)

// Terminal is the terminal of a user.
type Terminal struct {
	In       io.Reader
	Out, Err io.Writer
	// Size returns the size of the terminal in cells; nil when In, Out and Err are plain streams.
	Size func() (width, height int)
	// Resized receives a value when Size changes; nil for never.
	Resized <-chan struct{}
}

// Shell runs a program on the host of a machine. It returns the exit code of the program.
func (h *Handler) Shell(ctx context.Context, spec target.Spec, t Terminal, command ...string) (exit int, err error) {
	const op = "open a shell on"
	s, r := h.readSettings(spec.Properties)
	if err := r.Err(i18n.Key(op), spec.Key.Scope); err != nil {
		return 0, err
	}

	on, _, err := h.locateMachine(ctx, s, spec)
	if err != nil {
		return 0, classifyError(op, spec, err)
	}

	c, err := h.connect(ctx, s, on)
	if err != nil {
		return 0, classifyError(op, spec, err)
	}

	line, prefix, err := c.shellCommand(ctx, s, command)
	if err != nil {
		return 0, classifyError(op, spec, err)
	}

	session, err := c.newSession(ctx)
	if err != nil {
		return 0, classifyError(op, spec, err)
	}
	defer session.Close()
	defer context.AfterFunc(ctx, func() { _ = session.Close() })()

	session.Stdout = t.Out
	session.Stderr = t.Err

	input, err := session.StdinPipe()
	if err != nil {
		return 0, classifyError(op, spec, err)
	}

	go func() { // returns with the input or the session, because a read from a terminal cannot be cancelled
		_, _ = io.Copy(input, io.MultiReader(strings.NewReader(prefix), t.In))
		_ = input.Close()
	}()

	if t.Size != nil {
		width, height := t.Size()
		if err := session.RequestPty("xterm-256color", height, width, ssh.TerminalModes{}); err != nil {
			return 0, classifyError(op, spec, err)
		}
		ended := make(chan struct{})
		defer close(ended)
		go forwardResizes(session, t, ended)
	}

	err = session.Run(line)
	if code := (*ssh.ExitError)(nil); errors.As(err, &code) {
		return code.ExitStatus(), nil
	}

	return 0, classifyError(op, spec, err)
}

// runHelperScript runs the helper of "roboconf exec", through settings.scriptCommandLine. The folder is the same as in
// machine.sh.
const runHelperScript = `shift 2; exec "$HOME/.roboconf/machine/data/` + execwire.Link + `" "$@"`

// shellCommand returns the command line that runs a command, and the text that its input must start with. Only the
// helper of "roboconf exec" and scripts of execwire.AsAgent run with the account of the agent.
func (c *connection) shellCommand(ctx context.Context, s settings, command []string) (line, prefix string, err error) {
	switch {
	case execwire.IsHelper(command):
		line, prefix = s.scriptCommandLine(runHelperScript, "session", command[1:]...)
	case execwire.IsAsAgent(command):
		line, prefix = s.scriptCommandLine(`shift 2; exec "$@"`, "session", command...)
	default:
		return shellword.Remote(command...), "", nil
	}

	return line, prefix, c.checkPassword(ctx, s.password)
}

// forwardResizes passes changes of the terminal size on to a session, until ended is closed.
func forwardResizes(session *ssh.Session, t Terminal, ended <-chan struct{}) {
	for {
		select {
		case <-t.Resized:
			width, height := t.Size()
			_ = session.WindowChange(height, width) // the session may have ended
		case <-ended:
			return
		}
	}
}
