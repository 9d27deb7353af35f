//lint:file-ignore SA1019 the old SDK has the model, and signs independently of the new one that is tested

package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/aws/aws-sdk-go/aws/credentials"
	v4 "github.com/aws/aws-sdk-go/aws/signer/v4"
)

// server serves the fake AWS API for all accounts.
type server struct {
	model  *apiModel
	launch launcher

	mu           sync.Mutex
	accounts     map[string]*account
	requestCount int
}

// getOrCreateAccount returns the account with a name, and creates it on first use.
func (s *server) getOrCreateAccount(name string) *account {
	s.mu.Lock()
	defer s.mu.Unlock()

	if s.accounts[name] == nil {
		s.accounts[name] = newAccount(name, s.launch)
	}

	return s.accounts[name]
}

// ServeHTTP serves one API request for the account that signed it. If the account's settings say Silent or Cut, it
// sends no response.
func (s *server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(io.LimitReader(r.Body, 1<<20))
	if err != nil {
		return
	}

	s.mu.Lock()
	s.requestCount++
	id := fmt.Sprintf("00000000-0000-4000-8000-%012d", s.requestCount)
	s.mu.Unlock()

	w.Header().Set("x-amzn-RequestId", id)

	name, err := accessKeyOf(r)
	var text string
	if err == nil {
		a := s.getOrCreateAccount(name)

		a.mu.Lock()
		silent := a.Silent
		cut := a.Cut
		a.mu.Unlock()

		if silent {
			<-r.Context().Done()
		}

		if silent || cut {
			panic(http.ErrAbortHandler)
		}

		text, err = s.runAction(a, r, body, id)
	}

	var refused *apiError
	if errors.As(err, &refused) {
		w.Header().Set("Content-Type", "text/xml;charset=UTF-8")
		w.WriteHeader(refused.status)
		text = refused.encodeXML(id)
	}

	if other := (*jsonAPIError)(nil); errors.As(err, &other) {
		w.WriteHeader(http.StatusBadRequest)
		_ = json.NewEncoder(w).Encode(other)
	}

	_, _ = io.WriteString(w, text) // A client that has disconnected needs no response.
}

// accessKeyOf returns the access key with which a request claims to be signed. It does not verify the signature.
func accessKeyOf(r *http.Request) (string, error) {
	_, scope, found := strings.Cut(r.Header.Get("Authorization"), "Credential=")
	name, _, whole := strings.Cut(scope, "/")
	if !found || !whole || r.Method != http.MethodPost {
		return "", badRequest("MissingAuthenticationToken", "Request is missing Authentication Token")
	}

	return name, nil
}

// verifySignature recomputes the signature over the headers that the client declared, and returns an API error if it
// differs or the request has expired.
func verifySignature(a *account, r *http.Request, body []byte) error {
	given := r.Header.Get("Authorization")
	_, rest, _ := strings.Cut(given, "Credential=")

	scope := strings.Split(rest[:max(0, strings.Index(rest, ","))], "/")
	_, rest, _ = strings.Cut(given, "SignedHeaders=")

	signed := strings.Split(rest[:max(0, strings.Index(rest, ","))], ";")
	signedAt, err := time.Parse("20060102T150405Z", r.Header.Get("X-Amz-Date"))
	if err != nil || len(scope) != 5 || !slices.Contains(signed, "host") {
		return badRequest("IncompleteSignature", "The request signature does not conform to AWS standards")
	}
	if a.Expired || time.Since(signedAt).Abs() > 15*time.Minute {
		return badRequest("RequestExpired", "Request has expired.")
	}

	resigned := &http.Request{
		Method: r.Method,
		Host:   r.Host,
		URL:    &url.URL{Scheme: "http", Host: r.Host, Path: r.URL.Path},
		Header: http.Header{},
	}

	for _, name := range signed {
		switch name {
		case "host":
		case "content-length":
			resigned.Header.Set(name, fmt.Sprint(r.ContentLength))
		default:
			resigned.Header[http.CanonicalHeaderKey(name)] = r.Header.Values(name)
		}
	}

	_, err = v4.NewSigner(credentials.NewStaticCredentials(a.name, a.Secret, "")).Sign(resigned,
		bytes.NewReader(body), scope[3], scope[2], signedAt)
	if err != nil || resigned.Header.Get("Authorization") != given {
		return &apiError{401, "AuthFailure", "AWS was not able to validate the provided access credentials"}
	}

	return nil
}

// runAction authenticates, authorizes and decodes a request, runs its action under the lock of the account, and returns
// the body of the response.
func (s *server) runAction(a *account, r *http.Request, body []byte, requestID string) (string, error) {
	a.mu.Lock()
	defer a.mu.Unlock()

	if err := verifySignature(a, r, body); err != nil {
		return "", err
	}

	if target := r.Header.Get("X-Amz-Target"); target != "" {
		return a.runJSONAction(target, r.Header.Get("Authorization"), body)
	}

	if a.consumeThrottle() {
		return "", &apiError{503, "RequestLimitExceeded", "Request limit exceeded."}
	}

	parameters, err := url.ParseQuery(string(body))
	if err != nil {
		return "", badRequest("MalformedQueryString", "%v", err)
	}

	action := parameters.Get("Action")
	version := parameters.Get("Version")
	operation, known := s.model.Operations[action]
	if !known || version != s.model.Metadata.APIVersion {
		return "", badRequest("InvalidAction", "The action %s is not valid for this web service.", action)
	}

	// Tagging a new resource needs a separate permission (user guide, "Grant permission to tag resources during
	// creation").
	if !a.authorize(action) || (parameters.Has("TagSpecification.1.ResourceType") && !a.authorize("CreateTags")) {
		return "", &apiError{
			403, "UnauthorizedOperation",
			"You are not authorized to perform this operation. Encoded authorization failure message: " +
				strings.Repeat("x", 300),
		}
	}

	parameters.Del("Action")
	parameters.Del("Version")

	input, err := s.model.decode(operation.Input.Shape, newParameterTree(parameters), "")
	if err != nil {
		return "", err
	}

	do := actions[action]
	if do == nil {
		return "", &apiError{501, "NotImplemented", "this fake does not know " + action}
	}

	a.releaseVolumes()
	o, err := do(a, input)
	a.applyFirewalls()
	if err != nil {
		return "", err
	}

	return s.model.encodeResponse(action, requestID, o), nil
}

// typed adapts a handler with a typed request to the signature in actions, by converting the decoded parameters through
// JSON. The model has already validated the values.
func typed[In any](do func(*account, In) (object, error)) func(*account, any) (object, error) {
	return func(a *account, input any) (object, error) {
		var in In
		text, err := json.Marshal(input)
		if err == nil {
			err = json.Unmarshal(text, &in)
		}

		if err != nil {
			return nil, err
		}

		return do(a, in)
	}
}

// actions maps the name of each supported EC2 action to its handler.
var actions = map[string]func(*account, any) (object, error){
	"RunInstances":                  typed((*account).runInstances),
	"DescribeInstances":             typed((*account).describeInstances),
	"TerminateInstances":            typed((*account).terminateInstances),
	"StartInstances":                typed((*account).startInstances),
	"ModifyInstanceAttribute":       typed((*account).modifyInstanceAttribute),
	"CreateVolume":                  typed((*account).createVolume),
	"DescribeVolumes":               typed((*account).describeVolumes),
	"AttachVolume":                  typed((*account).attachVolume),
	"DeleteVolume":                  typed((*account).deleteVolume),
	"DescribeAddresses":             typed((*account).describeAddresses),
	"AssociateAddress":              typed((*account).associateAddress),
	"DescribeSubnets":               typed((*account).describeSubnets),
	"DescribeSecurityGroups":        typed((*account).describeSecurityGroups),
	"DescribeImages":                typed((*account).describeImages),
	"DescribeKeyPairs":              typed((*account).describeKeyPairs),
	"DescribeInstanceTypes":         typed((*account).describeInstanceTypes),
	"CreateTags":                    typed((*account).createTags),
	"CreateSecurityGroup":           typed((*account).createSecurityGroup),
	"DeleteSecurityGroup":           typed((*account).deleteSecurityGroup),
	"AuthorizeSecurityGroupIngress": typed((*account).authorizeIngress),
	"RevokeSecurityGroupIngress":    typed((*account).revokeIngress),
	"DescribeRouteTables":           typed((*account).describeRouteTables),
	"DescribeRegions":               typed((*account).describeRegions),
	"DescribeSnapshots":             typed((*account).describeSnapshots),
	"GetConsoleOutput":              typed((*account).getConsoleOutput),
}
