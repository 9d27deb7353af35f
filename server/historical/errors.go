package historical

import (
	"errors"
	"fmt"
	"net/http"

	"github.com/roboconf/workbench/internal/shellword"
	"github.com/roboconf/workbench/internal/trust"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/manager"
)

// errorKind is an HTTP status together with an error code of the Java platform.
type errorKind struct {
	status int
	code   string
}

var (
	badRequest     = errorKind{http.StatusBadRequest, "REST_MISSING_PROPERTY"}
	badElement     = errorKind{http.StatusBadRequest, "REST_INEXISTING"}
	badImage       = errorKind{http.StatusBadRequest, "REST_MNGMT_INVALID_IMAGE"}
	badJob         = errorKind{http.StatusBadRequest, "REST_SAVE_ERROR"}
	noAgent        = errorKind{http.StatusBadRequest, "REST_DEBUG_AGENT_KO"}
	notStored      = errorKind{http.StatusUnauthorized, "REST_IO_ERROR"}
	denied         = errorKind{http.StatusForbidden, "REST_AUTH_FAILED"}
	refused        = errorKind{http.StatusForbidden, "REST_UNDETAILED_ERROR"}
	nameTaken      = errorKind{http.StatusForbidden, "REST_MNGMT_CONFLICT"}
	notDeleted     = errorKind{http.StatusForbidden, "REST_DELETION_ERROR"}
	notShutDown    = errorKind{http.StatusForbidden, "REST_MNGMT_APP_SHUTDOWN_ERROR"}
	badTarget      = errorKind{http.StatusForbidden, "REST_TARGET_CONTAINS_ERROR"}
	notAssociated  = errorKind{http.StatusForbidden, "REST_TARGET_ASSOCIATION_ERROR"}
	notFound       = errorKind{http.StatusNotFound, "REST_INEXISTING"}
	badAddress     = errorKind{http.StatusNotAcceptable, "REST_MNGMT_INVALID_URL"}
	badArchive     = errorKind{http.StatusNotAcceptable, "REST_MNGMT_ZIP_ERROR"}
	badTemplate    = errorKind{http.StatusNotAcceptable, "REST_MNGMT_INVALID_TPL"}
	noBroker       = errorKind{http.StatusNotAcceptable, "REST_MESSAGING_ERROR"}
	targetConflict = errorKind{http.StatusConflict, "REST_MNGMT_CONFLICT"}
	commandFailed  = errorKind{http.StatusConflict, "REST_APP_EXEC_ERROR"}
	internalError  = errorKind{http.StatusInternalServerError, "REST_UNDETAILED_ERROR"}
	noSessions     = errorKind{http.StatusInternalServerError, "REST_AUTH_NO_MNGR"}
	notSaved       = errorKind{http.StatusInternalServerError, "REST_SAVE_ERROR"}
	notSent        = errorKind{http.StatusInternalServerError, "REST_MESSAGING_ERROR"}
	notHinted      = errorKind{http.StatusInternalServerError, "REST_TARGET_HINT_ERROR"}
)

// statusError is an error with the kind that determines its response.
type statusError struct {
	error
	kind     errorKind
	findings []string
}

func (e *statusError) Unwrap() error { return e.error }

// wrap returns err with this kind attached, or nil if err is nil.
func (k errorKind) wrap(err error) error {
	if err == nil {
		return nil
	}
	return &statusError{error: err, kind: k}
}

func (k errorKind) errorf(format string, args ...any) error {
	return k.wrap(fmt.Errorf(format, args...))
}

// errorJSON is the body of an error response (RA-8, D-8).
type errorJSON struct {
	Reason string   `json:"reason"`
	Code   string   `json:"code"`
	Help   string   `json:"help,omitempty"`
	Errors []string `json:"errors,omitempty"`
}

// replyError responds with an error. kind is the default for an error that does not imply a kind of its own.
func (c *call) replyError(err error, kind errorKind) {
	form := errorJSON{Reason: err.Error()}
	own, hasKind := errors.AsType[*statusError](err)
	needed, untrusted := errors.AsType[*trust.Needed](err)
	switch {
	case hasKind:
		kind = own.kind
		form.Errors = own.findings
	case untrusted:
		form.Help = "run this on the host of the manager: " + shellword.Join("roboconf", "trust", needed.Folder)
	case errors.Is(err, api.ErrConfirm), errors.Is(err, api.ErrWrongName):
		kind = refused
		form.Help = "send the name of the environment in the header " + api.HeaderConfirm
	case errors.As(err, new(*manager.NoInstanceError)), errors.Is(err, api.ErrNoApplication):
		kind = notFound
	}

	form.Code = kind.code
	writeJSON(c.w, kind.status, form)
}
