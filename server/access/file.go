package access

import (
	"time"

	"github.com/roboconf/workbench/internal/codec/jsonfile"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
)

const formatVersion = 1

// fileContent is the JSON content of the store's file.
type fileContent struct {
	Version int     `json:"version"`
	Entries []entry `json:"entries"`
}

// entry describes one secret.
type entry struct {
	Kind        secretKind `json:"kind"`
	Hash        string     `json:"sha256"`
	Name        string     `json:"name"`
	Role        api.Role   `json:"role"`
	Application string     `json:"application,omitempty"`
	Created     time.Time  `json:"created"`
	Expires     time.Time  `json:"expires"` // for a link, when its session expires
}

func (e entry) grant() api.Grant {
	return api.Grant{Name: e.Name, Role: e.Role, Application: e.Application, Expires: e.Expires, Hash: e.Hash}
}

// isExpired reports whether the secret can no longer be used. A link also expires LinkLife after it was created.
func (e entry) isExpired() bool {
	return !time.Now().Before(e.Expires) || (e.Kind == kindLink && time.Since(e.Created) >= LinkLife)
}

// Open reads the store from a file, which need not exist. Only one process may use the file at a time.
func Open(file string) (*Store, error) {
	content, err := jsonfile.Read[fileContent](file, formatVersion)
	if err != nil {
		return nil, i18n.Errorf("read the tokens: %w", err)
	}
	return &Store{file: file, entries: content.Entries, changed: make(chan struct{})}, nil
}

// save writes entries to the file, makes them the store's entries and signals the change. If writing fails, the store
// is unchanged.
func (s *Store) save(entries []entry) error {
	if err := jsonfile.Write(s.file, fileContent{formatVersion, entries}); err != nil {
		return i18n.Errorf("store the tokens: %w", err)
	}

	close(s.changed)
	s.entries = entries
	s.changed = make(chan struct{})

	return nil
}
