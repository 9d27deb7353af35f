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

// secretsForm is the content of secretsFile.
type secretsForm struct {
	Format  int          `json:"format"`
	Secrets []keptSecret `json:"secrets"`
}

// keptSecret is a secret that the manager has sent.
type keptSecret struct {
	App   string `json:"app"`
	Ref   string `json:"ref"`
	Value []byte `json:"value"`
	// Former holds previous values. They are still masked, because a process may have them.
	Former [][]byte `json:"former,omitempty"`
	// Users lists the deployed instances whose recipes have received the secret.
	Users []string `json:"users"`
}

func (s keptSecret) id() message.SecretID { return message.SecretID{App: s.App, Ref: s.Ref} }

// secretStore holds the secrets of a machine. They are stored on its disk, so that instances can start again without a
// manager.
type keptSecrets struct {
	file string

	mu   sync.Mutex
	list []keptSecret
}

// openSecretStore reads the secrets that a previous process has stored. After an error it returns an empty store,
// because the manager still has the secrets.
func readSecrets(file string) (*keptSecrets, error) {
	k := &keptSecrets{file: file}

	text, err := os.ReadFile(file)
	if errors.Is(err, fs.ErrNotExist) {
		return k, nil
	}
	if err != nil {
		return k, err
	}

	var form secretsForm
	// The JSON error is not returned, because it could quote a secret.
	if json.Unmarshal(text, &form) != nil || form.Format != secretsFormat {
		return k, fmt.Errorf("%s is damaged, or of a later release", file)
	}

	k.list = form.Secrets
	return k, nil
}

func indexOf(list []keptSecret, id message.SecretID) int {
	return slices.IndexFunc(list, func(s keptSecret) bool { return s.id() == id })
}

// lookupValue returns the value of a secret, or "" if it is not stored.
func (k *keptSecrets) value(id message.SecretID) string {
	k.mu.Lock()
	defer k.mu.Unlock()

	if at := indexOf(k.list, id); at >= 0 {
		return string(k.list[at].Value)
	}

	return ""
}

// missingIDs returns the given secrets that are not stored.
func (k *keptSecrets) missing(ids []message.SecretID) []message.SecretID {
	k.mu.Lock()
	defer k.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(ids), func(id message.SecretID) bool { return indexOf(k.list, id) >= 0 })
}

// update records that an instance uses the given secrets, and stores the values received for them.
func (k *keptSecrets) update(path string, ids []message.SecretID, values map[message.SecretID]string) error {
	k.mu.Lock()
	defer k.mu.Unlock()

	list := slices.Clone(k.list)
	changed := false
	for _, id := range ids {
		value, given := values[id]
		at := indexOf(list, id)
		if at < 0 && !given {
			continue
		}

		if at < 0 {
			at = len(list)
			list = append(list, keptSecret{App: id.App, Ref: id.Ref, Value: []byte(value)})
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

	return k.write(list)
}

// usedBy returns the secrets that the recipes of an instance have received.
func (k *keptSecrets) usedBy(path string) (ids []message.SecretID) {
	k.mu.Lock()
	defer k.mu.Unlock()

	for _, s := range k.list {
		if slices.Contains(s.Users, path) {
			ids = append(ids, s.id())
		}
	}

	return ids
}

// release records that an instance no longer uses the given secrets, and deletes the secrets that no other instance
// uses.
func (k *keptSecrets) release(path string, ids []message.SecretID) error {
	k.mu.Lock()
	defer k.mu.Unlock()

	list := slices.Clone(k.list)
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

	return k.write(slices.DeleteFunc(list, func(s keptSecret) bool { return len(s.Users) == 0 }))
}

// writeLocked replaces the stored secrets. The caller must hold mu.
func (k *keptSecrets) write(list []keptSecret) error {
	text, err := json.Marshal(secretsForm{secretsFormat, list})
	if err == nil {
		err = atomicfile.Write(k.file, text, 0o600)
	}

	if err != nil {
		return fmt.Errorf("keep the secrets of this machine: %w", err)
	}

	k.list = list
	return nil
}

// allEncodings returns all values in each form in which output may contain them, including in a URL and in the JSON of
// ROBOCONF_CONTEXT_FILE.
func (k *keptSecrets) forms() (texts []string) {
	k.mu.Lock()
	defer k.mu.Unlock()

	for _, s := range k.list {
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
