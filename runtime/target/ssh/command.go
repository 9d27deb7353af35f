package ssh

import (
	"context"
	"errors"
	"io"
	"strconv"
	"strings"
	"sync"
	"time"

	"golang.org/x/crypto/ssh"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/shellword"
)

// skipSudoTest is a shell condition that is true if sudo is not used: for root, and for an account that leased the host
// without sudo.
const skipSudoTest = `{ [ -O / ] || [ -f "$HOME/.roboconf/lease" ]; }`

// passwordEnd is the input line that follows the sudo password.
const passwordEnd = "end-of-password"

// readAhead is how many bytes after the password may get lost. sudo-rs 0.2.5 of Debian 13 reads it through the buffer
// of Rust's standard input, which has 8 KiB.
const readAhead = 8 << 10

// asRootScript runs a script as root if the account may do that, because recipes install packages. It inserts the
// address of the host after the first argument of the script's command. That address is the third word of
// SSH_CONNECTION (ssh(1)).
//
// With a password, sudo reads the first line of the input, unless it needs no password (sudo(8), -S). The script never
// gets the password.
const asRootScript = `address=${SSH_CONNECTION#* * }
password=$1 script=$2 command=$3
shift 3
set -- sh -c "$script" sh "$command" "${address%% *}" "$@"
if $password; then
	set -- sh -c 'while read -r line && [ "$line" != ` + passwordEnd + ` ]; do :; done; unset line; exec "$@"' sh "$@"
	` + skipSudoTest + ` || exec sudo -k -S -p '' -H "$@"
fi
` + skipSudoTest + ` || ! sudo -n true 2>/dev/null || exec sudo -n -H "$@"
exec "$@"`

// scriptCommandLine returns the command line that runs a command of a script on a host, and the text that its input
// must start with.
func (s settings) scriptCommandLine(script, command string, arguments ...string) (line, prefix string) {
	if s.password != "" {
		prefix = s.password + "\n" + strings.Repeat(" ", readAhead) + "\n" + passwordEnd + "\n"
	}
	words := []string{"sh", "-c", asRootScript, "sh", strconv.FormatBool(prefix != ""), script, command}
	return shellword.Remote(append(words, arguments...)...), prefix
}

// runScript runs a command of a script, as root if possible. in may be nil.
func (c *connection) runScript(
	ctx context.Context, s settings, in io.Reader, script, command string, arguments ...string,
) (string, error) {
	if err := c.checkPassword(ctx, s.password); err != nil {
		return "", err
	}

	line, prefix := s.scriptCommandLine(script, command, arguments...)
	inputs := []io.Reader{strings.NewReader(prefix)}
	if in != nil {
		inputs = append(inputs, in)
	}

	text, err := c.run(ctx, line, io.MultiReader(inputs...))
	if err != nil {
		c.password.forgetAccepted()
	}

	return text, err
}

var errPassword = i18n.Errorf("sudo refuses " + PasswordKey)

// passwordPause is how long a refused password is not tried again, because hosts lock an account after some failures.
const passwordPause = 10 * time.Minute

// passwordCheck caches whether sudo has accepted a password.
type passwordCheck struct {
	mu        sync.Mutex
	password  string
	refusal   error
	checkedAt time.Time
}

// forgetAccepted makes an accepted password be checked again, because it may have been changed on the host.
func (p *passwordCheck) forgetAccepted() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.refusal == nil {
		p.password = ""
	}
}

// checkPassword tries the sudo password with a separate command. After a wrong password, sudo would try the next lines
// of the input as passwords.
func (c *connection) checkPassword(ctx context.Context, password string) error {
	if password == "" {
		return nil
	}

	p := &c.password

	p.mu.Lock()
	defer p.mu.Unlock()

	if p.password == password && (p.refusal == nil || time.Since(p.checkedAt) < passwordPause) {
		return p.refusal
	}

	check := shellword.Remote("sh", "-c", skipSudoTest+" ||\nexec sudo -k -S -p '' true")
	_, err := c.run(ctx, check, strings.NewReader(password+"\n"))
	if failed, ok := errors.AsType[*commandError](err); ok && errors.As(err, new(*ssh.ExitError)) {
		err = i18n.Errorf("%w: %s", errPassword, failed.output)
	} else if err != nil {
		return err
	}

	p.password = password
	p.refusal = err
	p.checkedAt = time.Now()

	return err
}
