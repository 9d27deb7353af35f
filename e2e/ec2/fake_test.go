//go:build e2e

package ec2_test

import (
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/e2e/ec2test"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/ec2"
	"github.com/roboconf/workbench/runtime/target/targettest"
)

func TestMain(m *testing.M) {
	_ = os.Setenv("AWS_EC2_METADATA_DISABLED", "true") // no test may ask for the role of this host
	os.Exit(m.Run())
}

// account is an account of the fake that only one test uses.
type account struct{ *ec2test.Account }

type set = ec2test.Settings

func newAccount(t *testing.T, s set) *account {
	t.Helper()
	return accountOf(t, s, ec2test.Start(t, nil))
}

// accountOf returns another account of a service, in which everything takes a moment.
func accountOf(t *testing.T, s set, service *ec2test.Account) *account {
	t.Helper()
	a := &account{service.NewAccount()}
	a.Set(t, set{"Boot": 10, "Shutdown": 10, "Lag": 20})
	a.Set(t, s)
	return a
}

// login makes the account that of the files of the aws command, and returns their folder.
func (a *account) login(t *testing.T) string {
	home := t.TempDir()
	for _, variable := range a.Login(t, home) {
		name, value, _ := strings.Cut(variable, "=")
		t.Setenv(name, value)
		if value == "" || name == "AWS_ENDPOINT_URL" { // the files alone must be enough
			_ = os.Unsetenv(name)
		}
	}

	return filepath.Join(home, ".aws")
}

// userData reads what an agent would read from the metadata service.
func (a *account) userData(t *testing.T, id string) string {
	t.Helper()

	at := a.Address + "/metadata/" + id + "/latest/"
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
		"ec2.endpoint": a.Address, "ec2.region": "eu-west-1",
		"ec2.access.key": a.Name, "ec2.secret.key": a.Secret(),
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
		Creating: time.Minute,
		Stopped:  time.Minute,
		Deleting: time.Minute,
		Missing:  2 * time.Second,
		Unknown:  2 * time.Second,
		Finish:   time.Minute,
		First:    5 * time.Millisecond,
		Longest:  20 * time.Millisecond,
	}}
}

func spec(scope string, properties map[string]string) target.Spec {
	return target.Spec{
		Key:        target.Key{Domain: "d", App: "shop", Scope: scope, Gen: 1},
		Properties: properties,
		UserData:   "application.name = shop\n",
	}
}
