package openstack

import (
	"cmp"
	"context"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/gophercloud/gophercloud/v2"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
)

// classifyError converts an error to a target.Error with its class (TG-114). It returns nil for nil.
func classifyError(op i18n.Text, scope string, err error) error {
	if err == nil {
		return nil
	}

	if login := (*gophercloud.ErrUnableToReauthenticate)(nil); errors.As(err, &login) {
		err = login.ErrReauth
	}

	e := &target.Error{}
	if known := (*target.Error)(nil); errors.As(err, &known) {
		*e = *known
	} else {
		e.Err = err
		setErrorClass(e, err)
	}

	e.Op = cmp.Or(e.Op, i18n.Key(op))
	e.Action = cmp.Or(e.Action, op)
	e.Target = Name
	e.Scope = scope

	return e
}

// setErrorClass sets the class and the advice in e according to the type of err.
func setErrorClass(e *target.Error, err error) {
	var answer gophercloud.ErrUnexpectedResponseCode

	var network net.Error
	var noEndpoint *gophercloud.ErrEndpointNotFound
	var noJSON *json.SyntaxError
	var unknownAuthority x509.UnknownAuthorityError
	switch {
	case errors.As(err, &answer):
		classifyResponse(e, err, answer)
	case errors.As(err, &noEndpoint):
		e.Class = target.NotFound
		e.Fix = "see whether the cloud has this service, and correct " + keyRegion
	case errors.As(err, &unknownAuthority):
		e.Class = target.Invalid
		e.Fix = "name its authority with cacert in clouds.yaml, or with SSL_CERT_FILE"
	case errors.Is(err, context.DeadlineExceeded), errors.Is(err, context.Canceled),
		errors.As(err, &network) && network.Timeout():
		e.Class = target.Timeout
		e.Retry = true
	case errors.As(err, &network), errors.Is(err, io.ErrUnexpectedEOF), errors.As(err, &noJSON):
		e.Class = target.Unavailable
		e.Retry = true
	}
}

// classifyResponse fills in e from the error response of a service. A full quota is 403 for Nova, 413 for Cinder and
// 409 for Neutron (nova/api/openstack/compute/servers.py, cinder/exception.py, neutron_lib/exceptions).
func classifyResponse(e *target.Error, err error, answer gophercloud.ErrUnexpectedResponseCode) {
	kind, text := parseErrorBody(answer)
	// the original text contains the whole page
	e.Err = errors.New(strings.Replace(err.Error(), answer.Error(), text, 1))
	e.Code = cmp.Or(kind, strconv.Itoa(answer.Actual))
	e.Request = cmp.Or(answer.ResponseHeader.Get("X-Openstack-Request-Id"),
		answer.ResponseHeader.Get("X-Compute-Request-Id"))

	if after, err := strconv.Atoi(answer.ResponseHeader.Get("Retry-After")); err == nil {
		e.Wait = time.Duration(after) * time.Second
	}

	switch answer.Actual {
	case http.StatusUnauthorized:
		e.Class = target.Credentials
		e.Fix = "correct the account"

	case http.StatusForbidden:
		e.Class = target.Credentials
		e.Fix = "ask for permission to do it"
		if strings.Contains(text, "exceeded") {
			e.Class = target.Quota
			e.Fix = quotaAdvice
		}

	case http.StatusNotFound:
		e.Class = target.NotFound

	case http.StatusRequestEntityTooLarge:
		e.Class = target.Quota
		e.Fix = quotaAdvice

	case http.StatusConflict, http.StatusPreconditionFailed:
		e.Class = target.Conflict
		e.Retry = true
		if kind == "OverQuota" || kind == "IpAddressGenerationFailure" {
			e.Class = target.Quota
			e.Retry = false
			e.Fix = quotaAdvice
		}

	case http.StatusTooManyRequests:
		e.Class = target.Throttled
		e.Retry = true

	case http.StatusRequestTimeout, http.StatusGatewayTimeout:
		e.Class = target.Timeout
		e.Retry = true

	default:
		e.Class = target.Invalid
		if answer.Actual >= http.StatusInternalServerError {
			e.Class = target.Unavailable
			e.Retry = true
		}
	}

	for _, m := range targetMistakes {
		if strings.Contains(text, m.text) {
			e.Class = target.Invalid
			e.Retry = false
			e.Fix = m.advice
		}
	}
}

// targetMistakes are responses that look like a missing permission or a temporary conflict, but mean that the target is
// wrong. The texts come from nova/exception.py, nova/network/neutron.py and the exceptions of neutron_lib.
var targetMistakes = []struct {
	text   string
	advice i18n.Text
}{
	{"flavors with zero disk", bootVolumeAdvice},
	{"Multiple possible networks found", nameNetworkAdvice},
	{"No tenant network is available", "the cloud creates no networks: " + nameNetworkAdvice},
	{"No project network is available", "the cloud creates no networks: " + nameNetworkAdvice},
	{"is not reachable from subnet", "connect the network with the pool by a router"},
}

// invalidTargetError returns the error for a target that cannot work.
func invalidTargetError(reason, advice i18n.Text) error {
	return &target.Error{Class: target.Invalid, Err: i18n.Errorf(reason), Fix: advice}
}

// ignoreNotFound returns err, or nil if err is a 404 response.
func ignoreNotFound(err error) error {
	if gophercloud.ResponseCodeIs(err, http.StatusNotFound) {
		return nil
	}
	return err
}

// ignoreNotYetVisible returns err, or nil if err says that a service does not know a resource yet. It checks more than
// the status, because Neutron also answers 404 if no router leads to a pool.
func ignoreNotYetVisible(err error) error {
	if target.ClassOf(classifyError("", "", err)) == target.NotFound {
		return nil
	}
	return err
}

func isForbidden(err error) bool { return gophercloud.ResponseCodeIs(err, http.StatusForbidden) }

const quotaAdvice i18n.Text = "remove what is not needed, or ask for a larger quota"

// parseErrorBody returns the type and the text of an error response. All services answer with an object inside an
// object (api-guide of Nova, "Faults"), except that proxies and Glance answer with a page.
func parseErrorBody(answer gophercloud.ErrUnexpectedResponseCode) (kind, text string) {
	var parts map[string]struct{ Type, Message string }
	if json.Unmarshal(answer.Body, &parts) == nil {
		for _, p := range parts {
			if p.Message != "" {
				return p.Type, p.Message
			}
		}
	}

	return "", fmt.Sprintf("%s %s answers %d %s",
		answer.Method, answer.URL, answer.Actual, http.StatusText(answer.Actual))
}
