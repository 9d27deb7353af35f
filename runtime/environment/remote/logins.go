package remote

import (
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/secret"
	"github.com/roboconf/workbench/internal/trust"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
)

// Logins gives access to a user's stored logins. The function itself returns that user's environment variables. Each
// login belongs to an environment and to the path of a folder, or to no folder. No file of an application can influence
// where a token is sent.
type Logins func(variable string) string

// storedLogin is the content of one secret.
type storedLogin struct {
	Format int `json:"format"`
	client.Login
}

const loginFormat = 1

// storeFor returns the store and the name under which a login is kept. The store is separate from the other secrets, so
// that ${secret:NAME} cannot refer to a login.
func (env Logins) storeFor(n Named) (store secret.Store, name string, err error) {
	store, err = secret.Own(env)
	store.Dir = filepath.Join(filepath.Dir(store.Dir), "logins")

	if n.Dir != "" {
		n.Dir = trust.Folder(n.Dir)
	}

	return store, fmt.Sprintf("%x", sha256.Sum256([]byte(n.Dir+"\x00"+n.Environment))), err
}

// Find returns the login from the environment variables or else the stored login, and the zero value if there is
// neither. A folder without an environment has no login, because it names a lab on this host.
func (env Logins) Find(n Named) (client.Login, error) {
	l := client.Login{
		Address:     env(api.ManagerVariable),
		Token:       env(api.TokenVariable),
		Fingerprint: env(api.FingerprintVariable),
	}

	switch {
	case n.Environment == "" && (n.Dir != "" || l.Address == ""):
		return client.Login{}, nil
	case (l.Address == "") != (l.Token == ""):
		return client.Login{}, i18n.Errorf("set both %s and %s, or neither", api.ManagerVariable, api.TokenVariable)
	case l.Address != "":
		return l, nil
	}

	store, name, err := env.storeFor(n)
	if err != nil { // a user without a home has no logins
		return client.Login{}, nil
	}

	text, err := store.Value(name)
	var stored storedLogin
	switch {
	case errors.Is(err, secret.ErrNone):
	case err != nil, json.Unmarshal([]byte(text), &stored) != nil:
		return client.Login{},
			i18n.Errorf("read the login for %s: %s or its key %s is damaged; run roboconf login again",
				n.Environment, filepath.Join(store.Dir, name), store.Key)
	case stored.Format > loginFormat:
		return client.Login{}, i18n.Errorf("read the login for %s: it has the format %d of a newer roboconf; "+
			"use that, or run roboconf login again", n.Environment, stored.Format)
	}

	return stored.Login, nil
}

// Set stores a login, and replaces any previous one.
func (env Logins) Set(n Named, l client.Login) error {
	store, name, err := env.storeFor(n)
	if err != nil {
		return err
	}

	text, _ := json.Marshal(storedLogin{loginFormat, l}) // it has only strings and a number
	return store.Set(name, string(text))
}

// Remove deletes a login. The error is secret.ErrNone if there is none.
func (env Logins) Remove(n Named) error {
	store, name, err := env.storeFor(n)
	if err != nil {
		return err
	}
	return store.Remove(name)
}
