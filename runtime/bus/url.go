package bus

import (
	"encoding/base64"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"net/url"
	"os"
	"slices"
	"strings"
)

// The parameters of a broker URL such as
// amqps://user:password@one:5671,two:5671/vhost?cacertfile=ca.pem&queues=quorum.
const (
	paramName   = "server_name_indication" // name that the certificate must contain
	paramVerify = "verify"                 // verify_none accepts any certificate
	paramQueues = "queues"                 // quorum or classic
	paramCA     = "cacert"                 // PEM in URL-safe base64; with the suffix "file", the path of a PEM file
	paramCert   = "cert"
	paramKey    = "key"
)

// ParseURL parses a URL with the scheme amqp or amqps: user, password, one or more hosts separated by commas (default
// ports 5672 and 5671), and a virtual host. Parameters are server_name_indication, verify=verify_none, queues=quorum,
// and cacertfile, certfile and keyfile, whose files are read immediately. Errors never contain the password.
func ParseURL(text string) (Settings, error) {
	scheme, _, found := strings.Cut(text, "://")
	if !found || (scheme != "amqp" && scheme != "amqps") {
		return Settings{}, fmt.Errorf(
			"read the address of a broker: %q is not a supported scheme: write amqp://host or amqps://host", scheme)
	}

	// net/url does not accept several hosts, so a placeholder replaces them.
	head, hosts, tail := splitAuthority(strings.TrimPrefix(text, scheme+"://"))
	u, err := url.Parse(scheme + "://" + head + "host" + tail)
	if err != nil {
		return Settings{}, errors.New("read the address of a broker: it is not a valid URL: write / @ : " +
			"% in a name or a password as %2F %40 %3A %25")
	}

	s := Settings{User: u.User.Username(), TLS: scheme == "amqps"}
	s.Password, _ = u.User.Password()
	for host := range strings.SplitSeq(hosts, ",") {
		address, err := withPort(host, s.TLS)
		if err != nil {
			return Settings{}, fmt.Errorf("read the address of a broker: host %q: %w", host, err)
		}
		s.Addresses = append(s.Addresses, address)
	}

	s.VHost, err = url.PathUnescape(strings.TrimPrefix(u.EscapedPath(), "/"))
	if err != nil {
		return Settings{}, fmt.Errorf("read the address of a broker: virtual host: %w", err)
	}

	if s.VHost == "/" {
		s.VHost = ""
	}

	query, err := url.ParseQuery(u.RawQuery)
	if err != nil {
		return Settings{}, fmt.Errorf("read the address of a broker: parameters: %w", err)
	}

	if err := s.applyParameters(query); err != nil {
		return Settings{}, fmt.Errorf("read the address of a broker: %w", err)
	}

	return s, nil
}

// splitAuthority splits the text after the scheme into the user information including the @, the hosts, and the rest.
func splitAuthority(text string) (head, hosts, tail string) {
	authority := text
	if end := strings.IndexAny(text, "/?#"); end >= 0 {
		authority = text[:end]
		tail = text[end:]
	}

	at := strings.LastIndex(authority, "@") + 1
	return authority[:at], authority[at:], tail
}

// withPort returns host as host:port, adding the default port for AMQP or AMQPS if it has none.
func withPort(host string, secure bool) (string, error) {
	port := "5672"
	if secure {
		port = "5671"
	}

	name := strings.TrimSuffix(strings.TrimPrefix(host, "["), "]")
	if n, p, err := net.SplitHostPort(host); err == nil {
		name = n
		if p != "" {
			port = p
		}
	}

	if _, err := netip.ParseAddr(name); err == nil {
		return net.JoinHostPort(name, port), nil
	}

	if name == "" || strings.ContainsFunc(name+port, func(r rune) bool {
		return r <= ' ' ||
			r == 0x7f || strings.ContainsRune("[]:%@/?#,", r)
	}) {
		return "", errors.New("it is not a valid host name or address")
	}

	return net.JoinHostPort(name, port), nil
}

// applyParameters sets the fields that the query parameters of a broker URL specify.
func (s *Settings) applyParameters(query url.Values) error {
	for name, values := range query {
		value := values[0]
		switch name {
		case paramName:
			s.ServerName = value

		case paramVerify:
			if value != "verify_none" && value != "verify_peer" {
				return fmt.Errorf("verify=%s: write verify_peer or verify_none", value)
			}
			s.Insecure = value == "verify_none"

		case paramQueues:
			if value != "quorum" && value != "classic" {
				return fmt.Errorf("queues=%s: write quorum or classic", value)
			}
			s.Quorum = value == "quorum"

		case paramCA, paramCert, paramKey:
			pem, err := base64.RawURLEncoding.DecodeString(value)
			if err != nil {
				return fmt.Errorf("%s: it is not valid base64", name)
			}
			*s.pemField(name) = string(pem)

		case paramCA + "file", paramCert + "file", paramKey + "file":
			pem, err := os.ReadFile(value)
			if err != nil {
				return fmt.Errorf("%s: %w", name, err)
			}
			*s.pemField(strings.TrimSuffix(name, "file")) = string(pem)

		default:
			return fmt.Errorf("unknown parameter %s", name)
		}
	}

	return nil
}

// pemField returns the field that holds the PEM text for a URL parameter.
func (s *Settings) pemField(name string) *string {
	switch name {
	case paramCA:
		return &s.CA
	case paramCert:
		return &s.Cert
	}
	return &s.Key
}

// URL returns the settings as a URL for ParseURL. It contains secrets, so write it only to files that only their
// owner can read.
func (s Settings) URL() string {
	u := url.URL{Scheme: "amqp"}
	if s.TLS {
		u.Scheme = "amqps"
	}

	head := ""
	if s.User != "" || s.Password != "" {
		head = url.UserPassword(s.User, s.Password).String() + "@"
	}

	query := url.Values{}
	set := func(name, value string, when bool) {
		if when {
			query.Set(name, value)
		}
	}

	set(paramName, s.ServerName, s.ServerName != "")
	set(paramVerify, "verify_none", s.Insecure)
	set(paramQueues, "quorum", s.Quorum)

	for _, name := range []string{paramCA, paramCert, paramKey} {
		set(name, base64.RawURLEncoding.EncodeToString([]byte(*s.pemField(name))), *s.pemField(name) != "")
	}

	text := u.Scheme + "://" + head + strings.Join(s.Addresses, ",") + "/" + url.PathEscape(s.VHost)
	if len(query) > 0 {
		text += "?" + query.Encode()
	}

	return text
}

// String returns the URL without secrets.
func (s Settings) String() string {
	s.Password = ""
	s.Key = ""
	s.Cert = ""
	s.CA = ""
	text := s.URL()

	return strings.Replace(text, ":@", "@", 1)
}

// LogValue returns the URL without secrets, so that slog never logs them.
func (s Settings) LogValue() slog.Value { return slog.StringValue(s.String()) }

// Equal reports whether two settings mean the same broker and account, so that no new connection is needed (MS-41).
func (s Settings) Equal(o Settings) bool {
	a := slices.Clone(s.Addresses)
	b := slices.Clone(o.Addresses)
	slices.Sort(a)
	slices.Sort(b)
	s.Addresses = nil
	o.Addresses = nil

	return slices.Equal(a, b) && s.URL() == o.URL()
}
