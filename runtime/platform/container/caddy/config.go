package caddy

import (
	"cmp"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"net/url"
	"os"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/platform/container/front"
	"github.com/roboconf/workbench/runtime/platform/ingress"
)

// siteFile is the file of one application. Its first line has it as JSON, for the proxy and all managers. The rest
// tells Caddy which certificates to get.
type siteFile front.Site

func (f siteFile) index(name string) int {
	return slices.IndexFunc(f.Hosts, func(h front.Host) bool { return h.Name == name })
}

// opens reports whether the proxy listens on a port for the site.
func (f siteFile) opens(port uint16) bool { return slices.Contains(front.Site(f).Ports(), port) }

// keeping returns a site that also has the other names of a former one, its trusted proxies, and the certificates that
// an authority has yet to replace.
func (f siteFile) keeping(previous siteFile) siteFile {
	f.Hosts = slices.Clone(f.Hosts)
	for _, h := range previous.Hosts {
		served := cmp.Or(h.Former, h.Pair) // a manager may have ended during a change
		if at := f.index(h.Name); at < 0 {
			f.Hosts = append(f.Hosts, h)
		} else if f.Hosts[at].Directory != "" && f.Hosts[at].Pair != served {
			f.Hosts[at].Former = served
		}
	}

	for _, network := range previous.Trusted {
		if !slices.Contains(f.Trusted, network) {
			f.Trusted = append(slices.Clip(f.Trusted), network)
		}
	}

	return f
}

// conflicts says which names other sites have.
func (f siteFile) conflicts(all map[string]siteFile) (list []i18n.Text) {
	for _, h := range f.Hosts {
		for _, other := range all { // at most one has it
			switch {
			case other.ID == f.ID || other.index(h.Name) < 0:
			case h.Name == "":
				list = append(list,
					i18n.Textf("%s has the address of this server already; give one of the two a domain",
						other.Owner))
			default:
				list = append(list,
					i18n.Textf("%s has %s on this server already; choose another domain", other.Owner, h.Name))
			}
		}
	}

	return list
}

// parseSites reads the first lines of the files, and returns the sites by id.
func parseSites(lines string) (map[string]siteFile, error) {
	all := map[string]siteFile{}
	list, err := front.ParseSites(lines)
	for _, site := range list {
		all[site.ID] = siteFile(site)
	}

	return all, err
}

// An explicit issuer replaces the default ones, and test_dir the staging directory of Let's Encrypt for retries.
const acmeText = `	tls {
		issuer acme {
			dir %[1]s
			test_dir %[1]s
			%s
			%s
		}
	}
`

// text returns the site as a Caddyfile; "" if it has no host. Each host has a block, so that Caddy refuses one that two
// managers add at the same time.
func (f siteFile) text() string {
	if f.Hosts == nil {
		return ""
	}

	option := func(name, value string) string {
		if value == "" {
			return ""
		}
		return name + " " + value
	}

	head, _ := json.Marshal(f) // it has only texts
	var b strings.Builder
	fmt.Fprintf(&b, "# %s\n", head)
	for _, h := range f.Hosts {
		fmt.Fprintf(&b, "http://%s {\n\tbind unix//run/http.sock\n}\n", cmp.Or(h.Name, "unnamed"))
		if h.Directory != "" {
			issuer := fmt.Sprintf(acmeText, h.Directory, option("email", h.Email), option("trusted_roots", h.Roots))
			fmt.Fprintf(&b, "https://%s {\n%s}\n", h.Name, issuer)
		}
	}

	return b.String()
}

// wanted returns the site for some settings, and the PEM file that it needs in the volume.
func (s Site) wanted(with ingress.Settings) (f siteFile, pem []byte, err error) {
	f = siteFile{Version: front.Format, ID: s.id(), Owner: s.Owner, Trusted: with.Trusted}
	h := front.Host{Directory: with.Directory, Email: with.Email}
	switch {
	case with.Names == nil:
		f.Hosts = []front.Host{{}}

	case with.Certificate != "":
		if pem, err = readPair(with, time.Now()); err != nil {
			return f, nil, i18n.Errorf("use the certificate %s of the server: %w", with.Certificate, err)
		}
		h = front.Host{Pair: front.Pair{Certificate: s.pemFile(pem), Key: s.pemFile(pem)}}

	case with.Roots != "":
		if pem, err = os.ReadFile(with.Roots); err == nil && !x509.NewCertPool().AppendCertsFromPEM(pem) {
			err = i18n.Errorf("it has no certificate in the format PEM")
		}

		if err != nil {
			return f, nil, i18n.Errorf("use the certificate %s of the server: %w", with.Roots, err)
		}

		h.Roots = s.pemFile(pem)
	}

	for _, h.Name = range with.Names {
		f.Hosts = append(f.Hosts, withStorage(h))
	}

	return f, pem, nil
}

var unsafeInStorage = regexp.MustCompile(`[^\w@.-]`)

// withStorage adds the files that Caddy writes for a name (certmagic: ACMEIssuer.issuerKey, KeyBuilder,
// distributedSolver.challengeTokensKey).
func withStorage(h front.Host) front.Host {
	u, err := url.Parse(h.Directory)
	if err != nil || h.Directory == "" { // Caddy refuses the former
		return h
	}

	issuer := strings.TrimSuffix(u.Host+"-"+strings.Trim(strings.ReplaceAll(u.Path, "/", "-"), "-"), "-")
	issuer = strings.NewReplacer(" ", "_", "+", "_plus_", ":", "-", "..", "").Replace(strings.ToLower(issuer))
	issuer = unsafeInStorage.ReplaceAllString(issuer, "")
	base := fmt.Sprintf("/data/caddy/certificates/%s/%s/%[2]s", issuer, h.Name)
	h.Pair = front.Pair{Certificate: base + ".crt", Key: base + ".key"}
	h.Challenge = fmt.Sprintf("/data/caddy/acme/%s/challenge_tokens/%s.json", issuer, h.Name)

	return h
}

// pemFile names a file by its content, so that a renewed certificate is another site.
func (s Site) pemFile(pem []byte) string {
	return fmt.Sprintf("/data/files/%s-%.16x.pem", s.id(), sha256.Sum256(pem))
}

// readPair returns the user's certificate with its key, if they are valid for all names.
func readPair(with ingress.Settings, now time.Time) ([]byte, error) {
	certificate, err := os.ReadFile(with.Certificate)
	if err != nil {
		return nil, err
	}

	key, err := os.ReadFile(with.Key)
	if err != nil {
		return nil, err
	}

	pair, err := tls.X509KeyPair(certificate, key)
	for k := 0; err == nil && k < len(with.Names); k++ {
		err = checkLeaf(pair.Leaf, with.Names[k], now)
	}

	return slices.Concat(certificate, []byte("\n"), key), err
}

func checkLeaf(leaf *x509.Certificate, name string, now time.Time) error {
	if now.After(leaf.NotAfter) {
		return i18n.Errorf("the certificate expired on %s", leaf.NotAfter.Format(time.DateOnly))
	}
	return leaf.VerifyHostname(name)
}
