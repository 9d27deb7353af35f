package vsphere

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"net/http"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
)

// classifyError converts an error to a target.Error with its class (TG-114). It returns nil for nil.
func classifyError(op i18n.Text, s target.Spec, err error) error {
	if err == nil {
		return nil
	}

	e := &target.Error{Op: i18n.Key(op), Target: Name, Scope: s.Key.Scope, Err: err}
	var missing notFoundError

	var answered *fault
	var status statusError
	var untrusted *tls.CertificateVerificationError
	var network net.Error
	switch {
	case errors.As(err, &answered):
		e.Code = answered.kind
		e.Class, e.Retry, e.Fix = classOf(answered)
	case errors.As(err, &missing):
		e.Class = target.NotFound
		e.Fix = "names are those of the inventory, with their folders: FOLDER/NAME"
	case errors.Is(err, errNested), errors.Is(err, errUserData):
		e.Class = target.Invalid
	case errors.Is(err, errSingleHost):
		e.Class = target.Invalid
		e.Fix = "give the address of its vCenter"
	case errors.Is(err, errNoTemplate):
		e.Class = target.NotFound
		e.Fix = "make one with Debian 13, cloud-init and open-vm-tools"
	case errors.Is(err, errOtherLabels):
		e.Class = target.Conflict
		e.Fix = "remove it yourself if it is not needed"
	case errors.As(err, &untrusted):
		e.Class = target.Credentials
		e.Fix = "install the certificate of its authority on this host, or set " + keyIgnoreCert + " = true"
	case errors.As(err, &status) && status.status < http.StatusInternalServerError:
		e.Class = target.Invalid
		e.Fix = "check " + keyURL
	case errors.As(err, &status):
		e.Class = target.Unavailable
		e.Retry = true
	case errors.Is(err, context.Canceled), errors.As(err, &network) && network.Timeout():
		e.Class = target.Timeout
		e.Retry = true
	case errors.As(err, &network):
		e.Class = target.Unavailable
		e.Retry = true
	}

	return e
}

// classOf classifies a fault by its name in the API reference.
func classOf(f *fault) (class target.Class, retry bool, advice i18n.Text) {
	switch f.kind {
	case "InvalidLogin", "PasswordExpired":
		return target.Credentials, false, "check " + keyUser + " and " + keyPassword
	case "InvalidGuestLogin":
		return target.Credentials, false, "check " + keyGuestUser + " and " + keyGuestPass
	case "NoPermission", "NotAuthenticated":
		if p := f.detail.child("privilegeId").text; p != "" {
			advice = i18n.Textf("the account needs the privilege %s", p)
		}
		return target.Credentials, false, advice
	case "DuplicateName":
		return target.Conflict, false, "rename or remove the other machine"
	case "ManagedObjectNotFound", "TaskInProgress", "ConcurrentAccess",
		"ResourceInUse", "RequestCanceled", "QuestionPending", "VmPowerOnDisabled":
		return target.Conflict, true, ""
	case "HostCommunication", "HostNotConnected", "HostNotReachable":
		return target.Unavailable, true, ""
	case "Timedout":
		return target.Timeout, true, ""
	case "InvalidArgument", "InvalidName", "InvalidProperty", "InvalidRequest", "NotSupported", "MethodNotFound":
		return target.Invalid, false, ""
	case "NoCompatibleHost", "NoDiskSpace", "NotEnoughLicenses", "LicenseExpired", "NumVirtualCpusExceedsLimit":
		return target.Quota, false, adviceFull
	}

	switch { // InsufficientMemoryResourcesFault, InvalidHostState and the like
	case strings.HasPrefix(f.kind, "Insufficient"):
		return target.Quota, false, adviceFull
	case strings.HasPrefix(f.kind, "Invalid") && strings.HasSuffix(f.kind, "State"):
		return target.Conflict, true, ""
	}

	return target.Other, false, ""
}

const adviceFull = "undeploy something, or choose another " + keyCluster + " or " + keyDatastore
