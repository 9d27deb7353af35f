package docker

import (
	"cmp"
	"context"
	"encoding/base64"
	"encoding/json"
	"maps"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/distribution/reference"
	"github.com/moby/moby/api/types/registry"

	"github.com/roboconf/workbench/docker/dockerfile"
)

// hubServer is the key of Docker Hub among logins (IndexServer in the package registry of moby).
const hubServer = "https://index.docker.io/v1/"

// helperTimeout limits the time of a credential helper, which may wait for a locked key ring.
const helperTimeout = 30 * time.Second

// loginFile is the part of config.json that holds logins (docker-login(1)). Podman's auth.json has the same form.
type loginFile struct {
	Auths       map[string]registry.AuthConfig
	CredsStore  string
	CredHelpers map[string]string
}

// findLogin returns the login for the registry of an image, as the docker command would find it, or else as Podman
// would. Without a login a pull is anonymous, so a failing credential helper is not an error.
func (d Discovery) findLogin(ctx context.Context, image string) (login registry.AuthConfig, found bool) {
	named, err := reference.ParseNormalizedNamed(image)
	if err != nil {
		return login, false
	}

	server := reference.Domain(named)
	if server == "docker.io" {
		server = hubServer
	}

	for _, name := range []string{
		filepath.Join(cmp.Or(d.Env("DOCKER_CONFIG"), filepath.Join(d.Home, ".docker")), "config.json"),
		cmp.Or(d.Env("REGISTRY_AUTH_FILE"), filepath.Join(d.Env("XDG_RUNTIME_DIR"), "containers/auth.json")),
	} {
		var file loginFile
		name, _ = filepath.Abs(name) // "" has no logins
		d.readJSON(name, &file)

		login = file.findLogin(ctx, server)
		if login != (registry.AuthConfig{}) {
			login.ServerAddress = server
			return login, true
		}
	}

	return login, false
}

// findLogin returns the login for a server, from a credential helper or from the file itself. It returns the zero value
// if there is none.
func (f loginFile) findLogin(ctx context.Context, server string) registry.AuthConfig {
	if helper := cmp.Or(f.CredHelpers[server], f.CredsStore); helper != "" {
		return askCredentialHelper(ctx, helper, server)
	}

	for _, key := range append([]string{server}, slices.Sorted(maps.Keys(f.Auths))...) {
		if login, ok := f.Auths[key]; ok && registryHost(key) == registryHost(server) {
			if pair, err := base64.StdEncoding.DecodeString(login.Auth); err == nil && login.Auth != "" {
				login.Username, login.Password, _ = strings.Cut(string(pair), ":")
			}
			login.Auth = ""
			return login
		}
	}

	return registry.AuthConfig{}
}

// registryHost returns the host in the key of a login, which may be a URL.
func registryHost(key string) string {
	host, _, _ := strings.Cut(strings.TrimPrefix(strings.TrimPrefix(key, "https://"), "http://"), "/")
	if host == "index.docker.io" {
		return "docker.io"
	}
	return host
}

// askCredentialHelper asks a credential helper for the login of a server (docker-login(1), "Credential helper
// protocol"). It returns the zero value if the helper fails.
func askCredentialHelper(ctx context.Context, helper, server string) registry.AuthConfig {
	ctx, cancel := context.WithTimeout(ctx, helperTimeout)
	defer cancel()

	cmd := exec.CommandContext(ctx, "docker-credential-"+helper, "get")
	cmd.Stdin = strings.NewReader(server)
	cmd.WaitDelay = time.Second

	var answer struct{ Username, Secret string }
	if text, err := cmd.Output(); err != nil || json.Unmarshal(text, &answer) != nil {
		return registry.AuthConfig{}
	}

	if answer.Username == "<token>" {
		return registry.AuthConfig{IdentityToken: answer.Secret}
	}

	return registry.AuthConfig{Username: answer.Username, Password: answer.Secret}
}

// registryAuth returns the value of the header X-Registry-Auth for an image, or "" if there is no login.
func (d Discovery) registryAuth(ctx context.Context, image string) string {
	login, found := d.findLogin(ctx, image)
	if !found {
		return ""
	}

	text, _ := json.Marshal(login) // strings can always be encoded
	return base64.URLEncoding.EncodeToString(text)
}

// baseLogins returns the logins for the base images of a Dockerfile, by server.
func (d Discovery) baseLogins(ctx context.Context, bases []dockerfile.Base) map[string]registry.AuthConfig {
	logins := map[string]registry.AuthConfig{}
	for _, base := range bases {
		if login, found := d.findLogin(ctx, base.Image); found {
			logins[login.ServerAddress] = login
		}
	}
	return logins
}
