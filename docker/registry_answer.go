package docker

import (
	"errors"
	"regexp"
	"strings"

	"github.com/containerd/errdefs"
)

// registryAnswer matches the wording with which engines report an answer of a registry. Errors in the middle of a pull
// have no type, and most others arrive as internal errors.
var registryAnswer = regexp.MustCompile(`(?i)` + strings.Join([]string{
	// The codes of the OCI Distribution Specification, from the classic store and from Podman.
	`\b((manifest|name|blob).(unknown|invalid)|toomanyrequests)\b`,
	`(^|: )(unauthorized|denied|unsupported|unavailable|unknown): `,
	// The store of containerd only passes on the message (moby, daemon/containerd/registry_errors.go).
	`error from registry: `,
	// A status without such a body, as after a HEAD request.
	`unexpected (http )?status|error parsing http \d`,
	// The registry has asked for a login.
	`failed to authorize: |no basic auth credentials`,
	`no matching manifest`,
}, "|"))

// registryUnreachable matches network errors, which containerd also wraps in the wording of registryAnswer. It also
// matches the statuses with which a proxy blocks a request or reports that it could not reach the registry.
var registryUnreachable = regexp.MustCompile(`dial tcp|failed to do request|proxyconnect|` +
	`parsing HTTP 40[37]|407 Proxy|502 Bad Gateway|504 Gateway`)

// interruptedPull is the error of a pull whose registry had begun to send the image.
type interruptedPull struct{ rewordedError }

// RegistryRefused reports whether a pull failed although the registry answered, as opposed to the registry being
// unreachable.
func RegistryRefused(err error) bool {
	if err == nil {
		return false
	}

	_, interrupted := errors.AsType[interruptedPull](err)
	wasRefused := isNotFound(err) || errdefs.IsUnauthorized(err) || errdefs.IsResourceExhausted(err)
	if interrupted || wasRefused {
		return true
	}
	return registryAnswer.MatchString(err.Error()) && !registryUnreachable.MatchString(err.Error())
}
