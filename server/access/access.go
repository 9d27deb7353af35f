// Package access stores the secrets with which clients authenticate to a manager over TCP.
//
// A token has a name and lasts for weeks. A link is valid once, for minutes. Either one can start a browser session,
// which has the same name and never outlasts the token or link's grant. Only hashes of the secrets are stored.
package access

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
)

// These constants limit the lifetime and the number of secrets.
const (
	LinkLife    = 10 * time.Minute
	SessionLife = 12 * time.Hour

	maxTokens = 1000
	// maxSessions limits the sessions of one name, and separately its links. The oldest one is dropped.
	maxSessions = 200
)

// secretKind says whether a secret is a token, a link or a session. It is also part of the secret's text.
type secretKind string

const (
	kindToken   secretKind = "token"
	kindLink    secretKind = "link"
	kindSession secretKind = "session"
)

func (k secretKind) prefix() string { return "rbc_" + string(k) + "_" }

// Store holds the secrets of one deployment. It is safe for concurrent use.
type Store struct {
	file string

	mu      sync.Mutex
	entries []entry       // the oldest first
	changed chan struct{} // closed and replaced at each change
}

// hashSecret returns the SHA-256 hash of a secret. It needs neither a salt nor a slow function, because a secret has
// 130 random bits.
func hashSecret(secret string) string { return fmt.Sprintf("%x", sha256.Sum256([]byte(secret))) }

// IsTokenName reports whether name is valid for a token. Users have names such as ada@laptop, which are not valid, so a
// token is never mistaken for a user.
func IsTokenName(name string) bool { return tokenNamePattern().MatchString(name) }

var tokenNamePattern = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^[\pL\pN][\pL\pM\pN._-]{0,63}$`)
})

// AddToken creates a token with the given grant. It replaces an expired token of the same name.
func (s *Store) AddToken(g api.Grant) (api.Credential, error) {
	if !IsTokenName(g.Name) {
		return api.Credential{}, api.ErrBadRequest.Errorf(
			"%q cannot name a token: use up to 64 letters, digits and ._-", g.Name)
	}

	s.mu.Lock()
	defer s.mu.Unlock()

	kept := s.entriesExcept(func(e entry) bool { return e.Name == g.Name && e.isExpired() })
	switch {
	case slices.ContainsFunc(kept, func(e entry) bool { return e.Name == g.Name }):
		return api.Credential{}, i18n.Errorf("there is a token %s already: remove it, or choose another name", g.Name)
	case countEntries(kept, func(e entry) bool { return e.Kind == kindToken }) >= maxTokens:
		return api.Credential{}, i18n.Errorf("there are %d tokens already: remove one", maxTokens)
	}

	return s.addSecret(kept, kindToken, g)
}

// AddLink creates a one-time login link. If the grant has a hash, the secret that it came from must still exist. The
// session that the link starts expires no later than the grant.
func (s *Store) AddLink(g api.Grant) (api.Credential, error) {
	s.mu.Lock()
	defer s.mu.Unlock()

	if _, found := s.findByHash(g.Hash); g.Hash != "" && !found {
		return api.Credential{}, api.ErrUnauthorized
	}

	return s.addSecret(s.entries, kindLink, g)
}

// Login starts a session with a token or a link. A link cannot be used again.
func (s *Store) Login(secret string) (api.Credential, error) {
	s.mu.Lock()
	defer s.mu.Unlock()

	from, err := s.validEntry(secret)
	if err != nil {
		return api.Credential{}, err
	}

	return s.addSecret(s.entriesExcept(func(e entry) bool { return e.Kind == kindLink && e.Hash == from.Hash }),
		kindSession, from.grant())
}

// addSecret generates a secret for a grant, and saves its entry together with the entries in kept. It drops expired
// links and sessions, and the oldest one if there are too many. The caller must hold s.mu.
func (s *Store) addSecret(kept []entry, k secretKind, g api.Grant) (api.Credential, error) {
	if !slices.Contains(api.Roles(), g.Role) {
		return api.Credential{}, api.ErrBadRequest.Errorf(
			"there is no role %q: use reader, operator, author or admin", g.Role)
	}

	now := time.Now().UTC().Truncate(time.Second)
	secret := k.prefix() + rand.Text()
	if end := now.Add(SessionLife); k != kindToken && (g.Expires.IsZero() || g.Expires.After(end)) {
		g.Expires = end
	}

	kept = slices.DeleteFunc(slices.Clone(kept), func(e entry) bool { return e.Kind != kindToken && e.isExpired() })
	if same := func(e entry) bool { return e.Kind == k && e.Name == g.Name }; countEntries(kept, same) >= maxSessions {
		oldest := slices.IndexFunc(kept, same)
		kept = slices.Delete(kept, oldest, oldest+1)
	}

	e := entry{k, hashSecret(secret), g.Name, g.Role, g.Application, now, g.Expires.UTC().Truncate(time.Second)}
	if err := s.save(append(kept, e)); err != nil {
		return api.Credential{}, err
	}

	return api.Credential{Grant: e.grant(), Secret: secret}, nil
}

// Check returns the grant of a valid token or session, and an error for any other secret.
func (s *Store) Check(secret string) (api.Grant, error) {
	s.mu.Lock()
	defer s.mu.Unlock()

	e, err := s.validEntry(secret)
	if err == nil && e.Kind == kindLink {
		return api.Grant{}, api.ErrUnauthorized.Errorf("this is the code of a link, not a token")
	}

	return e.grant(), err
}

// validEntry returns the entry of a secret, or an error that explains why the secret is not valid. The caller must hold
// s.mu.
func (s *Store) validEntry(secret string) (entry, error) {
	secret = strings.TrimSpace(secret)
	e, found := s.findByHash(hashSecret(secret))
	refusal := api.ErrUnauthorized
	if found {
		refusal = api.ErrExpired
	}

	switch {
	case found && !e.isExpired():
		return e, nil
	case secret == "":
		return entry{}, refusal.Errorf("a token is needed: send it in the header Authorization, after Bearer")
	case strings.HasPrefix(secret, kindLink.prefix()):
		return entry{}, refusal.Errorf("this link was used already or has expired; roboconf open --console makes a new one")
	case strings.HasPrefix(secret, kindSession.prefix()):
		return entry{}, refusal.Errorf("the session has ended; log in again")
	case found:
		return entry{}, refusal.Errorf("the token %s expired on %s",
			e.Name, e.Expires.Format("2006-01-02 at 15:04 MST"))
	}

	return entry{},
		refusal.Errorf("this manager does not know the token: it is incomplete, was removed, or is for another one")
}

// ContextUntilRevoked returns a context that is canceled when the secret of a grant expires or is removed. The cause of
// the cancellation is then an api.Error.
func (s *Store) ContextUntilRevoked(ctx context.Context, g api.Grant) context.Context {
	ctx, cancel := context.WithCancelCause(ctx)
	go func() {
		for expired := time.After(time.Until(g.Expires)); ctx.Err() == nil; {
			s.mu.Lock()
			_, found := s.findByHash(g.Hash)
			changed := s.changed
			s.mu.Unlock()

			if !found {
				cancel(api.ErrUnauthorized.Errorf("the access of %s was removed", g.Name))
			}

			select {
			case <-expired:
				cancel(api.ErrExpired.Errorf("the access of %s has expired", g.Name))
			case <-changed:
			case <-ctx.Done():
			}
		}
	}()

	return ctx
}

// Logout ends the session of a grant. It does nothing for a token, which stays valid.
func (s *Store) Logout(g api.Grant) error {
	s.mu.Lock()
	defer s.mu.Unlock()

	if e, _ := s.findByHash(g.Hash); e.Kind != kindSession {
		return nil
	}

	return s.save(s.entriesExcept(func(e entry) bool { return e.Hash == g.Hash }))
}

// Remove removes all tokens, links and sessions that have one of the names. If a name is unknown, it removes nothing.
func (s *Store) Remove(names ...string) error {
	s.mu.Lock()
	defer s.mu.Unlock()

	for _, name := range names {
		if !slices.ContainsFunc(s.entries, func(e entry) bool { return e.Name == name }) {
			return i18n.Errorf("there is no token %q; nothing was removed", name)
		}
	}

	return s.save(s.entriesExcept(func(e entry) bool { return slices.Contains(names, e.Name) }))
}

// List returns the tokens, including expired ones, and the users who have a valid link or session. The list is sorted
// by name.
func (s *Store) List() []api.Token {
	s.mu.Lock()
	defer s.mu.Unlock()

	list := []api.Token{}
	for _, e := range s.entriesExcept(func(e entry) bool { return e.Kind != kindToken && e.isExpired() }) {
		at := slices.IndexFunc(list, func(t api.Token) bool {
			return t.Name == e.Name && (!t.Link || (t.Role == e.Role && t.Application == e.Application))
		})
		if at < 0 {
			at = len(list)
			list = append(list, api.Token{Grant: e.grant(), Created: e.Created, Link: e.Kind != kindToken})
		}

		if e.Expires.After(list[at].Expires) {
			list[at].Expires = e.Expires
		}
		if e.Kind == kindSession {
			list[at].Sessions++
		}
	}

	slices.SortStableFunc(list, func(a, b api.Token) int { return cmp.Compare(a.Name, b.Name) })
	return list
}

func (s *Store) findByHash(hash string) (entry, bool) {
	if at := slices.IndexFunc(s.entries, func(e entry) bool { return e.Hash == hash }); at >= 0 {
		return s.entries[at], true
	}
	return entry{}, false
}

// entriesExcept returns a copy of the entries without those for which drop returns true.
func (s *Store) entriesExcept(drop func(entry) bool) []entry {
	return slices.DeleteFunc(slices.Clone(s.entries), drop)
}

func countEntries(entries []entry, matches func(entry) bool) (n int) {
	for _, e := range entries {
		if matches(e) {
			n++
		}
	}
	return n
}
