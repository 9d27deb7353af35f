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

// The file in which an agent keeps secrets, and the version of its format.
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
	App    string   `json:"app"`
	Ref    string   `json:"ref"`
	Value  []byte   `json:"value"`
	Former [][]byte `json:"former,omitempty"` // still masked, because a process may have them
	Users  []string `json:"users"`            // the deployed instances whose recipes got it
}

func (s keptSecret) id() message.SecretID { return message.SecretID{App: s.App, Ref: s.Ref} }

// keptSecrets are the secrets of a machine. They are on its disk, so that instances start again without a manager.
type keptSecrets struct {
	file string

	mu   sync.Mutex
	list []keptSecret
}

// readSecrets returns the secrets that an earlier process kept. After an error there are none; the manager has them.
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
	if json.Unmarshal(text, &form) != nil || form.Format != secretsFormat { // the error could quote a secret
		return k, fmt.Errorf("%s is damaged, or of a later release", file)
	}

	k.list = form.Secrets
	return k, nil
}

func indexOf(list []keptSecret, id message.SecretID) int {
	return slices.IndexFunc(list, func(s keptSecret) bool { return s.id() == id })
}

// value returns a secret; "" if it is missing.
func (k *keptSecrets) value(id message.SecretID) string {
	k.mu.Lock()
	defer k.mu.Unlock()

	if at := indexOf(k.list, id); at >= 0 {
		return string(k.list[at].Value)
	}

	return ""
}

// missing returns those of some secrets that are not kept.
func (k *keptSecrets) missing(ids []message.SecretID) []message.SecretID {
	k.mu.Lock()
	defer k.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(ids), func(id message.SecretID) bool { return indexOf(k.list, id) >= 0 })
}

// update notes that an instance uses some secrets, and stores the values that came for them.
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

// usedBy returns the secrets that the recipes of an instance have got.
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

// release notes that an instance does not use some secrets any more, and deletes those that no other one uses.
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

// write replaces the secrets. The caller holds mu.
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

// forms returns all values as output may contain them: also in a URL, and in the JSON of ROBOCONF_CONTEXT_FILE.
func (k *keptSecrets) forms() (texts []string) {
	k.mu.Lock()
	defer k.mu.Unlock()

	for _, s := range k.list {
		for _, value := range append([][]byte{s.Value}, s.Former...) {
			if plain := secretenv.Forms(string(value)); plain != nil {
				quoted, _ := json.Marshal(string(value)) // every string has a JSON form
				texts = append(append(texts, plain...),
					model.PercentEncode(string(value)), string(quoted[1:len(quoted)-1]))
			}
		}
	}

	slices.Sort(texts)
	return slices.Compact(texts)
}
