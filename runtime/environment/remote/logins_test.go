package remote

import (
	"cmp"
	"fmt"
	"strings"
	"testing"

	"github.com/roboconf/workbench/internal/secret"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
)

func newLogins(t *testing.T) (_ Logins, variables map[string]string) {
	variables = map[string]string{"HOME": t.TempDir()}
	return func(name string) string { return variables[name] }, variables
}

func TestALoginBelongsToAFolderAndAnEnvironment(t *testing.T) {
	logins, variables := newLogins(t)
	own := Named{Dir: t.TempDir(), Environment: "staging"}

	login := client.Login{
		Address: "https://example.org",
		Token:   "t",
	}

	if err := logins.Set(own, login); err != nil {
		t.Fatal(err)
	}

	for n, want := range map[Named]client.Login{
		own: login, {Dir: own.Dir + "/.", Environment: "staging"}: login,
		{Dir: own.Dir}: {}, {Dir: own.Dir, Environment: "production"}: {},
		{Dir: t.TempDir(), Environment: "staging"}: {}, {Name: "shop", Environment: "staging"}: {},
	} {
		if got, err := logins.Find(n); err != nil || got != want {
			t.Errorf("%+v has the login %+v: %v", n, got, err)
		}
	}

	secrets, _ := secret.Own(logins)
	if names, err := secrets.Names(); err != nil || names != nil {
		t.Errorf("files can name the secrets %q: %v", names, err)
	}

	variables[api.ManagerVariable] = "https://example.com"

	if got, err := logins.Find(own); err == nil {
		t.Errorf("an address without a token gives %+v", got)
	}
}

func TestStoredLogins(t *testing.T) {
	logins, _ := newLogins(t)
	n := Named{Environment: "staging"}
	store, _, err := logins.storeFor(n)
	const name = "242a93ba470176338eeb9d3e2de831cf74a3c7413b1d63e00226ea3530caf012"
	for text, want := range map[string]string{
		`{"format":1,"address":"https://example.org","token":"t","fingerprint":"f"}`: "https://example.org t f",
		`{"format":2}`: "format 2 of a newer roboconf", `{`: "is damaged",
	} {
		if err := cmp.Or(err, store.Set(name, text)); err != nil {
			t.Fatal(err)
		}

		if got := fmt.Sprint(logins.Find(n)); !strings.Contains(got, want) {
			t.Errorf("%s: %s, want %q", text, got, want)
		}
	}
}
