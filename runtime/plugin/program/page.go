package program

import (
	"net"
	"net/url"
	"strconv"
)

// PageVariable names the variable of a machine that holds its Page. Only the web services of an environment with
// web.check have it.
const PageVariable = "ROBOCONF_CHECK_PAGE"

// Page is a request that must not get a server error before a program counts as ready.
type Page struct {
	// Port is the port that gets the HTTP requests of the site's users. It is 0 for a program behind another server,
	// because such a program may speak any protocol.
	Port       uint16
	Host, Path string
	Secure     bool // the users of the site use HTTPS
}

// String returns the value of PageVariable.
func (p Page) String() string {
	scheme := "http://"
	if p.Secure {
		scheme = "https://"
	}

	return scheme + net.JoinHostPort(p.Host, strconv.Itoa(int(p.Port))) + p.Path
}

// ParsePage parses the value of PageVariable. It returns false for any other text.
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
