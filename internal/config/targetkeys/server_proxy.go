package targetkeys

// These keys say how HTTP clients reach an environment on one server or in a cluster.
const (
	Domain         = "domain"
	Publish        = "publish"
	Web            = "web"
	WebCheck       = "web.check"
	TLSPrefix      = "tls."
	TLSEmail       = "tls.email"
	TLSACME        = "tls.acme"
	TLSRoots       = "tls.acme.roots"
	TLSCertificate = "tls.certificate"
	TLSKey         = "tls.key"
	TrustedProxies = "trusted-proxies"
	Compression    = "compression"
	RequestLog     = "request-log"
)

// These prefixes are followed by an address: a name, a path, or both.
const (
	RoutePrefix    = "route."
	RedirectPrefix = "redirect."
)

var serverProxyKeys = []Key{
	{
		Name:    Domain,
		Type:    Words,
		Example: "shop.example.org",
		Does:    "The names at which visitors reach the application with HTTPS. Without one, a server uses HTTP.",
	},
	{
		Name:    Publish,
		Type:    Words,
		Example: "1883",
		Does:    "Ports that the model publishes, and that are open to everybody. The others stay on the server's loopback.",
	},
	{
		Name:    Web,
		Example: "MACHINE:8080",
		Does:    "What gets the visitors, if the automatic choice is wrong: a machine, its port, both, or `none`.",
	},
	{
		Name:    WebCheck,
		Example: "/",
		Does: "A page that a new container must answer without a server error before it gets visitors. " +
			"`env add` writes `/`. It also works on a container engine and in a cluster, without `one-server`.",
	},
	{
		Name:    RoutePrefix + "<ADDRESS>",
		Example: "SERVICE",
		Does: "The service, or `SERVICE:PORT`, for a name, a path or both: `route.api.example.org = api`, " +
			"`route./admin = admin`. With `strip-prefix` after it, the service does not see that path.",
	},
	{
		Name:    RedirectPrefix + "<ADDRESS>",
		Example: "example.org",
		Does: "Where a name, a path or both are redirected to: `redirect.www.example.org = example.org`, " +
			"`redirect./old = /new`. The redirect is permanent, unless `temporary` follows.",
	},
	{
		Name:    Compression,
		Default: "true",
		Example: "false",
		Values:  boolValues,
		Does:    "Whether the proxy compresses text responses with gzip.",
	},
	{
		Name:    RequestLog,
		Default: "true",
		Example: "false",
		Values:  boolValues,
		Does:    "Whether the proxy logs each request, for `roboconf logs --requests`.",
	},
	{Name: TLSEmail, Type: Email, Example: "ops@example.org", Does: "The contact for the certificate authority."},
	{
		Name:    TLSACME,
		Type:    URL,
		Default: "https://acme-v02.api.letsencrypt.org/directory",
		Does:    "The ACME directory of the certificate authority. No other one is asked.",
	},
	{
		Name:    TLSRoots,
		Type:    Path,
		Example: "FILE",
		Does:    "A PEM file on the server with the roots that verify the address of a private authority.",
	},
	{
		Name:    TLSCertificate,
		Type:    Path,
		Example: "FILE",
		Does:    "A PEM file on the server with your own certificate and its chain, in place of ACME.",
	},
	{Name: TLSKey, Type: Path, Example: "FILE", Does: "The PEM file with the key of that certificate."},
	{
		Name:    TrustedProxies,
		Type:    Words,
		Example: "203.0.113.0/24",
		Does:    "The addresses and networks of proxies in front of the server, whose `X-Forwarded-*` headers count.",
	},
}
