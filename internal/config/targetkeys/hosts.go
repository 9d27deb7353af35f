package targetkeys

import (
	"net"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/model/diag"
)

// SSHHost is an item of embedded.ip.
type SSHHost struct {
	User string // "" means the user of the target
	Name string // host name or address
	Port string
	// HasPort is set if the port is explicit. Otherwise the configuration of ssh may select another port.
	HasPort bool
	Labels  []string
}

const sshPort = "22"

// Address returns the address of the host's SSH server.
func (h SSHHost) Address() string { return net.JoinHostPort(h.Name, h.Port) }

// ID returns the native ID of the machine on the host. That is the host name, with the port unless it is 22.
func (h SSHHost) ID() string {
	if h.Port == sshPort {
		return h.Name
	}
	return h.Address()
}

// IsNamed reports whether a text refers to the host. The text has the form of an item of embedded.ip, and its account
// is ignored.
func (h SSHHost) IsNamed(text string) bool {
	named, err := ParseHost(text)
	return err == nil && named.Address() == h.Address()
}

// Serves reports whether the host has all labels that a machine needs.
func (h SSHHost) Serves(labels []string) bool {
	return !slices.ContainsFunc(labels, func(l string) bool { return !slices.Contains(h.Labels, l) })
}

// bracketedIPv6Pattern matches the beginning of a host whose IPv6 address is in brackets.
var bracketedIPv6Pattern = regexp.MustCompile(`^([^@,\[]*@)?\[[^\],:]*:[^\],:]*:[^\],]*\]`)

// ParseHosts parses a list such as "10.0.0.1, admin@db.example:2222[ssd,large]".
func ParseHosts(text string) ([]SSHHost, error) {
	var list []SSHHost
	for rest := strings.TrimSpace(text); rest != ""; {
		address := len(bracketedIPv6Pattern.FindString(rest))
		end := strings.IndexAny(rest[address:], ",[")
		h := rest
		after := ""
		var labels []string

		if end >= 0 {
			h = strings.TrimSpace(rest[:address+end])
			after = rest[address+end:]
		}

		if inner, found := strings.CutPrefix(after, "["); found && h != "" {
			names, tail, closed := strings.Cut(inner, "]")
			if !closed {
				return nil, reasonError(diag.Say("it has labels without ] after %s", h))
			}
			labels = Items(names)
			after = strings.TrimSpace(tail)
		}

		if after != "" && after[0] != ',' {
			return nil, reasonError(diag.Say("it has %s where a comma is expected", strconv.Quote(after)))
		}

		rest = strings.TrimSpace(strings.TrimPrefix(after, ","))

		if h == "" {
			continue
		}

		one, err := ParseHost(h)
		if err != nil {
			return nil, err
		}

		one.Labels = labels

		if slices.ContainsFunc(list, func(o SSHHost) bool { return o.Address() == one.Address() }) {
			return nil, reasonError(diag.Say("it names %s twice", one.ID()))
		}

		list = append(list, one)
	}

	return list, nil
}

// ParseHost parses "[user@]name[:port]". An IPv6 address needs brackets before a port.
func ParseHost(text string) (SSHHost, error) {
	h := SSHHost{Name: text, Port: sshPort}
	if user, rest, found := strings.Cut(text, "@"); found {
		h.User = user
		h.Name = rest
	}

	name, port, found := strings.Cut(h.Name, ":")
	found = found && !strings.Contains(port, ":")
	if address := bracketedIPv6Pattern.FindString(h.Name); strings.HasPrefix(address, "[") {
		name = address[1 : len(address)-1]
		port, found = strings.CutPrefix(h.Name[len(address):], ":")
		if !found && port == "" {
			h.Name = name
		}
	}

	if found {
		n, err := strconv.Atoi(port)
		if err != nil || n < 1 || n > 65535 {
			return h, reasonError(diag.Say("it has the port %s, which is no number from 1 to 65535",
				strconv.Quote(port)))
		}
		h.Name = name
		h.Port = strconv.Itoa(n)
		h.HasPort = true
	}

	bad := func(r rune) bool { return r <= ' ' || r == 0x7f || strings.ContainsRune("@[]/\\'\"", r) }
	if h.Name == "" || strings.HasPrefix(h.Name, "-") || strings.ContainsFunc(h.Name+h.User, bad) {
		return h, reasonError(diag.Say("it has %s, which is no host", strconv.Quote(text)))
	}

	if strings.HasPrefix(text, "@") {
		return h, reasonError(diag.Say("it has an empty account before @"))
	}

	return h, nil
}
