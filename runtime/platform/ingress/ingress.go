// Package ingress decides how visitors reach an application on one server or in a cluster.
package ingress

import (
	"cmp"
	"context"
	"fmt"
	"net/netip"
	"path"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/internal/config/webrules"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/runtime/api"
)

// These are the ports of the proxy.
const (
	HTTPPort  = 80
	HTTPSPort = 443
)

// Provider is a platform.Provider that has a proxy.
type Provider interface {
	// Site returns the configuration of an application in that proxy.
	Site(app string) Site
}

// ServerProvider is the Provider of one server.
type ServerProvider interface {
	Provider
	// Gateway returns the address from which the proxy connects to machines.
	Gateway() netip.Addr
	// RemoveCertificates removes the data of the proxy, unless it still serves an application.
	RemoveCertificates(ctx context.Context) error
}

// Site is the configuration of one application in the proxy of its server.
type Site interface {
	Upkeep
	Traffic

	// Review returns the reasons why Serve would fail. It changes nothing.
	Review(ctx context.Context, s Settings) ([]i18n.Text, error)
	// Serve applies the settings, and returns when each name has its certificate. After an error, the site is
	// unchanged. It may be called repeatedly.
	Serve(ctx context.Context, s Settings) error
	// Drain waits until the proxy has no request in progress on a server, but no longer than limit.
	Drain(ctx context.Context, server netip.AddrPort, limit time.Duration) error
	// Visit requests a page through the proxy, and returns the status of the response.
	Visit(ctx context.Context, url string) (int, error)
	// Remove removes the site. If it was the last site, it also removes the proxy.
	Remove(ctx context.Context) error
}

// Port is a port of the server.
type Port struct {
	Number   uint16
	Protocol string
}

func (p Port) String() string {
	return strings.TrimSuffix(fmt.Sprintf("%d/%s", p.Number, p.Protocol), "/tcp")
}

// Settings are the keys of an environment that concern its visitors.
type Settings struct {
	// Names and Rules are those of webrules.Site. Without names, the site uses plain HTTP.
	Names   []string
	Rules   []webrules.Rule
	Publish []Port
	Web     string
	// CheckPath is the page to check, see program.Page. It is empty if there is no check.
	CheckPath        string
	Directory, Email string
	// Roots, Certificate and Key are paths of files on the server.
	Roots            string
	Certificate, Key string
	Trusted          []netip.Prefix

	NoCompression, NoRequestLog bool
	// InCluster is set if the proxy is behind the ingress controller of a cluster.
	InCluster bool

	// SkipUnknownRoutes is set for an earlier release, which may lack the service of a later route.
	SkipUnknownRoutes bool
}

// siteKeys are the keys that Site.Serve applies, besides routes and redirects.
var siteKeys = []string{
	targetkeys.Domain, targetkeys.TLSEmail, targetkeys.TLSACME, targetkeys.TLSRoots, targetkeys.TLSCertificate,
	targetkeys.TLSKey, targetkeys.TrustedProxies, targetkeys.Compression, targetkeys.RequestLog, clusterKey,
}

// SiteKeys returns those among the keys of an environment that Site.Serve applies.
func SiteKeys(all map[string]string) map[string]string {
	keys := map[string]string{}
	for key, value := range all {
		// Only with none does the key web concern the proxy. Its other values change machines.
		if slices.Contains(siteKeys, key) || webrules.IsRuleKey(key) || (key == targetkeys.Web && value == noWeb) {
			keys[key] = value
		}
	}

	return keys
}

var (
	pagePath = regexp.MustCompile(`^/([\w.:/@+=?&~,-]|%[0-9a-fA-F]{2})*$`)
	// plainWord matches a text without any character that has a meaning in the configuration of the proxy.
	plainWord = regexp.MustCompile(`^[\w.:/@+=?&%~\[\]-]*$`)
)

// Read parses the result of KeysOf.
func Read(keys map[string]string) (s Settings, err error) {
	s = Settings{
		Web:         keys[targetkeys.Web],
		Email:       keys[targetkeys.TLSEmail],
		Roots:       keys[targetkeys.TLSRoots],
		Directory:   cmp.Or(keys[targetkeys.TLSACME], targetkeys.Default(targetkeys.Server, targetkeys.TLSACME)),
		Certificate: keys[targetkeys.TLSCertificate],
		Key:         keys[targetkeys.TLSKey],
		InCluster:   keys[clusterKey] != "",
	}

	s.CheckPath = keys[targetkeys.WebCheck]
	if s.CheckPath != "" && !pagePath.MatchString(s.CheckPath) {
		return s, i18n.Errorf("web.check: %q is not a path such as / or /health", s.CheckPath)
	}

	parse := webrules.Parse
	if s.InCluster {
		parse = webrules.ParseForCluster
	}

	site, mistakes := parse(keys)
	if len(mistakes) > 0 {
		return s, i18n.Errorf("%s: %s", mistakes[0].Key, diag.Translatable(mistakes[0].Reason.In))
	}

	s.Names = site.Names
	s.Rules = site.Rules
	s.NoCompression = strings.EqualFold(keys[targetkeys.Compression], "false")
	s.NoRequestLog = strings.EqualFold(keys[targetkeys.RequestLog], "false")

	for _, item := range targetkeys.Items(keys[targetkeys.Publish]) {
		p, err := model.ParsePublishedPort(item)
		if err != nil || strings.Contains(item, ":") {
			return s, i18n.Errorf("publish: %q is not a port such as 1883 or 5353/udp", item)
		}

		isProxyPort := p.Machine == HTTPPort || p.Machine == HTTPSPort
		if p.Protocol == "tcp" && isProxyPort {
			return s, i18n.Errorf("publish: port %s belongs to the proxy; use the key web to choose what "+
				"receives its traffic",
				item)
		}

		s.Publish = append(s.Publish, Port{p.Machine, p.Protocol})
	}

	for _, item := range targetkeys.Items(keys[targetkeys.TrustedProxies]) {
		network := ParseNetwork(item)
		if !network.IsValid() {
			return s, i18n.Errorf("trusted-proxies: %q is not an address or network such as 203.0.113.0/24", item)
		}

		s.Trusted = append(s.Trusted, network)
	}

	return s, s.checkTLS()
}

// ParseNetwork parses a network or a single address. It returns the zero value for any other text.
func ParseNetwork(text string) netip.Prefix {
	if address, err := netip.ParseAddr(text); err == nil {
		return netip.PrefixFrom(address, address.BitLen())
	}

	network, _ := netip.ParsePrefix(text)

	return network
}

// checkTLS returns an error if the settings for certificates are incomplete or malformed.
func (s Settings) checkTLS() error {
	for _, file := range []string{s.Roots, s.Certificate, s.Key} {
		if file != "" && !path.IsAbs(file) {
			return i18n.Errorf("%s is a file of the server, so its path must begin with /", file)
		}
	}

	switch {
	case (s.Certificate == "") != (s.Key == ""), s.Certificate != "" && s.Names == nil:
		return i18n.Errorf("your own certificate needs all of domain, tls.certificate and tls.key")
	case !strings.HasPrefix(s.Directory, "https://") || !plainWord.MatchString(s.Directory):
		return i18n.Errorf("tls.acme: %q is not an address such as https://ca.example.org/directory", s.Directory)
	case !plainWord.MatchString(s.Email):
		return i18n.Errorf("tls.email: %q is not a plain address such as ops@example.org", s.Email)
	}

	return nil
}

// URL returns the address of the application on a server.
func (s Settings) URL(server string) string {
	if s.Names != nil {
		return "https://" + s.Names[0] + "/"
	}
	return api.EndpointAt(server, HTTPPort, HTTPPort, "tcp")
}

// Ports returns the ports that the proxy opens for the application.
func (s Settings) Ports() []uint16 {
	if s.Names == nil {
		return []uint16{HTTPPort}
	}
	return []uint16{HTTPPort, HTTPSPort}
}
