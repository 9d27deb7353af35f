package load

import (
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/model/properties"
)

var (
	// substitution matches ${NAME}, with its default if it has one, and {{name}}.
	substitution = regexp.MustCompile(`\$\{\w+(?::?-([^{}]*)|[^{}]*)\}|\{\{[^{}]*\}\}`)
	// hostInAddress matches SCHEME://USER@HOST, @HOST/ and HOST:PORT.
	hostInAddress = regexp.MustCompile(`://(?:[^/]*@)?([\w.-]+)(?:$|[/?]|:[\d$]*(?:$|[/?]))|@([\w.-]+)[:/]|` +
		`^([\w.-]+):(?:\d+|\$\w*)(?:$|/)`)
	bareHost = regexp.MustCompile(`^[\w.-]+$`)
	// hostSetting matches the variables and options whose value is a host. Others may have the same word, as in
	// POSTGRES_USER=postgres.
	hostSetting = regexp.MustCompile(
		`(host|hostname|server|addr|address|url|uri|endpoint|broker|node|seed|upstream|replicaof|slaveof)(e?s)?$|^-h$`)
	// callerSetting matches the variables and options that list the hosts which may call the program.
	callerSetting = regexp.MustCompile(`allow|trusted|origin|cors|no_proxy|virtual_host|vhost|advertise`)
)

// caddyLabel matches the labels of caddy-docker-proxy, such as caddy_1.reverse_proxy.
var caddyLabel = regexp.MustCompile(`^caddy(_\d+)?\.(.*\.)?(reverse_proxy|php_fastcgi)`)

// routingProxy returns the proxy that the labels or the variables of an image ask for requests.
func routingProxy(spec *image.Spec) model.Proxy {
	labels := spec.Family(image.KeyLabel)
	names := slices.Sorted(maps.Keys(labels))
	isTraefikLabel := func(name string) bool { return strings.HasPrefix(name, "traefik.") }
	hasVariable := func(name string) bool {
		return spec.Values[image.KeyEnv+name] != "" || slices.Contains(spec.List(image.KeyEnvPass), name)
	}

	switch {
	case slices.ContainsFunc(names, isTraefikLabel) && !strings.EqualFold(labels["traefik.enable"], "false"):
		return model.Traefik
	case slices.ContainsFunc(names, caddyLabel.MatchString):
		return model.CaddyDockerProxy
	case hasVariable("VIRTUAL_HOST"), hasVariable("VIRTUAL_HOST_MULTIPORTS"):
		return model.NginxProxy
	}

	return model.NoProxy
}

// readUpstreams returns the hosts that model.UpstreamsFile lists for each component. It returns nil if the file is
// missing or cannot be read, because the hosts are only guesses.
func (l *loader) readUpstreams() map[string][]string {
	name := l.folder.path(model.UpstreamsFile)
	if !l.Has(name) {
		return nil
	}

	text, err := l.folder.read(name)
	if err != nil {
		return nil
	}

	hosts := map[string][]string{}
	for _, e := range properties.Parse(text).Entries {
		hosts[e.Key] = image.Items(strings.ToLower(e.Value))
	}

	return hosts
}

// namedHosts returns the hosts that the command and the environment of an image mention, together with its upstreams,
// sorted and separated by spaces. This is the value of Traits.Hosts.
func namedHosts(spec *image.Spec, upstreams []string) string {
	hosts := hostsIn("", spec.Values[image.KeyEntrypoint]+" "+spec.Values[image.KeyCommand])
	hosts = append(hosts, upstreams...)

	env := spec.Family(image.KeyEnv)
	for _, key := range slices.Sorted(maps.Keys(env)) {
		hosts = append(hosts, hostsIn(strings.ToLower(key), env[key])...)
	}

	slices.Sort(hosts)
	return strings.Join(slices.Compact(hosts), " ")
}

// hostsIn returns the words in the value of a variable, or in a command, that are in the position of a host name.
func hostsIn(variable, value string) (hosts []string) {
	if callerSetting.MatchString(variable) {
		return nil
	}

	value = substitution.ReplaceAllStringFunc(strings.ToLower(value), func(found string) string {
		if fallback := substitution.FindStringSubmatch(found)[1]; fallback != "" {
			return fallback
		}
		return "$"
	})

	before := ""
	onlyHosts := hostSetting.MatchString(variable) && !strings.Contains(value, "=")
	separates := func(r rune) bool { return strings.ContainsRune(" \t\n,;=&\"'[]()", r) }
	for word := range strings.FieldsFuncSeq(value, separates) {
		isOption := strings.HasPrefix(before, "-") || strings.Contains(value, before+"=")
		switch address := hostInAddress.FindStringSubmatch(word); {
		case isOption && callerSetting.MatchString(before):
		case address != nil:
			hosts = append(hosts, strings.Join(address[1:], ""))
		case (onlyHosts || (isOption && hostSetting.MatchString(before))) && bareHost.MatchString(word):
			hosts = append(hosts, word)
		}
		before = word
	}

	return hosts
}
