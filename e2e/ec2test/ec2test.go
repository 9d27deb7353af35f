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

// What every account has.
const (
	Region = "eu-west-1"
	Image  = "ami-00000000000000001" // the latest of Debian 13 for amd64
)

// Account is an account that only one test uses.
type Account struct {
	Address string // of the service
	Name    string // its access key
	guests  *guests
}

// Settings change an account, see the type settings of tools/ec2fake. Times are in milliseconds.
type Settings map[string]any

var accounts atomic.Int64

// Start starts the fake until the test ends, with more arguments for it. Its machines run in a hypervisor; with nil
// they are only data.
func Start(t testing.TB, hypervisor cloudtest.Hypervisor, arguments ...string) *Account {
	t.Helper()

	a := &Account{guests: &guests{hypervisor: hypervisor}}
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
		_ = in.Close() // it removes its machines, then ends
		_ = cmd.Wait()
	})

	address, err := bufio.NewReader(out).ReadString('\n')
	if err != nil {
		t.Fatalf("read the address of ec2fake: %v", err)
	}

	a.Address = strings.TrimSpace(address)
	return a.Another()
}

// Another returns a new account of the same service.
func (a *Account) Another() *Account {
	return &Account{a.Address, fmt.Sprintf("AKIA%d", accounts.Add(1)), a.guests}
}

// Secret returns the secret key.
func (a *Account) Secret() string { return "secret-of-" + a.Name }

// Login writes the files of "aws configure" into home/.aws, with the fake as the address of all services. It returns
// variables that keep the SDK away from other files and from the metadata service.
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
	a.call(t, http.MethodPut, "/accounts/"+a.Name, body)
}

// Happen changes an instance as its owner or the service would. The state is stopped, terminated, or poweroff for a
// shutdown from inside.
func (a *Account) Happen(t testing.TB, instance, state, code string) {
	t.Helper()
	a.call(t, http.MethodPost, "/instances/"+instance+"?"+url.Values{"state": {state}, "code": {code}}.Encode(), nil)
}

// Guest returns the machine of an instance; nil until it has booted.
func (a *Account) Guest(instance string) cloudtest.Guest { return a.guests.find(instance) }

func (a *Account) call(t testing.TB, method, path string, body []byte) []byte {
	t.Helper()

	ctx := context.WithoutCancel(t.Context()) // cleanups call it too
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
