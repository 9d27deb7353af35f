package access

import (
	"time"

	"github.com/roboconf/workbench/internal/codec/jsonfile"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
)

const formatVersion = 1

// stored is the content of the file.
type stored struct {
	Version int     `json:"version"`
	Entries []entry `json:"entries"`
}

// entry describes one secret.
type entry struct {
	Kind        kind      `json:"kind"`
	Hash        string    `json:"sha256"`
	Name        string    `json:"name"`
	Role        api.Role  `json:"role"`
	Application string    `json:"application,omitempty"`
	Created     time.Time `json:"created"`
	Expires     time.Time `json:"expires"` // for a link, the end of its session
}

func (e entry) grant() api.Grant {
	return api.Grant{Name: e.Name, Role: e.Role, Application: e.Application, Expires: e.Expires, Hash: e.Hash}
}

func (e entry) expired() bool {
	return !time.Now().Before(e.Expires) || (e.Kind == link && time.Since(e.Created) >= LinkLife)
}

// Open reads the store in a file, which need not exist. Only one process may use it at a time.
func Open(file string) (*Store, error) {
	content, err := jsonfile.Read[stored](file, formatVersion)
	if err != nil {
		return nil, i18n.Errorf("read the tokens: %w", err)
	}
	return &Store{file: file, entries: content.Entries, changed: make(chan struct{})}, nil
}

// save replaces the entries, unless they cannot be written.
func (s *Store) save(entries []entry) error {
	if err := jsonfile.Write(s.file, stored{formatVersion, entries}); err != nil {
		return i18n.Errorf("store the tokens: %w", err)
	}

	close(s.changed)
	s.entries = entries
	s.changed = make(chan struct{})

	return nil
}
