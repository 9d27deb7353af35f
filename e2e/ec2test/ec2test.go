// Package ec2test gives tests an account in the fake of Amazon EC2, tools/ec2fake.
package ec2test

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/roboconf/workbench/e2e"
	"github.com/roboconf/workbench/runtime/target/cloud/cloudtest"
)

// Every account has this region and this image.
const (
	Region = "eu-west-1"
	Image  = "ami-00000000000000001" // the latest Debian 13 image for amd64
)

// Account is an account that only one test uses.
type Account struct {
	// Address is the URL of the fake service.
	Address string
	// Name is the name of the account, which is also its access key.
	Name   string
	guests *hypervisorServer
}

// Settings change the behavior of an account. The keys are the fields of the type settings in tools/ec2fake. Durations
// are in milliseconds.
type Settings map[string]any

var accountCount atomic.Int64

// Start runs ec2fake with additional arguments until the end of the test, and returns an account in it. The machines of
// instances run in hypervisor. If hypervisor is nil, instances are only records, and nothing runs.
func Start(t testing.TB, hypervisor cloudtest.Hypervisor, arguments ...string) *Account {
	t.Helper()

	a := &Account{guests: &hypervisorServer{hypervisor: hypervisor}}
	if hypervisor != nil {
		mux := http.NewServeMux()
		mux.Handle("POST /{instance}/{operation}", a.guests)
		server := httptest.NewServer(mux)
		t.Cleanup(server.Close)
		arguments = append(arguments, "-hypervisor", server.URL)
	}

	cmd := exec.Command(e2e.Program(t, "ec2fake"), arguments...)
	cmd.Stderr = os.Stderr

	out, errOut := cmd.StdoutPipe()
	in, errIn := cmd.StdinPipe()
	if err := errors.Join(errOut, errIn, cmd.Start()); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = in.Close() // ec2fake removes its machines, then exits.
		_ = cmd.Wait()
	})

	address, err := bufio.NewReader(out).ReadString('\n')
	if err != nil {
		t.Fatalf("read the address of ec2fake: %v", err)
	}

	a.Address = strings.TrimSpace(address)
	return a.NewAccount()
}

// NewAccount returns a new account of the same service.
func (a *Account) NewAccount() *Account {
	return &Account{a.Address, fmt.Sprintf("AKIA%d", accountCount.Add(1)), a.guests}
}

// Secret returns the secret key.
func (a *Account) Secret() string { return "secret-of-" + a.Name }

// Login writes the files that "aws configure" would write into home/.aws, with the fake as the endpoint of all
// services. It returns environment variables that keep the SDK from using other files or the metadata service.
func (a *Account) Login(t testing.TB, home string) (environment []string) {
	t.Helper()

	config := filepath.Join(home, ".aws", "config")
	credentials := filepath.Join(home, ".aws", "credentials")
	keys := fmt.Appendf(nil, "[default]\naws_access_key_id = %s\naws_secret_access_key = %s\n", a.Name, a.Secret())
	if err := errors.Join(
		os.MkdirAll(filepath.Dir(config), 0o700),
		os.WriteFile(config, fmt.Appendf(nil, "[default]\nregion = %s\nendpoint_url = %s\n", Region, a.Address), 0o600),
		os.WriteFile(credentials, keys, 0o600),
	); err != nil {
		t.Fatal(err)
	}

	return []string{
		"AWS_CONFIG_FILE=" + config, "AWS_SHARED_CREDENTIALS_FILE=" + credentials, "AWS_ENDPOINT_URL=" + a.Address,
		"AWS_EC2_METADATA_DISABLED=true", "AWS_PROFILE=", "AWS_REGION=", "AWS_DEFAULT_REGION=", "AWS_ACCESS_KEY_ID=",
	}
}

// Set changes the behavior of the account.
func (a *Account) Set(t testing.TB, s Settings) {
	t.Helper()
	body, err := json.Marshal(s)
	if err != nil {
		t.Fatal(err)
	}
	a.callControlAPI(t, http.MethodPut, "/accounts/"+a.Name, body)
}

// ChangeInstanceState stops or terminates an instance, as its owner or EC2 itself would. state is stopped, terminated,
// or poweroff for a shutdown from inside the machine. code is the code of the reason that EC2 then reports.
func (a *Account) ChangeInstanceState(t testing.TB, instance, state, code string) {
	t.Helper()
	a.callControlAPI(t, http.MethodPost,
		"/instances/"+instance+"?"+url.Values{"state": {state}, "code": {code}}.Encode(), nil)
}

// Guest returns the machine of an instance, or nil if the instance has not booted yet.
func (a *Account) Guest(instance string) cloudtest.Guest { return a.guests.findGuest(instance) }

// callControlAPI sends a request to the fake's endpoints for tests and returns the body of the response. The test fails
// on an error.
func (a *Account) callControlAPI(t testing.TB, method, path string, body []byte) []byte {
	t.Helper()

	ctx := context.WithoutCancel(t.Context()) // Cleanup functions also call this method.
	r, err := http.NewRequestWithContext(ctx, method, a.Address+path, bytes.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}

	answer, err := http.DefaultClient.Do(r)
	if err != nil {
		t.Fatal(err)
	}
	defer answer.Body.Close()

	text, err := io.ReadAll(answer.Body)
	if err != nil || answer.StatusCode != http.StatusOK {
		t.Fatal(method, path, answer.Status, string(text), err)
	}

	return text
}
