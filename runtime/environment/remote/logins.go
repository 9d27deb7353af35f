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

// Logins finds the logins of the user whose variables it returns. Each belongs to the path of a folder, or to no
// folder, and to an environment. No file of an application has a say in where a token goes.
type Logins func(variable string) string

// storedLogin is the content of one secret.
type storedLogin struct {
	Format int `json:"format"`
	client.Login
}

const loginFormat = 1

// store returns where a login is kept. That is beside the other secrets, so that ${secret:NAME} cannot name it.
func (env Logins) store(n Named) (store secret.Store, name string, err error) {
	store, err = secret.Own(env)
	store.Dir = filepath.Join(filepath.Dir(store.Dir), "logins")

	if n.Dir != "" {
		n.Dir = trust.Folder(n.Dir)
	}

	return store, fmt.Sprintf("%x", sha256.Sum256([]byte(n.Dir+"\x00"+n.Environment))), err
}

// Find returns the login of the variables, otherwise the stored one; the zero value if there is none. A folder without
// an environment has none, because that names a lab of this host.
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

	store, name, err := env.store(n)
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

// Set stores a login, in place of an earlier one.
func (env Logins) Set(n Named, l client.Login) error {
	store, name, err := env.store(n)
	if err != nil {
		return err
	}

	text, _ := json.Marshal(storedLogin{loginFormat, l}) // it has only texts and a number
	return store.Set(name, string(text))
}

// Remove deletes a login. The error is secret.ErrNone if there is none.
func (env Logins) Remove(n Named) error {
	store, name, err := env.store(n)
	if err != nil {
		return err
	}
	return store.Remove(name)
}
