package api

import (
	"errors"
	"maps"
	"net/http"
	"slices"

	"github.com/roboconf/workbench/internal/i18n"
)

// Code identifies the kind of an error for programs.
type Code string

// Error is the last line of a response to a request that failed.
type Error struct {
	Message i18n.Text            `json:"error"`          // the text for users, in English
	Code    Code                 `json:"code,omitempty"` // the kind, for programs; missing in version 1 of the API
	Args    map[string]i18n.Text `json:"args,omitempty"` // the parts of the message, for programs

	cause error
}

// These are the errors of the API. Callers test for them with errors.Is.
var (
	ErrBadRequest = defineError("bad_request", http.StatusBadRequest, "the parameters are wrong")
	ErrUntrusted  = defineError("untrusted", http.StatusForbidden,
		"the application may not use this host", "folder", "environment")

	ErrUnauthorized = defineError("unauthorized", http.StatusUnauthorized, "the token is missing or not known")
	ErrExpired      = defineError("expired", http.StatusUnauthorized, "the token has expired")
	ErrForbidden    = defineError("forbidden", http.StatusForbidden, "the token does not allow this", "role")
	ErrForeign      = defineError("foreign_origin", http.StatusForbidden,
		"pages of other addresses may not use this manager")
	ErrTooMany = defineError("too_many_requests", http.StatusTooManyRequests, "too many logins or requests")

	ErrNoRoute       = defineError("no_route", http.StatusNotFound, "there is no such request")
	ErrNoDeployment  = defineError("no_deployment", http.StatusNotFound, "no such deployment")
	ErrNoApplication = defineError("no_application", http.StatusNotFound, "no such application", "name")
	ErrNoInstance    = defineError("no_instance", http.StatusNotFound, "no such instance", "path")
	ErrNoOperation   = defineError("no_operation", http.StatusNotFound, "the history has no such operation")
	ErrNoVersion     = defineError("no_version", http.StatusNotFound,
		"there is no earlier successful release to roll back to")
	ErrNoRelease = defineError("no_release", http.StatusNotFound, "no such release is kept")
	ErrNoFiles   = defineError("no_files", http.StatusNotFound,
		"the host does not have these files; send them again", "digest")
	ErrMistaken = defineError("mistaken", http.StatusNotFound, "nothing was removed")
	ErrMethod   = defineError("wrong_method", http.StatusMethodNotAllowed, "the request has another method")

	ErrRefused   = defineError("refused", http.StatusConflict, "the deployment refuses")
	ErrOtherPlan = defineError("other_plan", http.StatusConflict,
		"the files or the deployment changed since; look at the plan again", "digest")
	ErrBlocked   = defineError("blocked", http.StatusConflict, "the plan is refused")
	ErrStuck     = defineError("stuck", http.StatusConflict, "not everything is started")
	ErrReplaced  = defineError("replaced", http.StatusConflict, "a newer rollout has replaced this one")
	ErrSecrets   = defineError("missing_secrets", http.StatusConflict, "secrets are missing", "names")
	ErrHostsAway = defineError("hosts_away", http.StatusConflict, "hosts do not answer", "hosts")
	ErrRestart   = defineError("restart_needed", http.StatusConflict, "the manager must be restarted for a plan")
	ErrMissed    = defineError("events_missed", http.StatusGone, "the events are not kept any more")
	ErrFiles     = defineError("invalid_files", http.StatusUnprocessableEntity, "the files have severe problems")
	ErrHeld      = defineError("in_use", http.StatusLocked, "the deployment is in use by another roboconf")

	// ErrConfirm refuses to stop or destroy something in an environment without a confirmation. The same request
	// succeeds with the environment's name in Caller.Confirmed.
	ErrConfirm = defineError("confirmation_needed", http.StatusPreconditionRequired,
		"the name of the environment is needed", "environment", "action", "steps", "stepCount", "digest", "losses")
	ErrWrongName = defineError("wrong_confirmation", http.StatusPreconditionFailed,
		"that is not the name of the environment", "environment")
	// ErrLosesData refuses a plan that Approval.Upgrade does not cover.
	ErrLosesData = defineError("loses_data", http.StatusPreconditionFailed,
		"the plan can lose data", "digest", "losses")

	ErrNeedsHost = defineError("needs_host", http.StatusNotImplemented,
		"a token cannot do this; an administrator can, over SSH or on the host of the manager")
	ErrOldManager   = defineError("old_manager", http.StatusNotImplemented, "stop it, then run roboconf up again")
	ErrEnded        = defineError("ended", http.StatusBadGateway, "the program ended")
	ErrManagerEnded = defineError("manager_ended", http.StatusBadGateway,
		"the manager of the deployment exited unexpectedly; its log is manager.log in the folder of the deployment")
	ErrIncomplete = defineError("incomplete", http.StatusBadGateway, "the list may be incomplete")
	ErrNoManager  = defineError("no_manager", http.StatusServiceUnavailable, "no manager listens")
	ErrUnhealthy  = defineError("unhealthy", http.StatusServiceUnavailable,
		"a part of the manager does not work", "part")
	ErrUnresponsive = defineError("unresponsive", http.StatusGatewayTimeout, "does not answer")
)

// ErrorKind describes the errors that share one code.
type ErrorKind struct {
	Code    Code
	Status  int // the HTTP status, unless values were sent before the error
	Message i18n.Text
	Args    []string // the names of the arguments that the error may have
}

var errorKinds []ErrorKind

// ErrorKinds returns the descriptions of all error codes.
func ErrorKinds() []ErrorKind { return slices.Clone(errorKinds) }

// defineError registers a kind of error, and returns an error of that kind.
func defineError(code Code, status int, message i18n.Text, args ...string) *Error {
	errorKinds = append(errorKinds, ErrorKind{code, status, message, args})
	return &Error{Message: message, Code: code}
}

func (e *Error) Error() string { return e.Message.String() }
func (e *Error) Unwrap() error { return e.cause }

// Words returns the message.
func (e *Error) Words() i18n.Text { return e.Message }

// Is reports whether target is an Error with the same code.
func (e *Error) Is(target error) bool {
	other, ok := target.(*Error)
	return ok && other.Code == e.Code
}

// Status returns the HTTP status of a response that consists only of this error.
func (e *Error) Status() int {
	if at := slices.IndexFunc(errorKinds, func(k ErrorKind) bool { return k.Code == e.Code }); at >= 0 {
		return errorKinds[at].Status
	}
	return http.StatusConflict
}

// SetHeaders sets the headers that the error's status requires; see RFC 9110, section 15.5.2, and RFC 6585, section 4.
func (e *Error) SetHeaders(h http.Header) {
	switch e.Status() {
	case http.StatusUnauthorized:
		h.Set("WWW-Authenticate", `Bearer realm="roboconf"`)
	case http.StatusTooManyRequests:
		h.Set("Retry-After", "60")
	}
}

// Errorf returns an error with the same code and arguments, but with the formatted message.
func (e *Error) Errorf(format i18n.Text, args ...any) *Error {
	cause := i18n.Errorf(format, args...)
	return &Error{Message: i18n.FromError(cause), Code: e.Code, Args: e.Args, cause: cause}
}

// With returns a copy of the error with an additional argument. An existing argument of that name is kept.
func (e *Error) With(name, value string) *Error { return e.WithText(name, i18n.Raw(value)) }

// WithText is like With, for a translatable argument that clients show to users.
func (e *Error) WithText(name string, value i18n.Text) *Error {
	with := *e
	with.Args = map[string]i18n.Text{name: value}
	maps.Copy(with.Args, e.Args)
	return &with
}

// Arg returns the named argument of the Error that err wraps, or "" if there is none.
func Arg(err error, name string) string { return ArgText(err, name).String() }

// ArgText is like Arg, for a translatable argument that is shown to users.
func ArgText(err error, name string) i18n.Text {
	if e, ok := errors.AsType[*Error](err); ok {
		return e.Args[name]
	}
	return ""
}

// ArgUnbuilt is an argument of ErrRefused. It lists the components whose images must be built before a plan can be
// made.
const ArgUnbuilt = "unbuilt"

// ArgUseExec is an argument of ErrRefused. It means that a service cannot have a one-off container, but that a command
// can run in the service itself.
const ArgUseExec = "useExec"

// ArgInstalls is an argument of ErrRestart. It means that the manager's host is only created once the plan is approved,
// so the plan does not know which secrets and permissions that host has.
const ArgInstalls = "installs"
