//go:build e2e

package ec2_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/roboconf/workbench/runtime/target"
)

// TG-114: errors say in words what is wrong, and what to do.
func TestFailures(t *testing.T) {
	t.Parallel()

	for _, c := range []struct {
		account set
		class   target.Class
		words   string
	}{
		{set{"Expired": true}, target.Credentials, "Request has expired. (RequestExpired); log in again"},
		{set{"Secret": "another"}, target.Credentials, "check ec2.access.key and ec2.secret.key"},
		{
			set{"Denied": []string{"RunInstances"}},
			target.Credentials,
			"not authorized to perform this operation. (UnauthorizedOperation); the account needs more permissions",
		},
		{set{"VCPUs": 1}, target.Quota, "your current vCPU limit of 1"},
		{set{"Throttled": 1}, target.Throttled, "Request limit exceeded"},
	} {
		a := newAccount(t, c.account)
		_, err := newHandler(t).Create(t.Context(), spec("/vm", a.properties()))
		wants(t, err, c.class, c.words)
	}
}

// An account with half of the quota gets half of the machines, and knows it before.
func TestHalfOfTheQuota(t *testing.T) {
	t.Parallel()

	a := newAccount(t, set{"VCPUs": 4})
	h := newHandler(t)
	var errs []error
	for n := range 4 {
		_, err := h.Create(t.Context(), spec(fmt.Sprintf("/vm%d", n), a.properties()))
		errs = append(errs, err)
	}

	if errs[0] != nil || errs[1] != nil {
		t.Error(errs)
	}

	wants(t, errs[2], target.Quota, "ask Amazon for a higher quota")
	wants(t, errs[3], target.Quota, "limit of 4")
	up(t, spec("/vm1", a.properties())) // both are visible then

	want := []target.Usage{
		{
			Account: "arn:aws:servicequotas:eu-west-1:000000000001:ec2/L-1216C47A",
			Name:    "vCPUs",
			Limit:   4,
			Used:    4,
			Each:    2,
		},
	}

	if got, err := h.Usages(t.Context(), a.properties()); err != nil || !slices.Equal(got, want) {
		t.Errorf("%+v, %v; want %+v", got, err, want)
	}
}

// TG-113: throttling only delays, and the user is told why.
func TestThrottled(t *testing.T) {
	t.Parallel()

	a := newAccount(t, set{"Throttled": 4})

	o := options()
	told := 0
	o.Tell = func(p target.Progress) {
		if target.ClassOf(p.Failed) == target.Throttled {
			told++
		}
	}

	if _, err := target.Converge(t.Context(), newHandler(t), spec("/vm", a.properties()), target.Up, o); err != nil ||
		told != 4 {
		t.Errorf("told %d times, %v", told, err)
	}
}

// Lists come in pages.
func TestPages(t *testing.T) {
	t.Parallel()

	a := newAccount(t, set{"Page": 2, "Lag": 0})
	h := newHandler(t)
	for n := range 5 {
		if _, err := h.Create(t.Context(), spec(fmt.Sprintf("/vm%d", n), a.properties())); err != nil {
			t.Fatal(err)
		}
	}

	if all, err := h.List(t.Context(), a.properties(), "d"); err != nil || len(all) != 5 {
		t.Errorf("%+v, %v", all, err)
	}
}

// TG-160: a profile of Amazon's own configuration is used in place of keys. New keys are found without a restart.
func TestProfile(t *testing.T) {
	a := newAccount(t, nil)
	file := filepath.Join(t.TempDir(), "credentials")
	write := func(secret string) {
		text := fmt.Sprintf("[work]\naws_access_key_id = %s\naws_secret_access_key = %s\n", a.Name, secret)
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}

	t.Setenv("AWS_SHARED_CREDENTIALS_FILE", file)
	t.Setenv("AWS_CONFIG_FILE", filepath.Join(t.TempDir(), "none"))
	write("old")

	h := newHandler(t)
	s := spec("/vm", a.with("ec2.profile", "work", "ec2.access.key", "", "ec2.secret.key", ""))
	_, err := h.Create(t.Context(), s)
	wants(t, err, target.Credentials, "ec2.profile")
	write("secret-of-" + a.Name)
	if _, err := h.Create(t.Context(), s); err != nil {
		t.Error(err)
	}

	s.Properties["ec2.profile"] = "none"
	_, err = h.Create(t.Context(), s)
	wants(t, err, target.Credentials, "none")
}

func TestProcessorOfASize(t *testing.T) {
	t.Parallel()

	a := newAccount(t, set{})
	for size, want := range map[string]string{"t3.small": "amd64", "t4g.small": "arm64"} {
		p := a.properties()
		p["ec2.instance.type"] = size
		if got, err := newHandler(t).Processor(t.Context(), p); err != nil || got != want {
			t.Errorf("%s: %q, %v", size, got, err)
		}
	}
}
