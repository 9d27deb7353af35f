package agentd

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"sync"

	"github.com/roboconf/workbench/internal/secretenv"
	"github.com/roboconf/workbench/internal/sys/atomicfile"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/message"
)

// secretsFile is the file in which an agent stores secrets, and secretsFormat is the version of its format.
const (
	secretsFile   = "secrets.json"
	secretsFormat = 1
)

// secretsJSON is the content of secretsFile.
type secretsJSON struct {
	Format  int            `json:"format"`
	Secrets []storedSecret `json:"secrets"`
}

// storedSecret is a secret that the manager has sent.
type storedSecret struct {
	App   string `json:"app"`
	Ref   string `json:"ref"`
	Value []byte `json:"value"`
	// Former holds previous values. They are still masked, because a process may have them.
	Former [][]byte `json:"former,omitempty"`
	// Users lists the deployed instances whose recipes have received the secret.
	Users []string `json:"users"`
}

func (s storedSecret) id() message.SecretID { return message.SecretID{App: s.App, Ref: s.Ref} }

// secretStore holds the secrets of a machine. They are stored on its disk, so that instances can start again without a
// manager.
type secretStore struct {
	file string

	mu   sync.Mutex
	list []storedSecret
}

// openSecretStore reads the secrets that a previous process has stored. After an error it returns an empty store,
// because the manager still has the secrets.
func openSecretStore(file string) (*secretStore, error) {
	store := &secretStore{file: file}

	text, err := os.ReadFile(file)
	if errors.Is(err, fs.ErrNotExist) {
		return store, nil
	}
	if err != nil {
		return store, err
	}

	var form secretsJSON
	// The JSON error is not returned, because it could quote a secret.
	if json.Unmarshal(text, &form) != nil || form.Format != secretsFormat {
		return store, fmt.Errorf("%s is damaged, or of a later release", file)
	}

	store.list = form.Secrets
	return store, nil
}

func indexOf(list []storedSecret, id message.SecretID) int {
	return slices.IndexFunc(list, func(s storedSecret) bool { return s.id() == id })
}

// lookupValue returns the value of a secret, or "" if it is not stored.
func (store *secretStore) lookupValue(id message.SecretID) string {
	store.mu.Lock()
	defer store.mu.Unlock()

	if at := indexOf(store.list, id); at >= 0 {
		return string(store.list[at].Value)
	}

	return ""
}

// missingIDs returns the given secrets that are not stored.
func (store *secretStore) missingIDs(ids []message.SecretID) []message.SecretID {
	store.mu.Lock()
	defer store.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(ids), func(id message.SecretID) bool { return indexOf(store.list, id) >= 0 })
}

// update records that an instance uses the given secrets, and stores the values received for them.
func (store *secretStore) update(path string, ids []message.SecretID, values map[message.SecretID]string) error {
	store.mu.Lock()
	defer store.mu.Unlock()

	list := slices.Clone(store.list)
	changed := false
	for _, id := range ids {
		value, given := values[id]
		at := indexOf(list, id)
		if at < 0 && !given {
			continue
		}

		if at < 0 {
			at = len(list)
			list = append(list, storedSecret{App: id.App, Ref: id.Ref, Value: []byte(value)})
		}

		s := &list[at]
		if given && string(s.Value) != value {
			s.Former = append(s.Former, s.Value)
			s.Value = []byte(value)
			changed = true
		}

		if !slices.Contains(s.Users, path) {
			s.Users = append(s.Users, path)
			changed = true
		}
	}

	if !changed {
		return nil
	}

	return store.writeLocked(list)
}

// usedBy returns the secrets that the recipes of an instance have received.
func (store *secretStore) usedBy(path string) (ids []message.SecretID) {
	store.mu.Lock()
	defer store.mu.Unlock()

	for _, s := range store.list {
		if slices.Contains(s.Users, path) {
			ids = append(ids, s.id())
		}
	}

	return ids
}

// release records that an instance no longer uses the given secrets, and deletes the secrets that no other instance
// uses.
func (store *secretStore) release(path string, ids []message.SecretID) error {
	store.mu.Lock()
	defer store.mu.Unlock()

	list := slices.Clone(store.list)
	changed := false
	for n, s := range list {
		if at := slices.Index(s.Users, path); at >= 0 && slices.Contains(ids, s.id()) {
			list[n].Users = slices.Delete(slices.Clone(s.Users), at, at+1)
			changed = true
		}
	}

	if !changed {
		return nil
	}

	return store.writeLocked(slices.DeleteFunc(list, func(s storedSecret) bool { return len(s.Users) == 0 }))
}

// writeLocked replaces the stored secrets. The caller must hold mu.
func (store *secretStore) writeLocked(list []storedSecret) error {
	text, err := json.Marshal(secretsJSON{secretsFormat, list})
	if err == nil {
		err = atomicfile.Write(store.file, text, 0o600)
	}

	if err != nil {
		return fmt.Errorf("keep the secrets of this machine: %w", err)
	}

	store.list = list
	return nil
}

// allEncodings returns all values in each form in which output may contain them, including in a URL and in the JSON of
// ROBOCONF_CONTEXT_FILE.
func (store *secretStore) allEncodings() (texts []string) {
	store.mu.Lock()
	defer store.mu.Unlock()

	for _, s := range store.list {
		for _, value := range append([][]byte{s.Value}, s.Former...) {
			if plain := secretenv.Forms(string(value)); plain != nil {
				quoted, _ := json.Marshal(string(value)) // Every string can be encoded.
				texts = append(texts, plain...)
				texts = append(texts, model.PercentEncode(string(value)), string(quoted[1:len(quoted)-1]))
			}
		}
	}

	slices.Sort(texts)
	return slices.Compact(texts)
}
