package cloud

import (
	"crypto/ed25519"
	_ "embed"
	"strconv"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/shellword"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/cloud"
)

var (
	//go:embed access.sh
	accessScript string
	//go:embed timer.sh
	timerScript string
)

const (
	// managerAccount is the account with which a manager logs in to its machines.
	managerAccount = "roboconf"
	// keyOptions are what the key of a manager may do besides running commands (sshd(8), AUTHORIZED_KEYS FILE FORMAT).
	keyOptions = "restrict,port-forwarding,pty "
	// powerOffDelay is how long after its expiry a machine powers off, so that a running manager has time to run the
	// stop recipes.
	powerOffDelay = 2 * time.Minute
)

// firstBootUserData returns the user data of a machine that its manager connects to over SSH. end is the time at which
// the machine expires, or zero if it does not power off automatically.
func firstBootUserData(source string, properties map[string]string, keys machineKeys, end time.Time) (string, error) {
	extra := ""
	if name := properties[target.UserDataExtra]; name != "" {
		var err error
		if extra, err = platform.ReadExtra(source, name); err != nil {
			return "", err
		}
	}

	// cloud-init runs scripts in the order of their names. A script of the user that hangs must not delay the timer.
	var scripts []cloud.Script
	if !end.IsZero() {
		scripts = append(scripts, scriptWithArguments("00-roboconf-timer", timerScript, timerArgument(end)))
	}

	access := scriptWithArguments("zz-roboconf-access", accessScript, "open",
		managerAccount, keyOptions+keys.managerPublic, keys.hostPrivate)
	return cloud.Multipart(extra, append(scripts, access)...), nil
}

// sampleUserData returns user data that are as long as the user data of a real machine. It creates no key.
func sampleUserData(source string, properties map[string]string) (string, error) {
	keys, err := deriveKeys(ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize)), target.Key{})
	if err != nil {
		return "", err
	}
	return firstBootUserData(source, properties, keys, time.Now())
}

// scriptWithArguments returns a cloud-init script that sets its own arguments in its second line.
func scriptWithArguments(name, text string, arguments ...string) cloud.Script {
	interpreter, rest, _ := strings.Cut(text, "\n")
	return cloud.Script{Name: name, Text: interpreter + "\nset -- " + shellword.Join(arguments...) + "\n" + rest}
}

// timerArgument returns the argument of the timer script, which is the Unix time of the power-off, or "0" for never.
func timerArgument(end time.Time) string {
	if end.IsZero() {
		return "0"
	}
	return strconv.FormatInt(end.Add(powerOffDelay).Unix(), 10)
}
