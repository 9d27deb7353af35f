package mirrors

import (
	"cmp"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// These patterns match the keys of .npmrc that affect downloads ("config" and "npmrc" in the manual of npm).
var (
	// npmAddressKeyPattern matches the keys for registries, and for the mirrors from which packages download programs.
	npmAddressKeyPattern = regexp.MustCompile(`^((@[^:]+:)?registry|disturl|[\w-]+[_-](mirror|binary[_-]host|binary[_-]site))$`)
	npmSecretKeyPattern  = regexp.MustCompile(`^(//.+:)?(_authToken|_auth|_password)$`)
	npmFileKeyPattern    = regexp.MustCompile(`^//.+:(certfile|keyfile)$`)
	npmPlainKeyPattern   = regexp.MustCompile(
		`^((//.+:)?(username|always-auth)|noproxy|strict-ssl|replace-registry-host|fetch-[a-z-]+)$`)

	npmVariablePattern = regexp.MustCompile(`\$\{(\w+)\??\}`)
)

// readNpm merges the global .npmrc, the user's .npmrc and the npm_config_ variables into one file for the step. pnpm
// and Yarn 1 read that file too.
func (s *Settings) readNpm() {
	fromEnv := map[string]string{}
	for _, name := range slices.Sorted(maps.Keys(s.env)) {
		const prefix = "npm_config_"
		if strings.HasPrefix(strings.ToLower(name), prefix) && len(name) > len(prefix) && s.env[name] != "" {
			key := name[len(prefix):]
			if !strings.HasPrefix(key, "//") { // as loadEnv in @npmcli/config does
				key = strings.ToLower(key[:1] + strings.ReplaceAll(key[1:], "_", "-"))
			}
			fromEnv[key] = s.env[name]
		}
	}

	values := map[string]string{}
	global := cmp.Or(fromEnv["globalconfig"], s.globalNpmrc())
	user := cmp.Or(fromEnv["userconfig"], s.homePath(".npmrc"))
	for _, file := range []string{global, user} {
		maps.Copy(values, parseNpmrc(npmVariablePattern.ReplaceAllStringFunc(s.readText(file), func(
			found string,
		) string {
			return s.env[strings.Trim(found, "${?}")]
		})))
	}

	maps.Copy(values, fromEnv)
	var text strings.Builder
	for _, key := range slices.Sorted(maps.Keys(values)) {
		values[key] = s.convertNpmValue(key, values[key])
		if values[key] != "" {
			quoted, _ := json.Marshal(values[key]) // A string always marshals.
			fmt.Fprintf(&text, "%s=%s\n", key, quoted)
		}
	}

	s.deriveFromNpm(values)

	if s.exports["YARN_NPM_ALWAYS_AUTH"] != "" && values["always-auth"] == "" {
		// Otherwise Yarn 1 sends a token only for scoped packages.
		text.WriteString("always-auth=true\n")
	}

	if text.Len() > 0 {
		// Otherwise the address of the mirror stays in node_modules/.package-lock.json and in logs.
		text.WriteString("omit-lockfile-registry-resolved=true\nlogs-max=0\n")
		s.exportVariable("NPM_CONFIG_USERCONFIG", s.addFile("npmrc", text.String()))
	}
}

// globalNpmrc returns the path of etc/npmrc in the installation of node, or "" if node is not in PATH.
func (s *Settings) globalNpmrc() string {
	for _, dir := range filepath.SplitList(s.env["PATH"]) {
		if node, err := filepath.EvalSymlinks(filepath.Join(dir, "node")); err == nil && filepath.IsAbs(node) {
			return filepath.Join(node, "../../etc/npmrc")
		}
	}
	return ""
}

// convertNpmValue returns the value that an .npmrc key gets in a build, or "" to drop the key. It also records the
// mirror, credential, file or certificate that the value names.
func (s *Settings) convertNpmValue(key, value string) string {
	switch {
	case value == "":
	case npmAddressKeyPattern.MatchString(key):
		return strings.Join(s.recordMirrors(value), "")
	case npmSecretKeyPattern.MatchString(key):
		return s.recordCredential(value)
	case npmFileKeyPattern.MatchString(key):
		return s.copyHostFile(value)
	case npmPlainKeyPattern.MatchString(key):
		return value
	case (key == "proxy" || key == "https-proxy") && value != "null" && value != "false":
		return s.recordProxy(value)
	case key == "cafile":
		s.addCertificatesFrom(value)
	case key == "ca":
		s.certs.addPEM(value)
	}

	return ""
}

// parseNpmrc returns the values in an .npmrc file. The values of a key that ends in [] are joined with newlines (npm's
// package ini).
func parseNpmrc(text string) map[string]string {
	values := map[string]string{}
	for line := range strings.Lines(text) {
		key, value, _ := strings.Cut(line, "=")
		key = strings.TrimSpace(key)
		value = strings.TrimSpace(value)
		if key == "" || key[0] == '#' || key[0] == ';' {
			continue
		}

		if len(value) > 1 && value[0] == '\'' && value[len(value)-1] == '\'' {
			value = value[1 : len(value)-1]
		} else if !strings.HasPrefix(value, `"`) || json.Unmarshal([]byte(value), &value) != nil {
			value = strings.TrimSpace(value[:strings.IndexAny(value+";", ";#")])
		}

		if name, ok := strings.CutSuffix(key, "[]"); ok {
			key = name
			value = strings.TrimPrefix(values[name]+"\n"+value, "\n")
		}

		values[key] = value
	}

	return values
}

// deriveFromNpm sets the variables of Corepack (its README) and of Yarn 2 and later ("Settings (.yarnrc.yml)"), which
// do not read .npmrc. Each tool gets the registry of npm with its credentials, unless the user names another registry
// for it.
func (s *Settings) deriveFromNpm(values map[string]string) {
	registry := strings.TrimSuffix(values["registry"], "/")
	// npm uses the longest registry path that has the key.
	auth := func(key string) string {
		_, place, _ := strings.Cut(registry, ":")
		for ; len(place) > 1; place = place[:max(0, strings.LastIndex(place, "/"))] {
			if value := cmp.Or(values[place+"/:"+key], values[place+":"+key]); value != "" {
				return value
			}
		}
		return values[key]
	}

	// npm reports an invalid value.
	pair, _ := base64.StdEncoding.DecodeString(auth("_auth"))
	if password, _ := base64.StdEncoding.DecodeString(auth("_password")); len(password) > 0 {
		pair = fmt.Appendf(nil, "%s:%s", auth("username"), password)
	}

	name, password, _ := strings.Cut(string(pair), ":")
	s.recordCredential(password)
	for address, derived := range map[string]map[string]string{
		"COREPACK_NPM_REGISTRY": {
			"COREPACK_NPM_TOKEN": auth("_authToken"), "COREPACK_NPM_USERNAME": name, "COREPACK_NPM_PASSWORD": password,
		},
		"YARN_NPM_REGISTRY_SERVER": {"YARN_NPM_AUTH_TOKEN": auth("_authToken"), "YARN_NPM_AUTH_IDENT": string(pair)},
	} {
		used := cmp.Or(strings.Join(s.recordMirrors(strings.TrimSuffix(s.env[address], "/")), ""), registry)
		s.exportVariable(address, used)
		for variable, value := range derived {
			if used != registry || registry == "" {
				value = ""
			}

			value = cmp.Or(s.env[variable], value)
			if !strings.HasSuffix(variable, "USERNAME") {
				s.recordCredential(value)
			}

			s.exportVariable(variable, value)
		}
	}

	if u, err := parseURL(s.exports["YARN_NPM_REGISTRY_SERVER"]); err == nil && u.Scheme == "http" {
		s.exportVariable("YARN_UNSAFE_HTTP_WHITELIST", u.Hostname())
	}

	if s.exports["YARN_NPM_AUTH_TOKEN"]+s.exports["YARN_NPM_AUTH_IDENT"] != "" {
		s.exportVariable("YARN_NPM_ALWAYS_AUTH", "true")
	}

	// Yarn has no setting for proxy exceptions.
	if s.Proxy["no_proxy"] == "" || registry == "" {
		s.exportVariable("YARN_HTTP_PROXY", cmp.Or(values["proxy"], s.Proxy["http_proxy"]))
		s.exportVariable("YARN_HTTPS_PROXY", cmp.Or(values["https-proxy"], s.Proxy["https_proxy"]))
	}

	// The variable is set but empty for a mirror without signatures.
	if keys, set := s.env["COREPACK_INTEGRITY_KEYS"]; set {
		s.exports["COREPACK_INTEGRITY_KEYS"] = keys
	}
}
