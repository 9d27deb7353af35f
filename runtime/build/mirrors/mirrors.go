// Package mirrors turns the settings with which the user's tools download packages into files for a step of a build.
//
// Those are mirrors, proxies, credentials and certificates. One of the files is a script that the shell of the step
// reads. It exports variables, and writes the files of the tools into memory. Settings about anything else, such as
// paths of this host, are left out.
package mirrors

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"net/netip"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/docker/aptconfig"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/textfile"
)

// Host says where the settings are.
type Host struct {
	Env  []string // as NAME=VALUE
	Root string   // the folder that has etc
	// Apt returns the settings of apt for a folder of the container; nil for none.
	Apt func(ctx context.Context, dir string) (*aptconfig.Config, error)
}

// ThisHost returns where this process finds the settings.
func ThisHost() Host { return Host{Env: os.Environ(), Root: "/", Apt: aptconfig.FromHost} }

// Settings are those of one user.
type Settings struct {
	// Proxy has the usual variables for proxies, in both letter cases.
	Proxy map[string]string
	// Loopback has the mirrors and proxies that only this host reaches, such as "127.0.0.1:3128".
	Loopback []string
	// Servers has SCHEME://HOST of all mirrors and proxies.
	Servers []string
	// Credentials are the passwords and tokens, which no log may show.
	Credentials []string

	root   string
	env    map[string]string
	vars   map[string]string // for the step
	files  map[string]string // below memory
	lines  []string          // further commands of the script
	hosts  []string          // of the mirrors
	logins []login
	certs  certificates
	apt    *aptconfig.Config
	errs   []error
}

// Read returns the settings of a host for the project in a folder. A file that its tool would refuse is an error.
func Read(ctx context.Context, h Host, project string) (*Settings, error) {
	s := &Settings{
		Proxy: map[string]string{},
		root:  h.Root,
		env:   map[string]string{},
		vars:  map[string]string{},
		files: map[string]string{},
	}

	for _, item := range h.Env {
		name, value, _ := strings.Cut(item, "=")
		s.env[name] = value
	}

	s.readProxy()
	s.readCertificates()
	s.readPip()
	s.readUV()
	s.readNpm()
	s.readGo()
	s.readMaven(project)
	s.readNetrc()

	if h.Apt != nil {
		apt, err := h.Apt(ctx, aptDir)
		if err != nil {
			return nil, err
		}
		s.apt = apt.ForBuild(bundleFile)
		s.addresses(s.apt.Addresses()...)
	}

	s.Loopback = slices.Compact(slices.Sorted(slices.Values(s.Loopback)))
	slices.SortFunc(s.Credentials, func(a, b string) int { return len(b) - len(a) }) // one may begin with another
	return s, errors.Join(s.errs...)
}

// readProxy reads the variables of proxies. Tools differ in the letter case that they read.
func (s *Settings) readProxy() {
	for _, name := range []string{"http_proxy", "https_proxy", "all_proxy", "no_proxy"} {
		upper := strings.ToUpper(name)
		value := s.first(name, upper)
		if value == "" {
			continue
		}

		if name != "no_proxy" {
			value = s.proxy(value)
		}

		s.Proxy[name] = value
		s.Proxy[upper] = value
	}

	maps.Copy(s.vars, s.Proxy)
}

// proxy returns the URL of a proxy, whose scheme may be left out, and notes its address.
func (s *Settings) proxy(value string) string {
	if !strings.Contains(value, "://") {
		value = "http://" + value
	}
	s.addresses(value)
	return value
}

// first returns the first of some variables that is not empty.
func (s *Settings) first(names ...string) string {
	for _, name := range names {
		if s.env[name] != "" {
			return s.env[name]
		}
	}
	return ""
}

// set exports a variable unless its value is empty.
func (s *Settings) set(name, value string) {
	if value != "" {
		s.vars[name] = value
	}
}

// home returns a path below the home folder; "" without one.
func (s *Settings) home(name string) string {
	if s.env["HOME"] == "" {
		return ""
	}
	return filepath.Join(s.env["HOME"], name)
}

// config returns a path below the folder for the settings of the user.
func (s *Settings) config(name string) string {
	if dir := s.env["XDG_CONFIG_HOME"]; dir != "" {
		return filepath.Join(dir, name)
	}
	return s.home(filepath.Join(".config", name))
}

// system returns an absolute path of the host.
func (s *Settings) system(name string) string { return filepath.Join(s.root, name) }

// text returns the content of a file; "" if the name is empty, or the user has no such file to read.
func (s *Settings) text(name string) string {
	if rest, ok := strings.CutPrefix(name, "~/"); ok {
		name = s.home(rest)
	}

	if info, err := os.Stat(name); err != nil || !info.Mode().IsRegular() {
		return ""
	}

	data, err := os.ReadFile(name)
	if err != nil && !errors.Is(err, fs.ErrPermission) {
		s.errs = append(s.errs, err)
	}

	text, _ := textfile.Decode(data)
	return strings.TrimPrefix(textfile.EndLines(text), "\ufeff")
}

// invalid records that a file cannot be parsed. The error of a parser is left out, because it may quote a password.
func (s *Settings) invalid(name, format string) {
	s.errs = append(s.errs, i18n.Errorf("%s is not valid %s; correct it", name, format))
}

// bring copies a file of the host, such as the certificate of a client, and returns its path in the step.
func (s *Settings) bring(name string) string {
	if text := s.text(name); text != "" {
		return s.write(fmt.Sprintf("file-%d", len(s.files)), text)
	}
	return ""
}

// write adds a file for the step, and returns its path there.
func (s *Settings) write(name, text string) string {
	s.files[name] = text
	return memory + "/" + name
}

// shortestCredential keeps usual words of a log from being masked.
const shortestCredential = 4

// credential notes a password or token, and returns it.
func (s *Settings) credential(value string) string {
	if len(value) >= shortestCredential {
		s.Credentials = append(s.Credentials, value)
	}
	return value
}

// userInfo matches the scheme of a URL, and its name and password.
var userInfo = regexp.MustCompile(`^([\w+.-]+://)([^@]*(?:@[^@/]*)*)@`)

// parseURL is url.Parse for a password that may have characters such as ^ or %, which pip and npm accept.
func parseURL(text string) (*url.URL, error) {
	u, err := url.Parse(text)
	found := userInfo.FindStringSubmatch(text)
	if err == nil || found == nil {
		return u, err
	}

	info := found[2]
	if plain, err := url.PathUnescape(info); err == nil {
		info = plain
	}

	escaped := strings.NewReplacer("%3A", ":", "+", "%20").Replace(url.QueryEscape(info))
	return url.Parse(found[1] + escaped + "@" + text[len(found[0]):])
}

// addresses notes the credentials in URLs, and whether a build can reach them. It returns those of servers.
func (s *Settings) addresses(texts ...string) (servers []*url.URL) {
	for _, text := range texts {
		u, err := parseURL(text)
		if err != nil || u.Host == "" {
			continue
		}

		if password, _ := u.User.Password(); password != "" {
			_, written, _ := strings.Cut(text[:strings.LastIndex(text, "@")], "://")
			_, written, _ = strings.Cut(written, ":")
			s.credential(password)
			s.credential(written)
		} else {
			s.credential(u.User.Username()) // a token
		}

		ip, _ := netip.ParseAddr(u.Hostname())
		if ip.IsLoopback() || ip.IsUnspecified() || strings.HasSuffix("."+u.Hostname(), ".localhost") {
			s.Loopback = append(s.Loopback, u.Host)
		}

		servers = append(servers, u)
		s.Servers = append(s.Servers, u.Scheme+"://"+u.Host)
	}

	return servers
}

// mirrors notes the URLs of mirrors, and returns them without paths of this host. A name and = may precede a URL.
func (s *Settings) mirrors(texts ...string) (kept []string) {
	for _, text := range texts {
		address := text
		if name, rest, _ := strings.Cut(text, "="); !strings.Contains(name, "/") {
			address = rest
		}

		for _, u := range s.addresses(address) {
			kept = append(kept, text)
			s.hosts = append(s.hosts, u.Host, u.Hostname())
			if password, ok := u.User.Password(); ok { // lock files have the URL without them
				s.logins = append(s.logins, login{u.Hostname(), u.User.Username(), password})
			}
		}
	}

	return kept
}
