package kubeapi

import (
	"cmp"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
)

// Reason is why the API server refused a request. It is the Code of the error.
type Reason string

// These are the reasons that callers tell apart. The first five come from the API.
const (
	NotFound      Reason = "NotFound"
	AlreadyExists Reason = "AlreadyExists"
	Conflict      Reason = "Conflict"
	Expired       Reason = "Expired"
	Unauthorized  Reason = "Unauthorized"
	NoRight       Reason = "NoRight"
	NoNamespace   Reason = "NoNamespace"
	OverQuota     Reason = "OverQuota"
)

// RoleAdvice says what to do about missing permissions.
const RoleAdvice = "roboconf env role ENV prints the Role for an administrator"

// ReasonOf returns the reason in an error of a Client, or "" if the API server gave none.
func ReasonOf(err error) Reason {
	if e, ok := errors.AsType[*target.Error](err); ok {
		return Reason(e.Code)
	}
	return ""
}

// status is the body of the response to a failed request, and also the last message of an exec.
type status struct {
	Kind, Status, Message string
	Reason                Reason
	Details               struct {
		Kind   string
		Causes []struct{ Reason, Message string }
	}
}

// newError returns an error that names the request. The caller adds the class and the cause.
func (r request) newError() *target.Error {
	what := strings.TrimSuffix(r.resource.Plural+"/"+r.subresource, "/")
	return &target.Error{Op: strings.TrimSpace(r.verb + " " + what + " " + r.name), Target: handlerName}
}

// transportError returns the error for a request that got no usable response. The server may still have executed it.
func (c *Client) transportError(r request, err error) error {
	if wrapped, ok := errors.AsType[*url.Error](err); ok {
		err = wrapped.Err
	}

	e := r.newError()
	_, untrusted := errors.AsType[*tls.CertificateVerificationError](err)
	switch {
	case errors.Is(err, context.Canceled):
		e.Err = err
	case untrusted:
		e.Class = target.Credentials
		e.Fix = "get a new kubeconfig for the cluster"
		e.Err = i18n.Errorf("the certificate of the API server %s is not trusted: %w", c.Server, err)
	case strings.HasPrefix(err.Error(), "getting credentials: "): // client-go, plugin/pkg/client/auth/exec
		e.Class = target.Credentials
		e.Fix = "log in to the cluster again"
		e.Err = i18n.Errorf("the login program of the context %s failed: %w", c.Context, err)
	default:
		e.Class = target.Unavailable
		e.Retry = true
		e.Err = i18n.Errorf("the API server %s does not answer: %w", c.Server, err)
	}

	return e
}

// responseError converts an unsuccessful response to an error with its class.
func (c *Client) responseError(r request, answer *http.Response) error {
	var s status
	if json.NewDecoder(io.LimitReader(answer.Body, 1<<20)).Decode(&s) != nil || s.Kind != "Status" {
		s = status{} // the 404 of a proxy does not mean that an object is gone
	}

	e := r.newError()
	e.Code = string(s.Reason)
	e.Request = answer.Header.Get("Audit-Id")
	e.Err = errors.New(cmp.Or(s.Message, c.Server+" answers "+answer.Status))

	if seconds, err := strconv.Atoi(answer.Header.Get("Retry-After")); err == nil {
		e.Wait = time.Duration(seconds) * time.Second
	}

	switch code := answer.StatusCode; {
	case code == http.StatusUnauthorized && c.Context == "": // the kubelet renews the token, so a retry may succeed
		e.Code = string(Unauthorized)
		e.Retry = true
		e.Err = i18n.Errorf("the token of the manager's service account has expired or is not valid")
		e.Fix = "if that lasts, deploy again and delete the pod of the manager"

	case code == http.StatusUnauthorized:
		e.Class = target.Credentials
		e.Code = string(Unauthorized)
		e.Fix = "log in to the cluster again"
		e.Err = i18n.Errorf("the token or certificate of the context %s has expired or is not valid", c.Context)

	case code == http.StatusForbidden:
		c.classifyForbidden(e)

	case code == http.StatusTooManyRequests:
		e.Class = target.Throttled
		e.Retry = true

	case code >= http.StatusInternalServerError || s.Kind == "":
		e.Class = target.Unavailable
		e.Retry = true
		e.Err = i18n.Errorf("the API server is not available: %w", e.Err)

	case s.Reason == NotFound && s.Details.Kind == "namespaces":
		e.Class = target.NotFound
		e.Code = string(NoNamespace)
		e.Err = i18n.Errorf("the namespace %s does not exist", c.Namespace)
		e.Fix = "have it created, or name another one in " + NamespaceKey

	case s.Reason == NotFound:
		e.Class = target.NotFound

	case code == http.StatusConflict || code == http.StatusGone:
		e.Class = target.Conflict
		e.Retry = true

	default:
		e.Class = target.Invalid
	}

	return e
}

// classifyForbidden updates e to say whether authorization, a quota or Pod Security refused the request. Only their
// messages differ.
func (c *Client) classifyForbidden(e *target.Error) {
	message := e.Err.Error()
	if _, cause, found := strings.Cut(message, " is forbidden: "); found {
		message = cause
	}

	e.Class = target.Invalid
	e.Err = errors.New(message)

	var user, verb, resource string
	_, other := fmt.Sscanf(message, "User %q cannot %s resource %q", &user, &verb, &resource)
	switch {
	case other == nil:
		e.Class = target.Credentials
		e.Code = string(NoRight)
		e.Fix = RoleAdvice
		e.Err = i18n.Errorf("%s may not %s %s in the namespace %s", user, verb, resource, c.Namespace)
	case strings.Contains(message, "attempting to grant RBAC permissions"):
		e.Class = target.Credentials
		e.Code = string(NoRight)
		e.Fix = RoleAdvice
	case strings.HasPrefix(message, "exceeded quota"):
		e.Class = target.Quota
		e.Code = string(OverQuota)
		e.Fix = "ask for less, or have the quota raised"
	case strings.HasPrefix(message, "status unknown for quota"): // until the controller has seen a new quota
		e.Class = target.Quota
		e.Retry = true
	case strings.HasPrefix(message, "failed quota"):
		e.Class = target.Quota
		e.Fix = "set engine.cpus and engine.memory in the target"
	case strings.HasPrefix(message, "violates PodSecurity"):
		e.Fix = "recipes run as root, so the namespace needs pod-security.kubernetes.io/enforce=baseline"
	}
}
