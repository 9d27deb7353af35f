package ssh

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"net"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
)

// classifyError converts an error to a target.Error with its class (TG-114). It returns nil for nil.
func classifyError(op i18n.Text, s target.Spec, err error) error {
	if err == nil {
		return nil
	}

	if known := (*target.Error)(nil); errors.As(err, &known) {
		return err
	}

	e := &target.Error{Op: i18n.Key(op), Target: Name, Scope: s.Key.Scope, Err: err}
	text := err.Error()
	var network net.Error
	switch {
	case errors.Is(err, errHostKey), errors.Is(err, errDenied):
		e.Class = target.Credentials
	case errors.Is(err, errPassword):
		e.Class = target.Credentials
		e.Fix = "if it is a secret, store the right one with roboconf secret set NAME"
	case errors.Is(err, ErrHidden):
		e.Class = target.Credentials
		e.Fix = "allow sudo again, or set " + PasswordKey
	case errors.Is(err, errNoHost):
		e.Class = target.Quota
		e.Retry = true
		e.Fix = "add a host to " + keyHosts + ", or undeploy what uses one"
	case errors.Is(err, errNoData):
		e.Class = target.Conflict
		e.Fix = "roboconf deploy asks whether it may start without them"
	case errors.Is(err, errBusy):
		e.Class = target.Conflict
		e.Retry = true
	case errors.Is(err, target.ErrSuperseded):
		e.Class = target.Conflict
	case errors.Is(err, errNested):
		e.Class = target.Invalid
		e.Fix = "use another target for it"
	case errors.Is(err, errNoProgram):
		e.Class = target.NotFound
	case strings.Contains(text, "No space left on device"):
		e.Class = target.Quota
		e.Fix = "free some disk space there"
	case errors.Is(err, context.DeadlineExceeded), errors.Is(err, context.Canceled):
		e.Class = target.Timeout
		e.Retry = true
	case errors.As(err, new(*fs.PathError)): // a local file, such as a key; its errno would pass for a net.Error
		e.Class = target.Invalid
	case errors.Is(err, errUnreachable), errors.Is(err, errNoSession):
		e.Class = target.Unavailable
		e.Retry = true
	case errors.Is(err, errLost), errors.Is(err, io.EOF), errors.As(err, &network):
		// An SSH server with too many logins hangs up.
		e.Class = target.Unavailable
		e.Retry = true
	}

	return e
}
