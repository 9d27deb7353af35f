package remote

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/internal/sshargs"
	"github.com/roboconf/workbench/runtime/environment"
)

// loginOptions returns the ssh arguments for a login; see ssh_config(5).
func loginOptions(l environment.Login) []string {
	var options []string
	unlisted := []string{"UserKnownHostsFile=/dev/null", "GlobalKnownHostsFile=/dev/null"}
	switch {
	case l.HostKey != "": // KnownHostsCommand came with OpenSSH 8.5
		options = append(unlisted, "StrictHostKeyChecking=yes",
			"CheckHostIP=no", "KnownHostsCommand="+pinCommand(l.HostKey))
	case l.AnyHost:
		options = append(unlisted, "StrictHostKeyChecking=no", "LogLevel=ERROR")
	case l.KnownHosts != "":
		files := "GlobalKnownHostsFile=/etc/ssh/ssh_known_hosts"
		for _, file := range targetkeys.Items(l.KnownHosts) {
			files += " " + strconv.Quote(expandHome(file))
		}
		options = []string{files}
	}

	args := sshargs.Options(options...)
	if l.KeyFile != "" {
		args = append(args, "-i", expandHome(l.KeyFile))
	}

	return args
}

// pinCommand returns a KnownHostsCommand that prints a known_hosts line for the pinned key. pin is a public key or its
// fingerprint.
func pinCommand(pin string) string {
	words := strings.FieldsFunc(pin, func(r rune) bool { return r <= ' ' || strings.ContainsRune(`"'\%$`, r) })
	if len(words) > 1 {
		return fmt.Sprintf("/bin/echo %%H %s %s", words[0], words[1])
	}
	return `/bin/sh -c '[ "$0" != "$1" ] || echo "$2 $3 $4"' ` + strings.Join(words, "") + " %f %H %t %K"
}
