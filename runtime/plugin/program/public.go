package program

import (
	"cmp"
	"maps"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/model"
)

// The tags that describe how visitors reach the application. A variable is unset if one of its tags has no value.
const (
	// PublicOrigins lists the origins of the application, separated by commas. It is also the name of the machine's
	// variable from which the other tags are derived.
	PublicOrigins = "ROBOCONF_PUBLIC_ORIGINS"
	// PublicURL is the first origin.
	PublicURL = "ROBOCONF_PUBLIC_URL"
	// PublicHosts lists the host names of the origins, separated by commas.
	PublicHosts = "ROBOCONF_PUBLIC_HOSTS"
	// PublicHTTPS is true under HTTPS, and false in a lab. Elsewhere it has no value, so that no protection is
	// turned off.
	PublicHTTPS = "ROBOCONF_PUBLIC_HTTPS"
	// Proxied is true if only a proxy can reach the program, so that X-Forwarded-* headers cannot be forged, and false
	// otherwise. It can also open a section, as in a template.
	Proxied = "ROBOCONF_PROXIED"
)

// OriginsSetting names the variable with which the user replaces PublicOrigins.
const OriginsSetting = "APPLICATION_ORIGINS"

// ForwardedVariable is "*" on a machine that only a proxy can reach. Gunicorn and uvicorn read it too.
const ForwardedVariable = "FORWARDED_ALLOW_IPS"

var (
	publicTags = []string{PublicOrigins, PublicURL, PublicHosts, PublicHTTPS, Proxied}
	// proxiedSection matches a value that only applies with a proxy (#) or without one (^).
	proxiedSection = regexp.MustCompile(`^\{\{([#^])` + Proxied + `\}\}(.*)\{\{/` + Proxied + `\}\}$`)
	// labSection matches a value that only applies in a lab.
	labSection = regexp.MustCompile(`^\{\{#` + LabVariable + `\}\}(.*)\{\{/` + LabVariable + `\}\}$`)
)

// PublicTagsIn returns the names of the tags in a value that describe how visitors reach the application.
func PublicTagsIn(value string) (names []string) {
	if proxiedSection.MatchString(value) {
		names = append(names, Proxied)
	}

	for _, tag := range model.VariableTags(value) {
		if slices.Contains(publicTags, tag.Name) {
			names = append(names, tag.Name)
		}
	}

	return names
}

// publicValues returns the values of the public tags. The user's variables override those of the machine.
func (p Program) publicValues(machine []string) map[string]string {
	vars := map[string]string{}
	for _, v := range slices.Concat(machine, p.Env) {
		name, value, _ := strings.Cut(v, "=")
		vars[name] = value
	}

	maps.Copy(vars, p.Configured)
	values := map[string]string{Proxied: strconv.FormatBool(vars[ForwardedVariable] == "*")}
	if vars[LabVariable] == "true" {
		values[LabVariable] = "true"
	}

	var origins, hosts []string
	for item := range strings.SplitSeq(cmp.Or(p.Configured[OriginsSetting], vars[PublicOrigins]), ",") {
		if u, err := url.Parse(strings.TrimSpace(item)); err == nil && u.Host != "" {
			origins = append(origins, u.Scheme+"://"+u.Host)
			hosts = append(hosts, strings.TrimSuffix(u.Host, ":"+u.Port()))
		}
	}

	if origins == nil {
		return values
	}

	values[PublicURL] = origins[0]
	values[PublicOrigins] = strings.Join(origins, ",")
	values[PublicHosts] = strings.Join(hosts, ",")

	isSecure := strings.HasPrefix(origins[0], "https:")
	if isSecure || vars[LabVariable] == "true" {
		values[PublicHTTPS] = strconv.FormatBool(isSecure)
	}

	return values
}

// applyPublic returns the value of a variable without its section, and whether the program gets the variable.
func (p Program) applyPublic(variable, value string, public map[string]string) (_ string, applies bool) {
	if section := labSection.FindStringSubmatch(value); section != nil {
		if public[LabVariable] != "true" {
			return "", false
		}
		value = section[1]
	}

	if section := proxiedSection.FindStringSubmatch(value); section != nil {
		if wantsProxy := section[1] == "#"; strconv.FormatBool(wantsProxy) != public[Proxied] {
			return "", false
		}
		value = section[2]
	}

	isUnknown := func(tag model.VariableTag) bool {
		return slices.Contains(publicTags, tag.Name) && public[tag.Name] == ""
	}

	return value, !slices.ContainsFunc(p.references(variable, value), isUnknown)
}
