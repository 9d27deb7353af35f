package docker

import (
	"context"
	"errors"
	"io/fs"
	"os/exec"
	"regexp"
	"strconv"
	"strings"

	"github.com/containerd/errdefs"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
)

// isNotFound reports whether err means that an object does not exist.
func isNotFound(err error) bool { return errdefs.IsNotFound(err) }

// isConflict reports whether err means that an object with the same name exists or is being removed.
func isConflict(err error) bool {
	hasNameInUse := err != nil && strings.Contains(err.Error(), "name is already in use") // Podman's error has no type
	return errdefs.IsConflict(err) || errdefs.IsAlreadyExists(err) || hasNameInUse
}

// portAdvice is the advice for a port that is in use.
const portAdvice = "stop the program that uses it, or publish another port with machine.ports; an image has ports in its " +
	"recipe.properties instead; 0 before the colon chooses a free one"

const noNetworkAdvice = "the engine has no free address range for a network: remove unused networks (docker network prune)"

// knownErrors maps texts in the errors of engines to a more precise class.
var knownErrors = []struct {
	words  string
	class  target.Class
	retry  bool
	advice i18n.Text
}{
	{"port is already allocated", target.Conflict, false, portAdvice},
	{"address already in use", target.Conflict, false, portAdvice},
	{
		"no space left on device",
		target.Quota,
		false,
		"free some disk space of the engine, for example with roboconf image remove or docker system prune",
	},
	{"is marked for removal", target.Conflict, true, ""},
	{"removal of container", target.Conflict, true, ""},
	{"no available", target.Quota, false, noNetworkAdvice},
	{"could not find an available", target.Quota, false, noNetworkAdvice},
	{"address pools have been fully subnetted", target.Quota, false, noNetworkAdvice}, // since Docker 27
}

// portInUsePattern matches the port in an engine's error about a port that is in use. The second form comes from
// bindTCPOrUDP in moby's daemon/libnetwork/portallocator/osallocator_linux.go. Logs of other versions have "for" before
// the address, and the address of the container after it.
var portInUsePattern = regexp.MustCompile(`(?i):(\d+)(?: failed: port is already allocated|: bind: address already in use)|` +
	`bind host port (?:for )?(?:[\d.]+|\[[^]]*\]):(\d+)\S* address already in use`)

// takenPort returns the port that err reports to be in use, or 0 if there is none.
func takenPort(err error) uint16 {
	if err == nil {
		return 0
	}

	found := portInUsePattern.FindStringSubmatch(err.Error())
	if found == nil {
		return 0
	}

	port, _ := strconv.ParseUint(found[1]+found[2], 10, 16) // exactly one group has matched
	return uint16(port)
}

// rewordedError replaces the text of an error. errors.Is still finds the original error.
type rewordedError struct {
	text i18n.Text
	error
}

func (e rewordedError) Error() string    { return e.text.String() }
func (e rewordedError) Words() i18n.Text { return e.text }
func (e rewordedError) Unwrap() error    { return e.error }

// shortenError removes unhelpful parts of an engine's error text.
func shortenError(err error) error {
	text := err.Error()

	if port := takenPort(err); port != 0 {
		return rewordedError{i18n.Textf("port %s of this host is in use", strconv.Itoa(int(port))), err}
	}

	if trimmed := strings.ReplaceAll(text, "Error response from daemon: ", ""); trimmed != text {
		return rewordedError{i18n.Raw(trimmed), err}
	}

	return err
}

// toTargetError converts an error of the engine to a target.Error with its class (TG-114). It returns nil and errors
// that already are a target.Error unchanged.
func toTargetError(op i18n.Text, spec target.Spec, err error) error {
	if err == nil {
		return nil
	}

	if classified := (*target.Error)(nil); errors.As(err, &classified) {
		return err
	}

	return Classify(op, spec, err)
}

// Classify wraps an error of the engine in a target.Error, with its class and advice on how to fix it.
func Classify(op i18n.Text, spec target.Spec, err error) *target.Error {
	e := &target.Error{Op: i18n.Key(op), Action: op, Target: Name, Scope: spec.Key.Scope, Err: shortenError(err)}
	for _, known := range knownErrors {
		if strings.Contains(strings.ToLower(err.Error()), known.words) {
			e.Class = known.class
			e.Retry = known.retry
			e.Fix = known.advice
			return e
		}
	}

	switch {
	case errors.Is(err, errNoAgent) && !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, exec.ErrNotFound):
		e.Class = target.Invalid
		e.Fix = "set the property docker.agent to a program that this account may run"
	case errors.Is(err, errNoAgent):
		e.Class = target.NotFound
		e.Fix = "set the property docker.agent to the program roboconf-agent"
	case errors.Is(err, context.DeadlineExceeded), errors.Is(err, context.Canceled):
		e.Class = target.Timeout
		e.Retry = true
	case errors.Is(err, ErrPermission), errdefs.IsPermissionDenied(err), errdefs.IsUnauthorized(err):
		e.Class = target.Credentials
	case errors.Is(err, ErrNoEngine), errdefs.IsUnavailable(err), errdefs.IsInternal(err):
		e.Class = target.Unavailable
		e.Retry = true
	case isNotFound(err):
		e.Class = target.NotFound
	case isConflict(err):
		e.Class = target.Conflict
		e.Retry = true
	case errdefs.IsInvalidArgument(err):
		e.Class = target.Invalid
	default:
		e.Class = target.Unavailable
		e.Retry = true
	}

	return e
}

// toUnscopedError is like toTargetError, for operations that do not concern a single machine.
func toUnscopedError(op i18n.Text, err error) error { return toTargetError(op, target.Spec{}, err) }
