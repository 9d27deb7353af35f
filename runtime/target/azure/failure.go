package azure

import (
	"context"
	"encoding/json"
	"errors"
	"net"
	"net/http"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore/runtime"
	"github.com/Azure/azure-sdk-for-go/sdk/azidentity"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
)

var (
	errNested      = i18n.Errorf("a machine of Azure cannot hold another one")
	errVolumeInUse = i18n.Errorf("another machine uses the volume")
	errForeignDisk = i18n.Errorf("a disk with the name of the volume belongs to something else")
	errForeign     = i18n.Errorf("a resource with the name of the machine does not have its tags")
	errNoCLI       = i18n.Errorf("az, the command of Azure, is not installed")
	errLogin       = i18n.Errorf("this host has no account of Azure")
	errNotEmpty    = i18n.Errorf("it is not empty any more")
	errQuota       = i18n.Errorf("the quota is exhausted")
	errSize        = i18n.Errorf("the size is not available")
	errImage       = i18n.Errorf("the image does not exist")
	errSubnet      = i18n.Errorf("the subnet does not exist")

	errWrongLocation = i18n.Errorf("in another location")
	errIncompatible  = i18n.Errorf("the machine would be refused")
	errUnregistered  = i18n.Errorf("the subscription is not registered for")
	errSubscription  = i18n.Errorf("az does not know the subscription")
	errLocation      = i18n.Errorf("the subscription has no such location")
)

// classifyError converts an error to a target.Error with its class (TG-114). It returns nil for nil.
func classifyError(op i18n.Text, s target.Spec, err error) error {
	if err == nil {
		return nil
	}

	if known := (*target.Error)(nil); errors.As(err, &known) {
		return err
	}

	e := &target.Error{Op: i18n.Key(op), Action: op, Target: Name, Scope: s.Key.Scope, Err: err}
	var answer *azcore.ResponseError
	var login *azidentity.AuthenticationFailedError
	var network net.Error
	switch {
	case errors.Is(err, errNested):
		e.Class = target.Invalid
		e.Fix = "use another target for it"

	case errors.Is(err, errForeignDisk):
		e.Class = target.Invalid
		e.Fix = "choose another " + keyVolumeName

	case errors.Is(err, errForeign):
		e.Class = target.Conflict
		e.Fix = "remove it yourself if it is not needed"

	case errors.Is(err, errVolumeInUse), errors.Is(err, errNotEmpty):
		e.Class = target.Conflict
		e.Retry = true

	case errors.Is(err, errSize):
		e.Class = target.NotFound
		e.Fix = "choose another " + keySize + " or " + keyLocation

	case errors.Is(err, errWrongLocation), errors.Is(err, errIncompatible):
		e.Class = target.Invalid
		e.Fix = "correct the target's properties"

	case errors.Is(err, errUnregistered):
		e.Class = target.Invalid
		e.Fix = registerAdvice

	case errors.Is(err, errImage), errors.Is(err, errSubnet), errors.Is(err, errSubscription),
		errors.Is(err, errLocation):
		e.Class = target.NotFound

	case errors.Is(err, errQuota):
		e.Class = target.Quota
		e.Fix = quotaAdvice

	case errors.Is(err, errNoCLI):
		e.Class = target.Credentials
		e.Fix = "install the Azure CLI first, then run az login"

	case errors.Is(err, errLogin):
		e.Class = target.Credentials
		e.Fix = "run az login, or give the account with " + keySecret

	case errors.Is(err, context.DeadlineExceeded), errors.Is(err, context.Canceled):
		e.Class = target.Timeout
		e.Retry = true

	case errors.As(err, &login):
		classifyLoginError(e, login)

	case errors.As(err, &answer):
		classifyResponseError(e, answer)
		if errors.As(err, new(lateError)) {
			e.Class = target.Conflict
			e.Retry = true
		}

	case errors.As(err, &network):
		e.Class = target.Unavailable
		e.Retry = true
		if network.Timeout() {
			e.Class = target.Timeout
		}
	}

	return e
}

const registerAdvice = "run az provider register --namespace Microsoft.Compute, and the same for Microsoft.Network"

const quotaAdvice = "ask Azure for more, remove machines, or choose another " + keySize + " or " + keyLocation

// classifyLoginError fills in e from an error of the login service.
func classifyLoginError(e *target.Error, login *azidentity.AuthenticationFailedError) {
	r := login.RawResponse
	if r == nil { // there was no response, or one of Azure's programs failed
		e.Class = target.Unavailable
		e.Retry = true
		return
	}

	if r.StatusCode == http.StatusTooManyRequests || r.StatusCode >= http.StatusInternalServerError {
		e.Class = target.Unavailable
		e.Retry = true
		e.Wait = retryAfter(r)
		return
	}

	e.Class = target.Credentials
	e.Fix = "check " + keyTenant + ", " + keyClient + " and " + keySecret

	var body struct {
		Description string `json:"error_description"`
	}
	if text, err := runtime.Payload(r); err == nil && json.Unmarshal(text, &body) == nil && body.Description != "" {
		reason, _, _ := strings.Cut(body.Description, "Trace ID:") // identifiers follow
		e.Err = errors.New(strings.TrimSpace(reason))
	}
}

// quotaCode matches the codes of exhausted quotas and capacity (Azure, "Resolve errors for resource quotas", "Resolve
// errors for SKU not available", "Troubleshoot allocation failures").
var quotaCode = regexp.MustCompile(`(?i)quota|CountLimitReached|AllocationFailed|OverconstrainedAllocation|SkuNotAvailable`)

// busyCode matches the codes of 400 and 429 responses about a resource that is currently changing. A network card stays
// reserved for three minutes after its machine could not be created (github.com/Azure/karpenter-provider-azure, issue
// 92).
var busyCode = regexp.MustCompile(
	`^(NicReservedForAnotherVm|NicInUse|PublicIPAddressCannotBeDeleted|InUse.*CannotBeDeleted|` +
		`ReferencedResourceNotProvisioned|RetryableError)$`)

// classifyResponseError fills in e from an error of Resource Manager or of the services behind it.
func classifyResponseError(e *target.Error, answer *azcore.ResponseError) {
	message := messageOf(answer)
	e.Err = i18n.Errorf("%s: %s", answer.ErrorCode, message)
	if answer.ErrorCode == "" {
		e.Err = errors.New(message)
	}

	e.Code = answer.ErrorCode

	if r := answer.RawResponse; r != nil {
		e.Request = r.Header.Get("x-ms-request-id")
		e.Wait = retryAfter(r)
	}

	status := answer.StatusCode
	switch {
	case quotaCode.MatchString(e.Code),
		e.Code == "OperationNotAllowed" && strings.Contains(strings.ToLower(message), "quota"):
		e.Class = target.Quota
		e.Fix = quotaAdvice
	case busyCode.MatchString(e.Code):
		e.Class = target.Conflict
		e.Retry = true
	case e.Code == "MissingSubscriptionRegistration":
		e.Class = target.Invalid
		e.Fix = registerAdvice
	case status == http.StatusUnauthorized, status == http.StatusForbidden:
		e.Class = target.Credentials
		e.Fix = "check the account and its permissions: docs/targets/azure.md"
	case status == http.StatusTooManyRequests:
		e.Class = target.Throttled
		e.Retry = true
	case status == http.StatusNotFound && e.Code == "": // from a proxy
		e.Class = target.Unavailable
		e.Retry = true
	case status == http.StatusNotFound:
		e.Class = target.NotFound
	case status == http.StatusConflict:
		// Another operation on the resource or on its group is in progress, or another manager created the machine at
		// the same time. Only ScopeLocked is permanent, because an administrator has set that lock.
		e.Class = target.Conflict
		e.Retry = e.Code != "ScopeLocked"
	case status == http.StatusRequestTimeout:
		e.Class = target.Timeout
		e.Retry = true
	case status >= http.StatusInternalServerError:
		e.Class = target.Unavailable
		e.Retry = true
	case status >= http.StatusBadRequest:
		e.Class = target.Invalid
		e.Fix = "correct the target's properties"
	}
}

// messageOf returns the message of an error response, which the SDK's own error text buries in ten lines.
func messageOf(answer *azcore.ResponseError) string {
	if answer.RawResponse != nil {
		var body struct {
			Error struct{ Message string }
		}
		if text, err := runtime.Payload(answer.RawResponse); err == nil &&
			json.Unmarshal(text, &body) == nil && body.Error.Message != "" {
			return body.Error.Message
		}
	}

	return "Azure answered " + strconv.Itoa(answer.StatusCode) + " " + http.StatusText(answer.StatusCode)
}

// retryAfter returns how long the service asks to wait (Azure, "Understand how Azure Resource Manager throttles
// requests": Retry-After in seconds).
func retryAfter(r *http.Response) time.Duration {
	seconds, _ := strconv.Atoi(r.Header.Get("Retry-After")) // 0 if there is none
	return time.Duration(max(seconds, 0)) * time.Second
}
