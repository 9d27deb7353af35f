package access

import (
	"encoding/json"
	"slices"

	"github.com/roboconf/workbench/internal/i18n"
)

// Export returns the digests of the tokens for the Import of another manager. Links and sessions stay here.
func (s *Store) Export() ([]byte, error) {
	s.mu.Lock()
	defer s.mu.Unlock()

	tokens := s.entriesExcept(func(e entry) bool { return e.Kind != kindToken })
	return json.Marshal(fileContent{formatVersion, tokens})
}

// Import adds the tokens of an Export, except for those whose names are taken. An empty text has no tokens.
func (s *Store) Import(exported []byte) error {
	if len(exported) == 0 {
		return nil
	}

	var content fileContent
	if err := json.Unmarshal(exported, &content); err != nil {
		return i18n.Errorf("read the tokens: %w", err)
	}

	s.mu.Lock()
	defer s.mu.Unlock()

	added := slices.DeleteFunc(content.Entries, func(token entry) bool {
		return slices.ContainsFunc(s.entries, func(e entry) bool { return e.Kind == kindToken && e.Name == token.Name })
	})
	if len(added) == 0 {
		return nil
	}

	return s.save(slices.Concat(s.entries, added))
}
