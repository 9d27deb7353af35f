package broker

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"crypto/subtle"
	"errors"
	"fmt"
	"regexp"

	"github.com/roboconf/workbench/runtime/broker/record"
)

// account is a stored user, without the password.
type account struct {
	name        string
	salt, hash  []byte
	expressions [3]string         // the expressions for configure, write and read, as given
	patterns    [3]*regexp.Regexp // the compiled expressions; nil permits nothing
	topic       string            // exchange with limited routing keys; "" for none
	keysText    string            // the expression for these routing keys, as given
	keys        *regexp.Regexp    // the compiled expression for the routing keys
	onDisk      bool              // stored on disk; set by Ensure, not for users in Config
}

// permission is a kind of permission for a name.
type permission uint8

const (
	permConfigure permission = iota
	permWrite
	permRead
)

var permissionNames = [...]string{"configure", "write", "read"}

// newAccount returns the account for a user, with a random salt, the hash of the password and the compiled permissions.
// It fails if the name is empty or a permission is not a valid regular expression.
func newAccount(u User) (*account, error) {
	a := &account{
		name:        u.Name,
		salt:        make([]byte, 16),
		expressions: [3]string{u.Configure, u.Write, u.Read},
		topic:       u.Topic,
		keysText:    u.Keys,
	}

	if u.Name == "" {
		return nil, errors.New("make a user: it has no name")
	}

	rand.Read(a.salt)

	if u.Password != "" { // without a password only a certificate is accepted
		a.hash = hashPassword(a.salt, u.Password)
	}

	if err := a.compilePermissions(); err != nil {
		return nil, err
	}

	return a, nil
}

// compilePermissions compiles the permission expressions of the account into a.patterns, and the expression for routing
// keys into a.keys. Each must match a whole name. An empty permission gets no pattern.
func (a *account) compilePermissions() error {
	for i, text := range a.expressions {
		if text == "" {
			continue
		}

		re, err := regexp.Compile("^(?:" + text + ")$")
		if err != nil {
			return fmt.Errorf("make the user %q: what it may %s: %w", a.name, permissionNames[i], err)
		}

		a.patterns[i] = re
	}

	var err error
	a.keys, err = regexp.Compile("^(?:" + a.keysText + ")$")
	if err != nil {
		return fmt.Errorf("make the user %q: the keys that it may bind: %w", a.name, err)
	}

	return nil
}

// mayBind reports whether the user may bind a routing key of an exchange that it may read.
func (a *account) mayBind(exchange, key string) bool {
	return a.topic == "" || a.topic != exchange || a.keys.MatchString(key)
}

// hashPassword returns the salted hash of a password. It uses a single round, because the passwords are long random
// values that cannot be guessed.
func hashPassword(salt []byte, password string) []byte {
	sum := sha256.Sum256(append(append([]byte(nil), salt...), password...))
	return sum[:]
}

func (a *account) allows(p permission, name string) bool {
	if name == "" {
		name = "amq.default"
	}
	return a.patterns[p] != nil && a.patterns[p].MatchString(name)
}

// dummyAccount replaces an unknown user in comparisons, so that the answer takes the same time.
var dummyAccount = &account{salt: make([]byte, 16), hash: make([]byte, sha256.Size)}

// verifyPassword returns the user with a name and a password, or nil if they are wrong.
func (b *Broker) verifyPassword(name, password string) *account {
	b.mu.Lock()
	a := b.users[name]
	b.mu.Unlock()

	against := a
	if a == nil {
		against = dummyAccount
	}

	if subtle.ConstantTimeCompare(hashPassword(against.salt, password), against.hash) != 1 {
		return nil
	}

	return a
}

// findUser returns a user whose name was proven by a certificate, or nil if the user does not exist.
func (b *Broker) findUser(name string) *account {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.users[name]
}

// Ensure creates or changes a user. Connected clients are affected from their next operation on. The user is stored
// in the folder of the broker with a salted hash of the password.
func (b *Broker) Ensure(ctx context.Context, u User) error {
	a, err := newAccount(u)
	if err != nil {
		return err
	}

	b.mu.Lock()
	if b.closed {
		b.mu.Unlock()
		return ErrClosed
	}

	a.onDisk = b.disk != nil
	if old := b.users[u.Name]; old != nil && !old.onDisk {
		a.onDisk = false // it is in Config, which is read again at the next start
	}

	b.users[u.Name] = a
	b.usersVersion++

	var batch uint64
	if a.onDisk {
		batch = b.disk.storeDefinition(a.toRecord())
	}
	b.mu.Unlock()

	return b.waitForBatch(ctx, batch)
}

func (a *account) toRecord() record.User {
	return record.User{
		Name:      a.name,
		Salt:      a.salt,
		Hash:      a.hash,
		Configure: a.expressions[permConfigure],
		Write:     a.expressions[permWrite],
		Read:      a.expressions[permRead],
		Topic:     a.topic,
		Keys:      a.keysText,
	}
}

// Remove deletes a user and closes its connections. It succeeds if the user does not exist.
func (b *Broker) Remove(ctx context.Context, name string) error {
	b.mu.Lock()
	if b.closed {
		b.mu.Unlock()
		return ErrClosed
	}

	a := b.users[name]
	var batch uint64
	if a != nil {
		delete(b.users, name)
		b.usersVersion++

		if a.onDisk {
			batch = b.disk.storeDefinition(record.UserGone{Name: name})
		}

		for c := range b.conns {
			if c.userName == name {
				c.forceClose(fmt.Sprintf("user '%s' is deleted", name))
			}
		}
	}

	b.mu.Unlock()

	return b.waitForBatch(ctx, batch)
}
