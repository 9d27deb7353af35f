package offsite

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/internal/sys/atomicfile"
	"github.com/roboconf/workbench/internal/sys/filelock"
	"github.com/roboconf/workbench/runtime/target"
)

const stateFormat = 1

// State is what a server knows of the data of an application in an environment. Like volumes, it outlives a deployment.
//
// Invariants:
//   - A volume leaves Volumes only if a user has given its data up. Series then changes.
//   - Key changes only in a restore.
type State struct {
	Format   int                 `json:"format"`
	Key      string              `json:"key"`
	KeyGiven bool                `json:"keyGiven,omitempty"`
	HostKeys map[string][]string `json:"hostKeys,omitempty"` // by Storage.Address

	// Series is empty before the first plan, see api.DataBackup.
	Series    string               `json:"series,omitempty"`
	Volumes   []target.NamedVolume `json:"volumes,omitempty"`   // the volumes that must exist
	Restoring bool                 `json:"restoring,omitempty"` // The data may be incomplete.
	Restored  bool                 `json:"restored,omitempty"`  // No plan was applied since the restore.
	// RestoredFrom is the time of the backup that was restored last.
	RestoredFrom time.Time `json:"restoredFrom,omitzero"`
	// Branch changes with each restore. A backup only displaces the backups of its own branch, because the others
	// contain data that were replaced.
	Branch string `json:"branch,omitempty"`

	Place   string    `json:"place,omitempty"` // the address of the storage that the next fields are about
	Since   time.Time `json:"since,omitzero"`  // No backup is due for earlier times.
	Last    time.Time `json:"last,omitzero"`   // the time of the last good backup
	Failed  time.Time `json:"failed,omitzero"` // zero unless the last attempt has failed
	Failure i18n.Text `json:"failure,omitempty"`
	// Unsaved comes from the last Manifest, and Omitted from the last good Manifest.
	Unsaved i18n.Text   `json:"unsaved,omitempty"`
	Omitted []i18n.Text `json:"omitted,omitempty"`
	// Lost is set from when a requested backup finds that the earlier ones are gone until a later backup is stored.
	Lost bool `json:"lost,omitempty"`
}

// For returns the state for a storage. If the state was about another storage, the history of backups is reset.
func (st State) For(p Storage, now time.Time) State {
	if st.Place != p.Address {
		st.Place = p.Address
		st.Since = now
		st.Last = time.Time{}
		st.Failed = time.Time{}
		st.Failure = ""
		st.Unsaved = ""
		st.Omitted = nil
		st.Lost = false
	}

	return st
}

// RecordBackup records a new backup. An incomplete backup does not count as good, but the next attempt still waits for
// the schedule.
func (st *State) RecordBackup(m Manifest, now time.Time) {
	st.Since = now
	st.Failed = time.Time{}
	st.Failure = ""
	st.Unsaved = m.Unsaved

	if m.Unsaved == "" {
		st.Last = m.Time
		st.Omitted = m.Omitted
	}
}

// HasBackups reports whether a backup was stored in the current storage.
func (st State) HasBackups() bool { return !st.Last.IsZero() || st.Unsaved != "" }

const (
	retryPause = time.Hour
	lateAfter  = 2 * time.Hour // A backup may take this long without an alert.
)

// Due returns when the next backup begins, or the zero time for never. It is in the past if a backup was missed.
func (st State) Due(s Settings, now time.Time) time.Time {
	since := cmp.Or(st.Failed, st.Since)
	if since.After(now.Add(time.Minute)) { // The clock was set back.
		return now
	}

	next, again := s.Schedule.Next(since.In(now.Location()))
	if retry := st.Failed.Add(retryPause); !st.Failed.IsZero() && (!again || retry.Before(next)) {
		return retry
	} else if !again {
		return time.Time{}
	}

	return next
}

// Alarms returns the reasons why the data could not be restored if the server were lost.
func (st State) Alarms(s Settings, now time.Time) (list []i18n.Text) {
	switch due := st.Due(s, now); {
	case !st.Failed.IsZero():
		list = append(list, i18n.Textf("the last backup failed: %s", st.Failure))
	case due.IsZero():
		list = append(list, "backup.schedule has no time to come, so no backups are made")
	case now.Sub(due) > lateAfter:
		list = append(list, i18n.Textf("the backup of %s is missing", due.Format("2006-01-02 15:04 MST")))
	}

	if st.Unsaved != "" {
		list = append(list, i18n.Textf("the last backup is incomplete: %s", st.Unsaved))
	}

	if st.Lost {
		list = append(list, i18n.Textf("the earlier backups in %s are gone", st.Place))
	}

	return list
}

// KeyReminder returns the alert that tells the user to save the key of the backups.
func KeyReminder(environment string, inCluster bool) i18n.Text {
	if inCluster {
		return i18n.Textf("only the cluster has the key of its backups; get it with roboconf backup key -e %s",
			environment)
	}

	return i18n.Textf("only the server has the key of its backups; get it with roboconf backup key -e %s",
		environment)
}

// Vanished returns the wanted volumes that had data, but no longer exist.
func (st State) Vanished(wanted, existing []target.NamedVolume) []target.NamedVolume {
	return Without(Without(wanted, Without(wanted, st.Volumes)), existing)
}

// Without returns the volumes that are not among others.
func Without(list, others []target.NamedVolume) []target.NamedVolume {
	return slices.DeleteFunc(slices.Clone(list), func(v target.NamedVolume) bool { return slices.Contains(others, v) })
}

// Accept records that a plan is applied. empty lists the volumes that start empty although data were expected, which
// begins a new series.
func (st *State) Accept(empty []target.NamedVolume, now time.Time) {
	if st.Series == "" || len(empty) > 0 {
		st.Series = now.UTC().Format("20060102T150405")
		st.Since = now
	}

	st.Volumes = Without(st.Volumes, empty)
	st.Restoring = st.Restoring && len(empty) == 0
	st.Restored = false
}

// Store is the path of the file that holds a State. The manager and gateways change it.
type Store string

// Read returns the stored state, or the zero value if nothing is stored.
func (file Store) Read() (st State, err error) {
	text, err := os.ReadFile(string(file))
	if errors.Is(err, fs.ErrNotExist) {
		return st, nil
	} else if err == nil && (i18n.Unmarshal(text, &st) != nil || st.Format != stateFormat) {
		err = i18n.Errorf("%s, which has the key of the backups, is damaged or of a newer roboconf; "+
			"use that one, or move the file away", string(file))
	}

	return st, err
}

// Change applies a change to the stored state under a file lock, and returns the result. The first change generates the
// key.
func (file Store) Change(ctx context.Context, change func(*State)) (st State, err error) {
	if err := os.MkdirAll(filepath.Dir(string(file)), 0o700); err != nil {
		return st, err
	}

	lock, err := filelock.Open(string(file) + ".lock")
	for errors.Is(err, filelock.ErrLocked) && retry.Sleep(ctx, 20*time.Millisecond) == nil {
		lock, err = filelock.Open(string(file) + ".lock")
	}

	if err != nil {
		return st, err
	}

	defer lock.Close()

	if st, err = file.Read(); err != nil {
		return st, err
	}

	st.Format = stateFormat
	st.Key = cmp.Or(st.Key, rand.Text())
	change(&st)

	text, err := i18n.Marshal(st)
	if err != nil {
		return st, err
	}

	return st, atomicfile.Write(string(file), text, 0o600)
}
