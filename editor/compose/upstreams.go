package compose

import (
	"cmp"
	"fmt"
	"io/fs"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/image"
)

var (
	// proxyConfigPath matches the paths at which containers keep the configuration of a proxy.
	proxyConfigPath = regexp.MustCompile(
		`(?i)/(etc|conf|local|bitnami)/(nginx|openresty|caddy|haproxy|traefik|apache2|httpd)(/|$)|Caddyfile|nginx\.conf`)
	// proxyConfigName matches the files in a folder of such a configuration that are not certificates or pages.
	proxyConfigName = regexp.MustCompile(`(?i)^(Caddyfile.*|default|.*\.(conf|cfg|caddy|template|tpl|ya?ml|toml))$`)
	// upstreamDirective matches a directive of nginx, Caddy, HAProxy, Apache or Traefik that names servers, and
	// captures its arguments.
	upstreamDirective = regexp.MustCompile(`(?im)(?:^|[{;])[ \t-]*` +
		`(?:(?:proxy|fastcgi|uwsgi|scgi|grpc)_pass|server(?:-template)?|set[ \t]+\$\w+|` +
		`reverse_proxy|php_fastcgi|to|ProxyPass(?:Match)?|url[ \t]*[:=]|address[ \t]*[:=])[ \t]+([^;#\n]+)`)
	// upstreamHost captures the host in an argument such as http://api:8000/v1.
	upstreamHost = regexp.MustCompile(`^(?:[a-z0-9]+://)?([\w.-]+)(?:$|[:/$])`)
)

// The limits keep a large folder that happens to be mounted at such a path from slowing down the conversion.
const (
	maxProxyConfigFiles = 50
	maxProxyConfigSize  = 256 << 10
)

const upstreamsHeader = `# The services that the configuration of each proxy names. The diagram and the simulations use them.
`

// addUpstreamsFile writes which services the proxies forward requests to, unless depends_on says so already. The model
// needs its own list, because it is loaded without the files of the project.
func (c *conversion) addUpstreamsFile() {
	var lines strings.Builder
	for _, s := range c.services {
		if names := c.upstreamsOf(s); len(names) > 0 {
			fmt.Fprintf(&lines, "%s = %s\n", s.component, strings.Join(names, ", "))
		}
	}

	if lines.Len() > 0 {
		c.addFile(model.UpstreamsFile, upstreamsHeader+lines.String())
	}
}

// upstreamsOf returns the names of the services that the proxy configuration of a service mentions, and that it does
// not import from.
func (c *conversion) upstreamsOf(s *service) (names []string) {
	var hosts []string
	for _, text := range c.proxyConfigs(s) {
		hosts = append(hosts, upstreamHosts(text)...)
	}

	if s.program != nil && !s.isJob {
		hosts = append(hosts, c.calledServices(s.program)...)
	}

	if hosts == nil {
		return nil
	}

	isMentioned := func(alias string) bool { return slices.Contains(hosts, strings.ToLower(alias)) }
	for _, other := range c.services {
		isImported := slices.ContainsFunc(s.imports, func(d dependency) bool { return d.service == other })
		aliases := append(c.networkAliases(other), aliasesInNetworks(other)...)
		if other != s && !isImported && slices.ContainsFunc(aliases, isMentioned) {
			names = append(names, other.Name)
		}
	}

	return names
}

// upstreamHosts returns the words in the configuration of a proxy that are in the position of a server, in lower case.
func upstreamHosts(config string) (hosts []string) {
	for _, directive := range upstreamDirective.FindAllStringSubmatch(config, -1) {
		for word := range strings.FieldsSeq(strings.ToLower(directive[1])) {
			if host := upstreamHost.FindStringSubmatch(strings.Trim(word, `"'`)); host != nil {
				hosts = append(hosts, host[1])
			}
		}
	}

	return hosts
}

// proxyConfigs returns the texts that a service gets as the configuration of a proxy: through mounts, through configs,
// or through COPY in its Dockerfile.
func (c *conversion) proxyConfigs(s *service) (texts []string) {
	for _, mount := range s.mounts {
		v, err := image.ParseVolume(mount)
		if err == nil && strings.HasPrefix(v.Source, ".") && proxyConfigPath.MatchString(v.Target) {
			texts = append(texts, c.readProxyConfig(filepath.Join(c.source.Root, v.Source))...)
		}
	}

	for _, use := range s.Configs {
		if proxyConfigPath.MatchString(use.Target) {
			texts = append(texts, c.project.Configs[use.Source].Content)
		}
	}

	d, _ := c.serviceDockerfile(s)
	if d == nil {
		return texts
	}

	_, context := c.recipePath(cmp.Or(s.Build.Context, "."))
	for _, copied := range d.copies {
		if context != "" && proxyConfigPath.MatchString(copied.target) {
			texts = append(texts, c.readProxyConfig(filepath.Join(context, copied.source))...)
		}
	}

	return texts
}

// readProxyConfig returns the text of a file, or those of the configuration files in a folder. It skips what is outside
// of the project or cannot be read, because the result only adds guesses.
func (c *conversion) readProxyConfig(start string) (texts []string) {
	if !filepath.IsLocal(relativePath(c.source.Root, start)) {
		return nil
	}

	_ = filepath.WalkDir(start, func(file string, entry fs.DirEntry, err error) error {
		if err != nil || len(texts) == maxProxyConfigFiles {
			return fs.SkipAll
		}

		if file != start && !proxyConfigName.MatchString(entry.Name()) {
			return nil
		}

		if info, err := entry.Info(); err != nil || !info.Mode().IsRegular() || info.Size() > maxProxyConfigSize {
			return nil
		}

		c.source.willRead(file)

		if text, err := readText(file); err == nil {
			texts = append(texts, text)
		}

		return nil
	})

	return texts
}
