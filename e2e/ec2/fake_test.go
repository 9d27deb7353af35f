//go:build e2e

package ec2_test

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/roboconf/workbench/e2e"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/ec2"
	"github.com/roboconf/workbench/runtime/target/targettest"
)

func TestMain(m *testing.M) {
	_ = os.Setenv("AWS_EC2_METADATA_DISABLED", "true") // no test may ask for the role of this host
	os.Exit(m.Run())
}

// startFake starts the service of tools/ec2fake for one test, and returns its address.
func startFake(t *testing.T, arguments ...string) string {
	t.Helper()
	cmd := exec.Command(e2e.Program(t, "ec2fake"), arguments...)
	cmd.Stderr = os.Stderr
	out, errOut := cmd.StdoutPipe()
	in, errIn := cmd.StdinPipe()
	if err := errors.Join(errOut, errIn, cmd.Start()); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = in.Close() // it ends then
		_ = cmd.Wait()
	})
	address, err := bufio.NewReader(out).ReadString('\n')
	if err != nil {
		t.Fatalf("read the address of ec2fake: %v", err)
	}
	return strings.TrimSpace(address)
}

// account is an account of the fake that only one test uses.
type account struct {
	address, name string
}

var accounts atomic.Int64

// set is what a test says of an account, see tools/ec2fake. Times are in milliseconds.
type set map[string]any

func newAccount(t *testing.T, s set) *account {
	t.Helper()
	return accountOf(t, s, startFake(t))
}

func accountOf(t *testing.T, s set, address string) *account {
	t.Helper()
	a := &account{address, fmt.Sprintf("AKIA%d", accounts.Add(1))}
	a.set(t, set{"Boot": 10, "Shutdown": 10, "Lag": 20})
	a.set(t, s)
	return a
}

func (a *account) set(t *testing.T, s set) {
	t.Helper()
	body, err := json.Marshal(s)
	if err != nil {
		t.Fatal(err)
	}
	a.call(t, http.MethodPut, "/accounts/"+a.name, body)
}

func (a *account) call(t *testing.T, method, path string, body []byte) []byte {
	t.Helper()
	r, err := http.NewRequestWithContext(context.WithoutCancel(t.Context()), method, a.address+path, bytes.NewReader(body))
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

// view is everything that an account has.
type view struct {
	Instances []struct {
		InstanceID, InstanceLifecycle, PrivateIPAddress string
		Placement                                       struct{ AvailabilityZone string }
	}
	Volumes []struct {
		VolumeID, State string
		Tags            []struct{ Key, Value string }
	}
	Calls []string
}

func (a *account) view(t *testing.T) view {
	t.Helper()
	var v view
	if err := json.Unmarshal(a.call(t, http.MethodGet, "/accounts/"+a.name, nil), &v); err != nil {
		t.Fatal(err)
	}
	return v
}

func (a *account) left(t *testing.T) []string {
	var all []string
	v := a.view(t)
	for _, i := range v.Instances {
		all = append(all, i.InstanceID)
	}
	for _, d := range v.Volumes {
		all = append(all, d.VolumeID+" "+d.State)
	}
	return all
}

// happen stops or terminates an instance, as its owner or the service would.
func (a *account) happen(t *testing.T, id, state, code string) {
	t.Helper()
	a.call(t, http.MethodPost, "/instances/"+id+"?"+url.Values{"state": {state}, "code": {code}}.Encode(), nil)
}

// userData reads what an agent would read from the metadata service.
func (a *account) userData(t *testing.T, id string) string {
	t.Helper()
	at := a.address + "/metadata/" + id + "/latest/"
	header := "X-Aws-Ec2-Metadata-Token"
	for _, step := range []struct{ method, path string }{{http.MethodPut, "api/token"}, {http.MethodGet, "user-data"}} {
		r, err := http.NewRequestWithContext(t.Context(), step.method, at+step.path, nil)
		if err != nil {
			t.Fatal(err)
		}
		r.Header.Set("X-Aws-Ec2-Metadata-Token-Ttl-Seconds", "60")
		r.Header.Set("X-Aws-Ec2-Metadata-Token", header)
		answer, err := http.DefaultClient.Do(r)
		if err != nil {
			t.Fatal(err)
		}
		text, err := io.ReadAll(answer.Body)
		_ = answer.Body.Close()
		if err != nil || answer.StatusCode != http.StatusOK {
			t.Fatal(step.path, answer.Status, err)
		}
		header = string(text)
	}
	return header
}

func (a *account) properties() map[string]string {
	return map[string]string{
		"ec2.endpoint": a.address, "ec2.region": "eu-west-1", "ec2.access.key": a.name, "ec2.secret.key": "secret-of-" + a.name,
		"ec2.ami": "ami-00000000000000001", "ec2.instance.type": "t3.small",
	}
}

// with returns the properties of the account with others, given as pairs.
func (a *account) with(pairs ...string) map[string]string {
	p := a.properties()
	for n := 0; n < len(pairs); n += 2 {
		p[pairs[n]] = pairs[n+1]
	}
	return p
}

// newHandler returns a handler that reaches nothing but this host.
func newHandler(t *testing.T) *ec2.Handler {
	h := ec2.New(targettest.Loopback(t)).WithSettle(60 * time.Millisecond) // longer than the lag of the fake
	t.Cleanup(h.Client().CloseIdleConnections)
	return h
}

// options wait as long as the fake needs.
func options() target.Options {
	return target.Options{Limits: target.Limits{
		Creating: time.Minute, Stopped: time.Minute, Deleting: time.Minute, Missing: 2 * time.Second, Unknown: 2 * time.Second,
		Finish: time.Minute, First: 5 * time.Millisecond, Longest: 20 * time.Millisecond,
	}}
}

func spec(scope string, properties map[string]string) target.Spec {
	return target.Spec{Key: target.Key{Domain: "d", App: "shop", Scope: scope, Gen: 1}, Properties: properties, UserData: "application.name = shop\n"}
}
