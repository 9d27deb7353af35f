package program

import (
	"net"
	"net/url"
	"strconv"
)

// PageVariable is the variable of a machine with its Page. Only machines behind the proxy of one server have it.
const PageVariable = "ROBOCONF_CHECK_PAGE"

// Page is a request that must not get a server error before a program counts as ready.
type Page struct {
	// Port is the one that gets the visitors. It is 0 for a program behind another server, which may speak any
	// protocol.
	Port       uint16
	Host, Path string
	Secure     bool // visitors use HTTPS
}

// String returns the value of PageVariable.
func (p Page) String() string {
	scheme := "http://"
	if p.Secure {
		scheme = "https://"
	}

	return scheme + net.JoinHostPort(p.Host, strconv.Itoa(int(p.Port))) + p.Path
}

// ParsePage reads the value of PageVariable. It reports false for any other text.
func ParsePage(text string) (Page, bool) {
	address, err := url.Parse(text)
	if err != nil || address.Hostname() == "" {
		return Page{}, false
	}

	port, err := strconv.ParseUint(address.Port(), 10, 16)
	if err != nil {
		return Page{}, false
	}

	return Page{
		Port:   uint16(port),
		Host:   address.Hostname(),
		Path:   address.RequestURI(),
		Secure: address.Scheme == "https",
	}, true
}
