// Package store keeps the state of the manager on disk.
//
// The store contains a snapshot of the manager's journal and the events that came after it. To load it, the manager
// replays these events on the snapshot. The store also contains the history for users, the files of recipes and a
// readable export. It contains no secrets, because targets only refer to them (MG-55).
package store

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"log/slog"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"time"

	"go.etcd.io/bbolt"
	berrors "go.etcd.io/bbolt/errors"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/sys/atomicfile"
	"github.com/roboconf/workbench/runtime/fsm"
	"github.com/roboconf/workbench/runtime/manager"
)

// Options configure a store.
type Options struct {
	// History is the maximum number of history records, or 100,000 when zero. The oldest records are deleted first.
	History int
	// CompactAfter is the number of bytes of events after which Due requests a new snapshot; 16 MiB when zero.
	CompactAfter int64
	Log          *slog.Logger // nil for no log
}

// Step is an event that changed the manager's journal, with its history records.
type Step struct {
	At      time.Time
	Event   fsm.Event // see manager.JournalEvent
	History []Record
}

// Loaded is the content of a store.
type Loaded struct {
	Journal *manager.Journal // nil for a new store
	Steps   []Step           // the events since that journal, in order, without history
	// Damaged describes what could not be read (MG-53). A backup of the file is then in the same folder.
	Damaged []string
}

// Empty reports whether the store is new.
func (l *Loaded) Empty() bool { return l.Journal == nil && len(l.Steps) == 0 }

// ErrLocked means that another process uses the store (MG-3).
var ErrLocked = i18n.Errorf("another manager uses it")

// ErrNewer means that a later version wrote the store (MG-52).
var ErrNewer = manager.ErrNewer

// These are the buckets of the database, and the keys in metaBucket.
var (
	metaBucket    = []byte("meta")
	eventBucket   = []byte("events")
	historyBucket = []byte("history")
	formatKey     = []byte("format")
	journalKey    = []byte("journal") // a checksum, then manager.EncodeJournal
)

const (
	fileName       = "state.db"
	lockHolderFile = "state.holder" // identifies the process that uses the store, for error messages
	lockTimeout    = 200 * time.Millisecond
)

// Store is an open store. Its methods may be called from any goroutine.
type Store struct {
	dir     string
	options Options
	db      *bbolt.DB

	mu           sync.Mutex // held while steps are numbered and written
	lastStep     uint64     // number of the last step
	pendingBytes int64      // bytes of events since the snapshot
	recordCount  int        // number of history records
}

// Open opens the store in a folder, and creates the folder if necessary. If another process uses the store, the error
// wraps ErrLocked and names that process. After ErrNewer and ErrDamaged, the store is unchanged (MG-3, MG-52). An older
// format is converted after a backup.
func Open(dir string, o Options) (*Store, error) { return openWithMigrations(dir, o, migrations()) }

// openWithMigrations opens or creates the store in dir, and initializes it with the given migrations. It locks the
// database and writes the ID of this process to lockHolderFile. The error wraps ErrLocked if another process has the
// lock.
func openWithMigrations(dir string, o Options, steps []migration) (*Store, error) {
	if o.History <= 0 {
		o.History = 100_000
	}
	if o.CompactAfter <= 0 {
		o.CompactAfter = 16 << 20
	}
	if o.Log == nil {
		o.Log = slog.New(slog.DiscardHandler)
	}

	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, i18n.Errorf("open the store: %w", err)
	}

	s := &Store{dir: dir, options: o}

	file := filepath.Join(dir, fileName)
	db, err := openFile(file)
	if errors.Is(err, berrors.ErrTimeout) {
		return nil, i18n.Errorf("open the store %s: %w: %s; stop it first, or use another folder",
			dir, ErrLocked, s.describeLockHolder())
	}

	if err != nil {
		return nil, i18n.Errorf("open the store %s: %w", file, err)
	}

	s.db = db

	if err := s.initialize(steps); err != nil {
		_ = db.Close() // the first error is more useful
		return nil, i18n.Errorf("open the store %s: %w", file, err)
	}

	holder := fmt.Sprintf("%d\n%s\n", os.Getpid(), time.Now().UTC().Format(time.RFC3339))
	if err := atomicfile.Write(filepath.Join(dir, lockHolderFile), []byte(holder), 0o600); err != nil {
		_ = db.Close()
		return nil, i18n.Errorf("open the store: %w", err)
	}

	return s, nil
}

// openFile checks the database, then opens it.
func openFile(file string) (*bbolt.DB, error) {
	if err := checkFile(file); err != nil {
		return nil, err
	}

	return bbolt.Open(file, 0o600, &bbolt.Options{
		Timeout:        lockTimeout,
		NoFreelistSync: true,
		FreelistType:   bbolt.FreelistMapType,
	})
}

// describeLockHolder describes the process that uses the store, for error messages.
func (s *Store) describeLockHolder() string {
	data, err := os.ReadFile(filepath.Join(s.dir, lockHolderFile))
	pid, since, _ := strings.Cut(strings.TrimSpace(string(data)), "\n")
	if _, number := strconv.Atoi(pid); err != nil || number != nil {
		return "an unknown process"
	}

	return "process " + pid + ", since " + since
}

// initialize creates the buckets, converts an older format, and counts the stored events and records.
func (s *Store) initialize(steps []migration) error {
	if err := s.migrate(steps); err != nil {
		return err
	}

	return s.db.View(func(tx *bbolt.Tx) error {
		events := tx.Bucket(eventBucket)
		s.lastStep = events.Sequence()
		if key, _ := events.Cursor().Last(); key != nil && binary.BigEndian.Uint64(key) != s.lastStep {
			return damagedError("its last event is missing")
		}

		err := events.ForEach(func(_, value []byte) error {
			s.pendingBytes += int64(len(value))
			return nil
		})

		s.recordCount = tx.Bucket(historyBucket).Stats().KeyN
		return err
	})
}

// Close closes the store, so that another process can use it.
func (s *Store) Close() error {
	_ = os.Remove(filepath.Join(s.dir, lockHolderFile)) // an error has no effect, because the lock is on the database
	if err := s.db.Close(); err != nil {
		return i18n.Errorf("close the store: %w", err)
	}
	return nil
}

// Copy writes a copy of the database to another folder. It reads in one transaction, so steps may be appended meanwhile
// (see "Database backups" in the README of bbolt).
func (s *Store) Copy(dir string) error {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	return s.db.View(func(tx *bbolt.Tx) error { return tx.CopyFile(filepath.Join(dir, fileName), 0o600) })
}

// Size returns the size of the database in bytes. It fails if the database is closed, or if its file is missing or
// truncated.
func (s *Store) Size() (size int64, err error) {
	err = s.db.View(func(tx *bbolt.Tx) error {
		info, err := os.Stat(filepath.Join(s.dir, fileName))
		size = tx.Size()
		if err == nil && info.Size() < size {
			err = damagedError("its file is cut")
		}

		return err
	})

	return size, err
}

// Append stores steps durably, either all of them or none, in a single transaction with one fsync.
func (s *Store) Append(steps []Step) error {
	if len(steps) == 0 {
		return nil
	}

	values := make([][]byte, len(steps))
	size := int64(0)
	for i, step := range steps {
		data, err := manager.EncodeEvent(step.Event)
		if err != nil {
			return i18n.Errorf("append to the store: %w", err)
		}
		values[i] = encodeFrame(step.At, data)
		size += int64(len(values[i]))
	}

	s.mu.Lock()
	defer s.mu.Unlock()

	records := s.recordCount
	err := s.db.Update(func(tx *bbolt.Tx) error {
		bucket := tx.Bucket(eventBucket)
		bucket.FillPercent = 1 // keys are ascending, so pages can be filled completely
		for i, value := range values {
			if err := bucket.Put(encodeNumber(s.lastStep+uint64(i)+1), value); err != nil {
				return err
			}
		}

		if err := bucket.SetSequence(s.lastStep + uint64(len(steps))); err != nil {
			return err
		}

		var err error
		records, err = s.addHistory(tx, steps, records)
		return err
	})
	if err != nil {
		return i18n.Errorf("append to the store: %w", err)
	}

	s.lastStep += uint64(len(steps))
	s.pendingBytes += size
	s.recordCount = records

	return nil
}

// encodeNumber encodes n in big-endian order, so that keys sort by their number.
func encodeNumber(n uint64) []byte { return binary.BigEndian.AppendUint64(nil, n) }

// encodeFrame encodes an event as its checksum, its time and its data.
func encodeFrame(at time.Time, data []byte) []byte {
	b := make([]byte, 16, 16+len(data))
	binary.BigEndian.PutUint64(b[4:], uint64(at.Unix()))
	binary.BigEndian.PutUint32(b[12:], uint32(at.Nanosecond()))
	b = append(b, data...)
	binary.BigEndian.PutUint32(b, crc32.ChecksumIEEE(b[4:]))

	return b
}

// decodeFrame is the inverse of encodeFrame. It verifies the checksum and decodes the event.
func decodeFrame(b []byte) (Step, error) {
	if len(b) < 16 || crc32.ChecksumIEEE(b[4:]) != binary.BigEndian.Uint32(b) {
		return Step{}, i18n.Errorf("its checksum is wrong")
	}

	at := time.Unix(int64(binary.BigEndian.Uint64(b[4:])), int64(binary.BigEndian.Uint32(b[12:]))).UTC()
	ev, err := manager.DecodeEvent(b[16:])
	return Step{At: at, Event: ev}, err
}

// Load reads the snapshot and the steps that came after it. If some steps are damaged, Load reports that, creates a
// backup, and returns all steps before the first damaged one. It only returns an error if it cannot read anything.
func (s *Store) Load() (l *Loaded, err error) {
	defer func() {
		if r := recover(); r != nil {
			err = i18n.Errorf("load the store %s: %w", s.dir, damagedError("%v", r))
			l = nil
		}
	}()

	l = &Loaded{}
	lost := false
	next := uint64(0)
	err = s.db.View(func(tx *bbolt.Tx) error {
		if data := tx.Bucket(metaBucket).Get(journalKey); data != nil {
			var err error
			l.Journal, err = readJournal(data)
			if err != nil {
				return err
			}
		}

		return tx.Bucket(eventBucket).ForEach(func(key, value []byte) error {
			step, err := decodeFrame(value)
			n := binary.BigEndian.Uint64(key)
			if next != 0 && next != n {
				err = i18n.Errorf("event %d is missing before it", next)
			}

			next = n + 1

			switch {
			case lost: // after a gap, later events could have a different effect
			case err != nil:
				lost = true
				l.Damaged = append(l.Damaged, fmt.Sprintf("event %d: %v; it is lost, like all events after it", n, err))
			default:
				l.Steps = append(l.Steps, step)
			}

			return nil
		})
	})
	if err != nil {
		return nil, i18n.Errorf("load the store %s: %w", s.dir, err)
	}

	l.Damaged = append(l.Damaged, l.Journal.Damaged()...)

	if lost {
		if err := s.createBackup("damaged"); err != nil {
			return nil, err
		}
	}

	return l, nil
}

func readJournal(data []byte) (*manager.Journal, error) {
	j, err := manager.DecodeJournal(data)
	if err != nil && !errors.Is(err, ErrNewer) {
		err = damagedError("%w", err)
	}
	return j, err
}

// Mark returns the number of the last step. If the caller takes a Journal now, before the next Append, this number is
// the mark to pass to Compact.
func (s *Store) Mark() uint64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.lastStep
}

// NeedsCompaction reports whether it is time for a new snapshot.
func (s *Store) NeedsCompaction() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.pendingBytes >= s.options.CompactAfter
}

// Compact replaces the snapshot with a journal, and deletes the steps up to mark, which the journal must include.
// Append may be called concurrently.
func (s *Store) Compact(j *manager.Journal, mark uint64) error {
	data, err := manager.EncodeJournal(j)
	if err != nil {
		return i18n.Errorf("compact the store: %w", err)
	}

	s.mu.Lock()
	defer s.mu.Unlock()

	var left int64
	err = s.db.Update(func(tx *bbolt.Tx) error {
		if err := tx.Bucket(metaBucket).Put(journalKey, data); err != nil {
			return err
		}
		left, err = deleteEventsUpTo(tx, mark)
		return err
	})
	if err != nil {
		return i18n.Errorf("compact the store: %w", err)
	}

	s.pendingBytes = left
	return nil
}

// deleteEventsUpTo deletes the events up to and including mark, and returns the size of the remaining events. It copies
// the few remaining events to a new bucket, which is faster than deleting many.
func deleteEventsUpTo(tx *bbolt.Tx, mark uint64) (int64, error) {
	old := tx.Bucket(eventBucket)
	last := old.Sequence()

	type entry struct{ key, value []byte }
	var rest []entry
	cursor := old.Cursor()
	for key, value := cursor.Seek(encodeNumber(mark + 1)); key != nil; key, value = cursor.Next() {
		rest = append(rest, entry{append([]byte(nil), key...), append([]byte(nil), value...)})
	}

	if err := tx.DeleteBucket(eventBucket); err != nil {
		return 0, err
	}

	fresh, err := tx.CreateBucket(eventBucket)
	if err != nil {
		return 0, err
	}

	var left int64
	for _, e := range rest {
		left += int64(len(e.value))
		if err := fresh.Put(e.key, e.value); err != nil {
			return 0, err
		}
	}

	return left, fresh.SetSequence(last)
}
