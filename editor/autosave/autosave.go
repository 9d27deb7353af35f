// Package autosave stores unsaved texts, so that they survive a crash of the program.
//
// They are stored outside of the application's folder, in one file for each application and running program. The file
// is deleted once everything is saved. A file whose program is no longer running holds text that was lost in a crash.
package autosave

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/roboconf/workbench/editor/text"
	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/sys/filelock"
	"github.com/roboconf/workbench/model/source"
)

// Store is the folder in which a program stores unsaved texts. It is safe for concurrent use.
type Store struct {
	dir       string
	processID string // a random ID of the running program
	now       func() time.Time

	mu           sync.Mutex
	lock         *filelock.File  // locked while the program runs
	writtenFiles map[string]bool // the files that this program has written
	closed       bool
}

// Open returns the store in dir. The folder is only created when there is something to store.
func Open(dir string, now func() time.Time) *Store {
	name := make([]byte, 6)
	_, _ = rand.Read(name) // it never fails
	return &Store{dir: dir, processID: hex.EncodeToString(name), now: now, writtenFiles: map[string]bool{}}
}

// The suffixes of the file names: unsaved texts, and the lock that shows that the program runs.
const (
	draftSuffix = ".unsaved"
	lockSuffix  = ".alive"
)

// SaveDraft stores the unsaved texts of an application, replacing the previous draft. If everything is saved, it
// deletes the draft.
func (s *Store) SaveDraft(ws *workspace.Workspace) error {
	s.mu.Lock()
	defer s.mu.Unlock()

	if s.closed {
		return nil
	}

	file := filepath.Join(s.dir, hashDir(ws.Dir())+"."+s.processID+draftSuffix)

	texts := ws.Unsaved()
	moves := ws.Moves()
	if len(texts)+len(moves) == 0 {
		return s.removeDraft(file)
	}

	err := s.acquireLock()
	if err == nil {
		s.writtenFiles[file] = true
		err = workspace.ReplaceFile(file, encode(Draft{When: s.now(), Dir: ws.Dir(), Texts: texts, Moves: moves}))
	}

	if err != nil {
		return i18n.Errorf("save a recovery copy of unsaved text: %w", err)
	}

	return nil
}

// removeDraft deletes a draft file that this program has written.
func (s *Store) removeDraft(file string) error {
	if !s.writtenFiles[file] {
		return nil
	}

	if err := os.Remove(file); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return i18n.Errorf("delete the recovery copy of saved text: %w", err)
	}

	delete(s.writtenFiles, file)
	return nil
}

// acquireLock creates the lock file that shows that this program is running.
func (s *Store) acquireLock() error {
	if s.lock != nil {
		return nil
	}

	if err := os.MkdirAll(s.dir, 0o700); err != nil {
		return err
	}

	f, err := filelock.Open(filepath.Join(s.dir, s.processID+lockSuffix))
	if err != nil {
		return err
	}

	s.lock = f
	return nil
}

// isRunning reports whether the program that owns the lock file is still running.
func isRunning(file string) bool {
	if _, err := os.Stat(file); err != nil {
		return false
	}

	f, err := filelock.Open(file)
	if err == nil {
		_ = f.Close()
	}

	return errors.Is(err, filelock.ErrLocked)
}

// DiscardAndClose closes the store after the user has saved or discarded everything. It deletes this program's files
// and stores nothing more.
func (s *Store) DiscardAndClose() error {
	s.mu.Lock()
	defer s.mu.Unlock()

	s.closed = true
	var err error
	for file := range s.writtenFiles {
		err = errors.Join(err, s.removeDraft(file))
	}

	if s.lock != nil {
		err = errors.Join(err, s.lock.Close(), os.Remove(s.lock.Name()))
		s.lock = nil
	}

	return err
}

// Close closes the store when the program is terminated or fails. The stored texts count as lost from then on.
func (s *Store) Close() error {
	s.mu.Lock()
	defer s.mu.Unlock()

	s.closed = true

	if s.lock == nil {
		return nil
	}

	err := s.lock.Close()
	if len(s.writtenFiles) == 0 {
		err = errors.Join(err, os.Remove(s.lock.Name()))
	}

	s.lock = nil
	return err
}

// hashDir returns the hash that identifies an application folder in the names of drafts.
func hashDir(dir string) string { return fmt.Sprintf("%x", sha256.Sum256([]byte(dir))) }

// Draft is the unsaved text of an application that a crashed program left behind.
type Draft struct {
	When  time.Time // when it was stored, at most a second before the crash
	Dir   string
	Texts []workspace.Unsaved
	// Moves lists the unsaved renames of files and folders. To is "" for a deleted file. Texts uses the names that the
	// files have after the moves.
	Moves []source.Move

	file string
}

// LostDrafts returns the drafts of an application that crashed programs left behind, the newest first. Texts that equal
// the current text of their file are left out. A draft that cannot be read is reported as an error and is not deleted.
func (s *Store) LostDrafts(ws *workspace.Workspace) ([]Draft, error) {
	files, err := filepath.Glob(filepath.Join(s.dir, hashDir(ws.Dir())+".*"+draftSuffix))
	if err != nil {
		return nil, i18n.Errorf("look for unsaved text: %w", err)
	}

	var lost []Draft
	var problem error
	for _, file := range files {
		me := strings.TrimPrefix(filepath.Ext(strings.TrimSuffix(file, draftSuffix)), ".")
		if me == s.processID || isRunning(filepath.Join(s.dir, me+lockSuffix)) {
			continue
		}

		d, err := readDraft(file)
		if err != nil {
			problem = errors.Join(problem, err)
			continue
		}

		d.Texts = slices.DeleteFunc(d.Texts, func(u workspace.Unsaved) bool {
			doc, err := ws.Read(d.nameBeforeMoves(u.File))
			return err == nil && doc.Text == u.Text
		})

		snap := ws.Snapshot()
		d.Moves = slices.DeleteFunc(d.Moves, func(m source.Move) bool {
			_, err := fs.Stat(snap.FS, m.From)
			return err != nil // the move was already made, or the file no longer exists
		})

		if len(d.Texts)+len(d.Moves) > 0 {
			lost = append(lost, d)
		} else {
			problem = errors.Join(problem, s.Forget(d))
		}
	}

	slices.SortFunc(lost, func(a, b Draft) int { return b.When.Compare(a.When) })
	return lost, problem
}

func readDraft(file string) (Draft, error) {
	data, err := os.ReadFile(file)
	if err != nil {
		return Draft{}, i18n.Errorf("read the recovery copy of unsaved text: %w", err)
	}

	d, err := decode(string(data))
	if err != nil {
		return Draft{}, i18n.Errorf("read the recovery copy of unsaved text in %s: %w", file, err)
	}

	d.file = file
	return d, nil
}

// RestoreChange returns the change that restores a draft by merging it into the current texts, and the texts that the
// change refers to. Changes that were made since the crash are kept. Where both changed the same lines, both versions
// are inserted between conflict markers, and conflicts counts these places.
func (d Draft) RestoreChange(ws *workspace.Workspace) (c source.Change, texts map[string]string, conflicts int) {
	texts = map[string]string{}
	c.Moves = d.Moves
	for _, u := range d.Texts {
		name := d.nameBeforeMoves(u.File)
		doc, err := ws.Read(name)
		if err != nil && u.Program {
			c.Files = append(c.Files, source.File{Name: name, Text: u.Text, Executable: true})
			continue
		}

		now := doc.Text
		if err != nil || (!u.Had && now == "") { // the file was deleted, or never existed
			now = ""
			u.Base = ""
		}

		merged := text.Merge(u.Base, u.Text, now)
		texts[name] = now
		conflicts += merged.Conflicts

		for _, e := range text.Difference(now, merged.Text) {
			at := source.Place{File: name, Span: source.Span{Start: e.At, End: e.At + len(e.Old)}}
			c.Edits = append(c.Edits, source.Edit{Place: at, With: e.New})
		}
	}

	return c, texts, conflicts
}

// nameBeforeMoves returns the name of a file before the moves.
func (d Draft) nameBeforeMoves(name string) string {
	for _, m := range slices.Backward(d.Moves) {
		if rest, below := strings.CutPrefix(name+"/", m.To+"/"); below && m.To != "" {
			name = strings.TrimSuffix(m.From+"/"+rest, "/")
		}
	}
	return name
}

// Forget deletes a draft.
func (s *Store) Forget(d Draft) error {
	if err := os.Remove(d.file); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return i18n.Errorf("delete the recovery copy of unsaved text: %w", err)
	}

	me := strings.TrimPrefix(filepath.Ext(strings.TrimSuffix(d.file, draftSuffix)), ".")
	if rest, _ := filepath.Glob(filepath.Join(s.dir, "*."+me+draftSuffix)); len(rest) == 0 {
		_ = os.Remove(filepath.Join(s.dir, me+lockSuffix)) // not needed any more; an error does not matter
	}

	return nil
}
