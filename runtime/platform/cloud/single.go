package cloud

import (
	"context"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/target"
)

// Account is the account that the user data create on a machine. It may use sudo.
const Account = managerAccount

// Access is the SSH access to machines that have no manager yet. Dir is the folder with the key of this host.
type Access struct{ Dir string }

func (a Access) keys() *keyStore { return &keyStore{dir: a.Dir} }

// KeyFile returns the path of the private key. Boot creates it.
func (a Access) KeyFile() string { return a.keys().privateKeyFile() }

// SetUserData sets the user data and the public key in s, the spec of a new machine. The machine also accepts the
// public keys in others. Boot returns the temporary host key for the first connection. source is the folder of the
// application, and end is zero if the machine does not power off automatically.
func (a Access) SetUserData(s *target.Spec, source string, others []string, end time.Time) (hostKey string, err error) {
	unique := s.Key
	unique.Gen = int(s.Origin.Began.Unix()) // the user data of an earlier machine must not have this host key

	keys, err := a.keys().keysFor(unique)
	if err != nil {
		return "", err
	}

	s.PublicKey = keys.managerPublic
	keys.managerPublic = strings.Join(append([]string{keys.managerPublic}, others...), "\n")
	s.UserData, err = firstBootUserData(source, s.Properties, keys, end)

	return keys.hostPublic, err
}

// RecordAdmitted records that the machine with this host key accepts the key in KeyFile.
func (a Access) RecordAdmitted(machine target.Key, hostKey string) error {
	return a.keys().writeFile(a.keys().hostKeyFile(machine, hostKey), []byte(hostKey+"\n"))
}

// Admitted reports whether Remember was called for this machine and host key.
func (a Access) Admitted(machine target.Key, hostKey string) bool {
	known, _ := a.keys().readHostKey(machine, hostKey) // after an error, the user's keys are tried
	return known != ""
}

// Shell runs a script on a machine as root, and returns its output.
type Shell func(script string, arguments ...string) (string, error)

// HostKey returns a host key that the machine has generated itself.
func (run Shell) HostKey() (string, error) { return run(accessScript, "show") }

// ReplaceHostKey replaces the temporary host key from the user data, if the machine still has it.
func (run Shell) ReplaceHostKey(temporaryKey string) error {
	_, err := run(lockedCommand, accessScript, "sh", "replace", temporaryKey)
	return err
}

// SetPowerOffTime sets the time at which the machine powers off. The zero time means never.
func (run Shell) SetPowerOffTime(end time.Time) error {
	_, err := run(lockedCommand, timerScript, "sh", timerArgument(end))
	return err
}

// lockedCommand runs its arguments as a shell script while it holds a lock on /etc/ssh.
const lockedCommand = `flock -o /etc/ssh sh -c "$@"`

// SampleBoot returns user data like those of Access.Boot without other keys. It creates no key.
func SampleBoot(source string, properties map[string]string) (string, error) {
	return sampleUserData(source, properties)
}

// ExpensesOfOne returns what one machine costs. limit is the budget, or "" for none. Only a new machine can be refused.
func ExpensesOfOne(
	ctx context.Context, h target.Mux, source string, properties map[string]string, limit string, isNew bool,
) (*api.Expenses, error) {
	e := &api.Expenses{}
	parts := h.Parts(properties)

	prices, err := pricesFor(e.Bill, source, platform.HandlerOf(properties))
	if err != nil {
		return nil, err
	}

	if reader, reads := target.As[target.PartsReader](h, properties); reads {
		if sized, err := reader.ReadParts(ctx, properties); err == nil { // otherwise their sizes stay unknown
			parts = sized
		}
	}

	e.Bill.Add(prices, parts)

	if !isNew {
		return e, checkBudget(e, limit, 0)
	}

	usages, err := h.Usages(ctx, properties)
	if err != nil {
		e.Unread = append(e.Unread, i18n.Textf("warning: the quotas are unknown: %s", err))
	}

	var all quotas
	all.add("", usages, 1)
	all.addToExpenses(e)

	return e, checkBudget(e, limit, 1)
}
