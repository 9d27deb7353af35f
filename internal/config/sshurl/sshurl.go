// Package sshurl parses addresses such as ssh://ops@example.org:2222.
package sshurl

import (
	"net/url"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
)

// Parse returns the parts of an address. user and port are "" if the address omits them. It rejects any part that could
// be mistaken for an option of ssh or for a shell command.
func Parse(address string) (user, host, port string, err error) {
	u, err := url.Parse(address)
	if err != nil || u.Scheme != "ssh" || u.Hostname() == "" || strings.Trim(u.Path, "/")+u.RawQuery+u.Fragment != "" {
		return "", "", "", i18n.Errorf("%q is no address of a host; write ssh://USER@HOST or ssh://USER@HOST:PORT",
			address)
	}

	if _, secret := u.User.Password(); secret {
		return "", "", "", i18n.Errorf("the address of a host must not have a password; use an SSH key")
	}

	user = u.User.Username()
	host = u.Hostname()
	bad := func(r rune) bool { return r <= ' ' || r == 0x7f || strings.ContainsRune(`'"\$&;|<>()@`, r) }
	if strings.HasPrefix(host, "-") || strings.HasPrefix(user, "-") || strings.ContainsFunc(host+user, bad) {
		return "", "", "", i18n.Errorf("%q is no address of a host", address)
	}

	return user, host, u.Port(), nil
}
