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
	model  *model
	launch launcher

	mu       sync.Mutex
	accounts map[string]*account
	requests int
}

// getOrCreateAccount returns the account with a name, and creates it on first use.
func (s *server) account(name string) *account {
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
	s.requests++
	id := fmt.Sprintf("00000000-0000-4000-8000-%012d", s.requests)
	s.mu.Unlock()

	w.Header().Set("x-amzn-RequestId", id)

	name, err := signer(r)
	var text string
	if err == nil {
		a := s.account(name)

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

		text, err = s.act(a, r, body, id)
	}

	var refused *refusal
	if errors.As(err, &refused) {
		w.Header().Set("Content-Type", "text/xml;charset=UTF-8")
		w.WriteHeader(refused.status)
		text = refused.body(id)
	}

	if other := (*jsonRefusal)(nil); errors.As(err, &other) {
		w.WriteHeader(http.StatusBadRequest)
		_ = json.NewEncoder(w).Encode(other)
	}

	_, _ = io.WriteString(w, text) // A client that has disconnected needs no response.
}

// accessKeyOf returns the access key with which a request claims to be signed. It does not verify the signature.
func signer(r *http.Request) (string, error) {
	_, scope, found := strings.Cut(r.Header.Get("Authorization"), "Credential=")
	name, _, whole := strings.Cut(scope, "/")
	if !found || !whole || r.Method != http.MethodPost {
		return "", refuse("MissingAuthenticationToken", "Request is missing Authentication Token")
	}

	return name, nil
}

// verifySignature recomputes the signature over the headers that the client declared, and returns an API error if it
// differs or the request has expired.
func verify(a *account, r *http.Request, body []byte) error {
	given := r.Header.Get("Authorization")
	_, rest, _ := strings.Cut(given, "Credential=")

	scope := strings.Split(rest[:max(0, strings.Index(rest, ","))], "/")
	_, rest, _ = strings.Cut(given, "SignedHeaders=")

	signed := strings.Split(rest[:max(0, strings.Index(rest, ","))], ";")
	at, err := time.Parse("20060102T150405Z", r.Header.Get("X-Amz-Date"))
	if err != nil || len(scope) != 5 || !slices.Contains(signed, "host") {
		return refuse("IncompleteSignature", "The request signature does not conform to AWS standards")
	}
	if a.Expired || time.Since(at).Abs() > 15*time.Minute {
		return refuse("RequestExpired", "Request has expired.")
	}

	again := &http.Request{
		Method: r.Method,
		Host:   r.Host,
		URL:    &url.URL{Scheme: "http", Host: r.Host, Path: r.URL.Path},
		Header: http.Header{},
	}

	for _, name := range signed {
		switch name {
		case "host":
		case "content-length":
			again.Header.Set(name, fmt.Sprint(r.ContentLength))
		default:
			again.Header[http.CanonicalHeaderKey(name)] = r.Header.Values(name)
		}
	}

	_, err = v4.NewSigner(credentials.NewStaticCredentials(a.name, a.Secret, "")).Sign(again,
		bytes.NewReader(body), scope[3], scope[2], at)
	if err != nil || again.Header.Get("Authorization") != given {
		return &refusal{401, "AuthFailure", "AWS was not able to validate the provided access credentials"}
	}

	return nil
}

// runAction authenticates, authorizes and decodes a request, runs its action under the lock of the account, and returns
// the body of the response.
func (s *server) act(a *account, r *http.Request, body []byte, id string) (string, error) {
	a.mu.Lock()
	defer a.mu.Unlock()

	if err := verify(a, r, body); err != nil {
		return "", err
	}

	if target := r.Header.Get("X-Amz-Target"); target != "" {
		return a.callJSON(target, r.Header.Get("Authorization"), body)
	}

	if a.throttles() {
		return "", &refusal{503, "RequestLimitExceeded", "Request limit exceeded."}
	}

	parameters, err := url.ParseQuery(string(body))
	if err != nil {
		return "", refuse("MalformedQueryString", "%v", err)
	}

	action := parameters.Get("Action")
	version := parameters.Get("Version")
	operation, known := s.model.Operations[action]
	if !known || version != s.model.Metadata.APIVersion {
		return "", refuse("InvalidAction", "The action %s is not valid for this web service.", action)
	}

	// Tagging a new resource needs a separate permission (user guide, "Grant permission to tag resources during
	// creation").
	if !a.allows(action) || (parameters.Has("TagSpecification.1.ResourceType") && !a.allows("CreateTags")) {
		return "", &refusal{
			403, "UnauthorizedOperation",
			"You are not authorized to perform this operation. Encoded authorization failure message: " +
				strings.Repeat("x", 300),
		}
	}

	parameters.Del("Action")
	parameters.Del("Version")

	asked, err := s.model.decode(operation.Input.Shape, grow(parameters), "")
	if err != nil {
		return "", err
	}

	do := actions[action]
	if do == nil {
		return "", &refusal{501, "NotImplemented", "this fake does not know " + action}
	}

	a.settle()
	o, err := do(a, asked)
	a.enforce()
	if err != nil {
		return "", err
	}

	return s.model.answer(action, id, o), nil
}

// typed adapts a handler with a typed request to the signature in actions, by converting the decoded parameters through
// JSON. The model has already validated the values.
func on[In any](do func(*account, In) (object, error)) func(*account, any) (object, error) {
	return func(a *account, asked any) (object, error) {
		var in In
		text, err := json.Marshal(asked)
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
	"RunInstances": on((*account).runInstances), "DescribeInstances": on((*account).describeInstances),
	"TerminateInstances": on((*account).terminateInstances), "StartInstances": on((*account).startInstances),
	"ModifyInstanceAttribute": on((*account).modifyInstanceAttribute),
	"CreateVolume":            on((*account).createVolume), "DescribeVolumes": on((*account).describeVolumes),
	"AttachVolume": on((*account).attachVolume), "DeleteVolume": on((*account).deleteVolume),
	"DescribeAddresses": on((*account).describeAddresses), "AssociateAddress": on((*account).associateAddress),
	"DescribeSubnets": on((*account).describeSubnets), "DescribeSecurityGroups": on((*account).describeSecurityGroups),
	"DescribeImages": on((*account).describeImages), "DescribeKeyPairs": on((*account).describeKeyPairs),
	"DescribeInstanceTypes": on((*account).describeInstanceTypes), "CreateTags": on((*account).createTags),
	"CreateSecurityGroup":           on((*account).createSecurityGroup),
	"DeleteSecurityGroup":           on((*account).deleteSecurityGroup),
	"AuthorizeSecurityGroupIngress": on((*account).authorizeIngress),
	"RevokeSecurityGroupIngress":    on((*account).revokeIngress),
	"DescribeRouteTables":           on((*account).describeRouteTables),
	"DescribeRegions":               on((*account).describeRegions),
	"DescribeSnapshots":             on((*account).describeSnapshots),
	"GetConsoleOutput":              on((*account).getConsoleOutput),
}
