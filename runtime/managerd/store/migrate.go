package store

import (
	"encoding/binary"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"go.etcd.io/bbolt"

	"github.com/roboconf/workbench/internal/i18n"
)

// migration converts a store to the next format.
type migration func(tx *bbolt.Tx) error

// migrations returns all migrations; the first one converts format 1 to format 2. The current format is the number of
// migrations plus one.
func migrations() []migration { return nil }

// migrate brings the store to the current format, and creates the buckets of a new store. It rejects a newer format. An
// older format is converted in a single transaction, after a backup of the file (MG-52).
func (s *Store) migrate(steps []migration) error {
	latest := uint64(len(steps) + 1)
	found := uint64(0)
	err := s.db.View(func(tx *bbolt.Tx) error {
		if meta := tx.Bucket(metaBucket); meta != nil {
			if data := meta.Get(formatKey); len(data) == 8 {
				found = binary.BigEndian.Uint64(data)
			}
		}
		return nil
	})

	switch {
	case err != nil:
		return err
	case found == latest:
		return nil
	case found > latest:
		return i18n.Errorf("%w: its format is %d, this version reads up to %d; use the version that wrote it",
			ErrNewer, found, latest)
	case found > 0:
		if err := s.createBackup(fmt.Sprintf("format-%d", found)); err != nil {
			return err
		}
		s.options.Log.Info("converting the store", "from", found, "to", latest)
	}

	return s.db.Update(func(tx *bbolt.Tx) error {
		for _, name := range [][]byte{metaBucket, eventBucket, historyBucket} {
			if _, err := tx.CreateBucketIfNotExists(name); err != nil {
				return err
			}
		}

		for format := max(found, 1); found > 0 && format < latest; format++ {
			if err := steps[format-1](tx); err != nil {
				return i18n.Errorf("convert it from format %d to %d: %w", format, format+1, err)
			}
		}

		return tx.Bucket(metaBucket).Put(formatKey, encodeNumber(latest))
	})
}

// createBackup copies the database file within its folder. reason becomes part of the name of the copy.
func (s *Store) createBackup(reason string) error {
	name := fmt.Sprintf("%s.%s.%s", fileName, reason, time.Now().UTC().Format("20060102T150405.000000000"))
	err := s.db.View(func(tx *bbolt.Tx) error { return tx.CopyFile(filepath.Join(s.dir, name), 0o600) })
	if err != nil {
		_ = os.Remove(filepath.Join(s.dir, name)) // an incomplete copy could be mistaken for a complete one
		return i18n.Errorf("create a backup of the store: %w", err)
	}

	s.options.Log.Info("created a backup of the store", "file", name)
	return nil
}
