package access

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/roboconf/workbench/runtime/api"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func withStore(t *testing.T, test func(*testing.T, *Store)) {
	synctest.Test(t, func(t *testing.T) { test(t, must(Open(filepath.Join(t.TempDir(), "tokens.json")))) })
}

func operator(name string, life time.Duration) api.Grant {
	return api.Grant{Name: name, Role: api.Operator, Expires: time.Now().Add(life)}
}

func expect(t *testing.T, s *Store, c api.Credential, want error) {
	t.Helper()
	if _, err := s.Check(c.Secret); !errors.Is(err, want) {
		t.Errorf("%s: %v, want %v", c.Secret, err, want)
	}
}

func TestSecretsSurviveARestartButAreNotStored(t *testing.T) {
	withStore(t, func(t *testing.T, s *Store) {
		token := must(s.AddToken(operator("équipe", time.Hour)))
		link := must(s.AddLink(operator("a@b", time.Hour)))
		session := must(s.Login(" " + link.Secret + "\r\n"))

		if text := string(must(os.ReadFile(s.file))); strings.Contains(text, "rbc_") {
			t.Errorf("the file has a secret:\n%s", text)
		}

		s = must(Open(s.file))
		expect(t, s, token, nil)
		expect(t, s, session, nil)
		if _, err := s.Login(link.Secret); !errors.Is(err, api.ErrUnauthorized) {
			t.Errorf("a used link after a restart: %v", err)
		}
	})
}

func TestNothingOutlastsWhatItWasMadeOf(t *testing.T) {
	withStore(t, func(t *testing.T, s *Store) {
		token := must(s.AddToken(operator("ci", 13*time.Hour)))
		first := must(s.Login(token.Secret))

		link := must(s.AddLink(token.Grant))
		time.Sleep(LinkLife)
		if _, err := s.Login(link.Secret); !errors.Is(err, api.ErrExpired) {
			t.Errorf("an old link: %v", err)
		}

		time.Sleep(11 * time.Hour)
		renewed := must(s.Login(must(s.AddLink(first.Grant)).Secret))
		late := must(s.Login(token.Secret))
		time.Sleep(time.Hour)
		expect(t, s, first, api.ErrExpired)
		expect(t, s, renewed, api.ErrExpired)
		expect(t, s, late, nil)
		time.Sleep(time.Hour)
		expect(t, s, late, api.ErrExpired)
		expect(t, s, must(s.AddToken(operator("ci", time.Hour))), nil)
		expect(t, s, token, api.ErrUnauthorized)
	})
}

func TestRemovingATokenEndsItsSessions(t *testing.T) {
	withStore(t, func(t *testing.T, s *Store) {
		token := must(s.AddToken(operator("ci", time.Hour)))
		other := must(s.AddToken(operator("ops", time.Hour)))
		session := must(s.Login(token.Secret))

		if s.Remove("ci", "typo") == nil || s.Logout(token.Grant) != nil || s.List()[0].Sessions != 1 {
			t.Fatalf("after a typo and a logout: %+v", s.List())
		}

		expect(t, s, token, nil)
		if err := s.Remove("ci"); err != nil {
			t.Fatal(err)
		}

		expect(t, s, session, api.ErrUnauthorized)
		expect(t, s, other, nil)
		if _, err := s.AddLink(session.Grant); err == nil {
			t.Error("a request that was admitted before the removal made a link")
		}
	})
}

func TestTheOldestOfTooManySessionsEnds(t *testing.T) {
	withStore(t, func(t *testing.T, s *Store) {
		token := must(s.AddToken(operator("class", time.Hour)))
		first := must(s.Login(token.Secret))
		second := must(s.Login(token.Secret))

		for range maxSessions - 1 {
			must(s.Login(token.Secret))
		}

		expect(t, s, first, api.ErrUnauthorized)
		expect(t, s, second, nil)
	})
}

func TestWrongTokensAreRefused(t *testing.T) {
	withStore(t, func(t *testing.T, s *Store) {
		must(s.AddToken(operator("ci", time.Hour)))
		for _, name := range []string{"ci", "", "a b", "ada@laptop", "-x", "a\x1b[2J", "a\n", strings.Repeat("a", 65)} {
			if _, err := s.AddToken(operator(name, time.Hour)); err == nil {
				t.Errorf("%q was accepted", name)
			}
		}

		if _, err := s.AddToken(api.Grant{Name: "x", Role: api.Anyone}); !errors.Is(err, api.ErrBadRequest) {
			t.Errorf("the role anyone: %v", err)
		}
	})
}

func TestStoredFormats(t *testing.T) {
	const format1 = `{"version": 1, "entries": [{"kind": "token", "name": "ci", "role": "reader", "application": "shop",
		"sha256": "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad",
		"created": "2026-12-29T17:00:00Z", "expires": "2027-01-28T17:00:00Z"}]}`
	withStore(t, func(t *testing.T, s *Store) {
		open := func(text string) (*Store, error) {
			must(0, os.WriteFile(s.file, []byte(text), 0o600))
			return Open(s.file)
		}

		if g := must(must(open(format1)).Check("abc")); g.Name != "ci" ||
			g.Role != api.Reader || g.Application != "shop" {
			t.Errorf("format 1 has %+v", g)
		}

		for text, want := range map[string]string{`{"version": 2, "entries": 1}`: "format 2", format1[:40]: "damaged"} {
			if _, err := open(text); err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("%s: %v", text, err)
			}
		}
	})
}
