package ec2

import (
	"cmp"
	"context"
	"errors"
	"net"
	"strings"

	awshttp "github.com/aws/aws-sdk-go-v2/aws/transport/http"
	"github.com/aws/smithy-go"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
)

var (
	errAccount  = i18n.Errorf("the account cannot be used")
	errBusy     = i18n.Errorf("something is in use")
	errDeleting = i18n.Errorf("the machine is being destroyed")
	errGone     = i18n.Errorf("the machine is gone")
	errInvalid  = i18n.Errorf("the machine cannot be requested")
	errMissing  = i18n.Errorf("there is no")
	errNested   = i18n.Errorf("an instance cannot be a machine on another machine")
	errZone     = i18n.Errorf("the volume cannot be attached")

	errNoDefaultNetwork = i18n.Errorf("the region has no default network")
)

// Error codes that change what is done next.
const (
	dryRunPassed  = "DryRunOperation"
	groupNotFound = "InvalidGroup.NotFound"
	tokenMismatch = "IdempotentParameterMismatch"
	unauthorized  = "UnauthorizedOperation"
)

// noSpotCodes are the error codes after which a machine is requested on demand instead of as a spot instance.
var noSpotCodes = []string{
	"InsufficientInstanceCapacity", "MaxSpotInstanceCountExceeded", "SpotMaxPriceTooLow", "UnfulfillableCapacity",
}

// errorKind says what an error code means.
type errorKind struct {
	class  target.Class
	retry  bool
	advice i18n.Text
}

const (
	keysAdvice   = "check " + keyAccess + " and " + keySecret + ", or " + keyProfile
	rightsAdvice = "the account needs more permissions, see docs/targets/ec2.md"
	quotaAdvice  = "terminate other machines, or ask Amazon for a higher quota (Service Quotas)"
	subnetAdvice = "set ec2.subnet, or run: aws ec2 create-default-vpc --region %s"
)

func loginAdvice(profile string) i18n.Text {
	if profile == "default" {
		return "run aws configure, or aws sso login"
	}
	return i18n.Textf("run aws configure --profile %s, or aws sso login --profile %s", profile, profile)
}

// errorKinds has the codes of the developer guide, "Error codes for the Amazon EC2 API". Other codes are classified by
// their wording, see kindOf.
var errorKinds = map[string]errorKind{
	"AuthFailure":                {target.Credentials, false, ""},
	"InvalidClientTokenId":       {target.Credentials, false, ""},
	"MissingAuthenticationToken": {target.Credentials, false, ""},
	"IncompleteSignature":        {target.Credentials, false, ""},
	"SignatureDoesNotMatch":      {target.Credentials, false, ""},
	"RequestExpired": {
		target.Credentials, false, "log in again if the credentials are temporary, or correct the clock of this host",
	},
	unauthorized:          {target.Credentials, false, rightsAdvice},
	"OptInRequired":       {target.Credentials, false, rightsAdvice},
	"Blocked":             {target.Credentials, false, "ask the support of Amazon"},
	"PendingVerification": {target.Credentials, false, "wait for the mail of Amazon"},

	// These codes come from other services, which are asked for quotas and temporary credentials.
	"AccessDeniedException":       {target.Credentials, false, rightsAdvice},
	"AccessDenied":                {target.Credentials, false, rightsAdvice},
	"ExpiredTokenException":       {target.Credentials, false, ""},
	"UnrecognizedClientException": {target.Credentials, false, ""},
	"InvalidSignatureException":   {target.Credentials, false, ""},
	"TooManyRequestsException":    {target.Throttled, true, ""},

	"RequestLimitExceeded":  {target.Throttled, true, ""},
	"Throttling":            {target.Throttled, true, ""},
	"EC2ThrottledException": {target.Throttled, true, ""},

	"ThrottlingException": {target.Throttled, true, ""},

	"RulesPerSecurityGroupLimitExceeded": {target.Quota, false, "name fewer addresses in allow, or fewer ports"},

	"InsufficientInstanceCapacity": {
		target.Unavailable, true, "use another " + keySize + " or another " + keyZone + " if it lasts",
	},
	"InsufficientFreeAddressesInSubnet": {target.Quota, false, "use another " + keySubnet},
	"MaxSpotInstanceCountExceeded":      {target.Quota, false, quotaAdvice},
	"InvalidAMIID.Unavailable":          {target.NotFound, false, ""},

	// What was just created may be unknown to other requests for a while ("Eventual consistency").
	"InvalidInstanceID.NotFound":    {target.Conflict, true, ""},
	"InvalidVolume.NotFound":        {target.Conflict, true, ""},
	tokenMismatch:                   {target.Conflict, true, "the machine was requested with other properties before"},
	"IncorrectInstanceState":        {target.Conflict, true, ""},
	"IncorrectState":                {target.Conflict, true, ""},
	"VolumeInUse":                   {target.Conflict, true, ""},
	"ConcurrentTagAccess":           {target.Conflict, true, ""},
	"InvalidInstanceAttributeValue": {target.Conflict, true, ""},
	"Resource.AlreadyAssociated": {
		target.Conflict, true, "free the address, or give this machine another " + keyElastic,
	},
	"DependencyViolation":   {target.Conflict, true, ""},
	"OperationNotPermitted": {target.Conflict, false, "allow the termination of the instance"},
}

func codeOf(err error) string {
	var api smithy.APIError
	if errors.As(err, &api) {
		return api.ErrorCode()
	}
	return ""
}

// kindOf returns what an error code means. An unknown code counts as a mistake in the request, unless the service says
// that the fault is on its side.
func kindOf(api smithy.APIError, status int) errorKind {
	code := api.ErrorCode()
	known, found := errorKinds[code]
	switch {
	case found:
		return known
	case strings.HasSuffix(code, "LimitExceeded"):
		return errorKind{target.Quota, false, quotaAdvice}
	case strings.Contains(code, "NotFound"):
		return errorKind{class: target.NotFound}
	case status >= 500 || api.ErrorFault() == smithy.FaultServer:
		return errorKind{target.Unavailable, true, ""}
	}

	return errorKind{class: target.Invalid}
}

// classifyError converts an error to a target.Error with its class (TG-114). It returns nil for nil.
func (c *session) classifyError(err error) error {
	if err == nil {
		return nil
	}

	if known := (*target.Error)(nil); errors.As(err, &known) {
		return err
	}

	if codeOf(err) == "VPCIdNotSpecified" {
		err = errNoDefaultNetwork
	}

	e := &target.Error{Op: i18n.Key(c.op), Action: c.op, Target: Name, Scope: c.spec.Key.Scope, Err: err}
	var api smithy.APIError
	var answer *awshttp.ResponseError
	var network net.Error

	status := 0
	if errors.As(err, &answer) {
		status = answer.HTTPStatusCode()
		e.Request = answer.ServiceRequestID()
	}

	switch {
	case errors.As(err, &api):
		k := kindOf(api, status)
		e.Code = api.ErrorCode()
		e.Class = k.class
		e.Retry = k.retry
		e.Fix = k.advice
		said, _, _ := strings.Cut(api.ErrorMessage(), " Encoded authorization failure message:")

		if op := (*smithy.OperationError)(nil); e.Code == unauthorized && errors.As(err, &op) {
			e.Fix = i18n.Textf("the account needs more permissions for ec2:%s, see docs/targets/ec2.md",
				op.OperationName)
		}

		e.Err = rewordedError{i18n.Textf("%s (%s)", said, e.Code), err}

	case errors.Is(err, errNested):
		e.Class = target.Invalid
		e.Fix = "use another target for it"

	case errors.Is(err, errInvalid):
		e.Class = target.Invalid

	case errors.Is(err, errMissing), errors.Is(err, errGone):
		e.Class = target.NotFound

	case errors.Is(err, errNoDefaultNetwork):
		e.Fix = i18n.Textf(subnetAdvice, c.region)
		e.Class = target.NotFound

	case errors.Is(err, errZone):
		e.Class = target.Conflict
		e.Fix = "set " + keyZone + " to the zone of the volume, and create the machine again"

	case errors.Is(err, errBusy), errors.Is(err, errDeleting):
		e.Class = target.Conflict
		e.Retry = true

	case errors.Is(err, context.DeadlineExceeded), errors.Is(err, context.Canceled),
		errors.As(err, &network) && network.Timeout():
		e.Class = target.Timeout
		e.Retry = true
		e.Err = rewordedError{"the service did not answer in time", err}

	case errors.Is(err, errAccount), strings.Contains(err.Error(), "get credentials"): // the SDK has no type for it
		e.Class = target.Credentials

	default:
		e.Class = target.Unavailable
		e.Retry = true
	}

	if e.Class == target.Credentials && c.profile != "" {
		c.forgetConfig()
		e.Fix = cmp.Or(e.Fix, i18n.Textf("check %s; %s", keyProfile, loginAdvice(c.profile)))
	} else if e.Class == target.Credentials {
		e.Fix = cmp.Or(e.Fix, keysAdvice)
	}

	return e
}

// rewordedError replaces the text of an error. errors.Is still finds the original error.
type rewordedError struct {
	text i18n.Text
	error
}

func (s rewordedError) Error() string    { return s.text.String() }
func (s rewordedError) Words() i18n.Text { return s.text }
func (s rewordedError) Unwrap() error    { return s.error }
