package external

import (
	"cmp"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/diag"
)

// defaultPorts maps URL schemes to their default ports, as listed in IANA's registry of service names. Redis uses the
// same port with TLS.
var defaultPorts = map[string]string{
	"postgresql": "5432", "postgres": "5432", "mysql": "3306", "redis": "6379", "rediss": "6379", "memcached": "11211",
	"amqp": "5672", "amqps": "5671", "mqtt": "1883", "mqtts": "8883", "ldap": "389", "ldaps": "636",
}

// parseURL returns the values that a URL gives to the variables of a binding, by local name, or why it is refused. No
// reason repeats the URL, because it may contain a password.
func parseURL(text string, schemes []string) (values map[string]string, reason diag.Phrase) {
	// net/url refuses braces, so each reference to a secret is temporarily replaced by a word.
	word := "secret"
	refs := []string(nil)
	for strings.Contains(text, word) {
		word += "x"
	}

	plain := model.ReplaceSecretRefs(text, func(r model.SecretRef) string {
		refs = append(refs, word+strconv.Itoa(len(refs))+word, r.String())
		return refs[len(refs)-2]
	})

	restore := strings.NewReplacer(refs...).Replace

	u, err := url.Parse(plain)
	if err != nil || u.Scheme == "" || u.Hostname() == "" || strings.ContainsAny(plain, " #{}") ||
		strings.Contains(text, "${random:") || strings.Contains(text, "$(") {
		return nil, diag.Say("write a URL such as %s", schemes[0]+"://USER:${secret:NAME}@HOST:PORT/NAME")
	}

	password, _ := u.User.Password()
	password = cmp.Or(password, u.Query().Get("password"))

	port := cmp.Or(u.Port(), defaultPorts[u.Scheme])
	isSecret := func(value string) bool {
		return value == "" || (slices.Contains(refs, value) && strings.HasPrefix(value, word))
	}
	switch n, _ := strconv.Atoi(port); {
	case !slices.Contains(schemes, u.Scheme):
		return nil, diag.Say("this binding needs a URL that begins with %s", schemes[0]+"://")
	case !isSecret(password) || !isSecret(u.Query().Get("password")):
		return nil, diag.Say("a password does not belong in a file; write ${secret:NAME} in its place")
	case strings.Contains(u.Host, word):
		return nil, diag.Say("the host cannot be a secret")
	case n < 1 || n > 65535:
		return nil, diag.Say("write a port from 1 to 65535 after the host")
	}

	return map[string]string{
		"url":      text,
		"ip":       u.Hostname(),
		"port":     port,
		"user":     restore(u.User.Username()),
		"password": restore(password),
		"database": restore(strings.TrimPrefix(u.Path, "/")),
	}, diag.Phrase{}
}

// schemesOf returns the URL schemes that can replace a binding. The binding's own scheme comes first, followed by its
// TLS variant and by the narrowest facets of the binding, such as postgres.
func schemesOf(app *model.Application, path string, i *model.Instance) []string {
	g := app.Graph
	exports := model.ResolvedExports(g, path, i, "", model.FinderOf(app.Instances))
	own, _, _ := strings.Cut(exports[model.Referred(i.Component, exports, "url")].Value.Text, "://")
	schemes := []string{own, own + "s"}
	for _, f := range g.FacetsOf(g.Component(i.Component)) {
		if defaultPorts[f.Name] != "" {
			schemes = append(schemes, f.Name)
		}
	}

	return schemes
}
