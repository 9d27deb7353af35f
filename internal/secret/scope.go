package secret

import (
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/sys/atomicfile"
)

// Scope is a store of secrets that counts changes, backed by a second store with fallback values. The count for a name
// is called its revision.
//
// Invariants:
//   - The revision of a name grows whenever the name loses a value, also by a change of its fallback. It says nothing
//     about the value.
//   - A first value changes no revision, so a plan stays valid while the user enters its missing secrets.
//   - A revision is stored before its value, so a crash causes a needless restart at worst.
type Scope struct {
	Own      Store
	Fallback Store // the zero value for none
}

// revisionsFolder is a subfolder of a store. It contains a file with a decimal number for each name that has changed.
// The revision of a name that is not in Scope.Own is the sum of the numbers in both stores.
const revisionsFolder = ".revisions-1"

// Has reports whether a secret exists.
func (s Store) Has(name string) bool {
	if s.Dir == "" || checkName(name) != nil {
		return false
	}
	_, err := os.Stat(filepath.Join(s.Dir, name))
	return !errors.Is(err, fs.ErrNotExist) // Value reports other errors.
}

// Value returns a secret from Own, or else from Fallback. The error is ErrNone if neither has it.
func (s Scope) Value(name string) (string, error) {
	if !s.Own.Has(name) && s.Fallback.Has(name) {
		return s.Fallback.Value(name)
	}
	return s.Own.Value(name)
}

// Set stores a secret in Own. It increments the revision if that replaces a different value.
func (s Scope) Set(name, value string) error {
	if err := checkName(name); err != nil {
		return err
	}

	all, err := s.Revisions()
	if err != nil {
		return err
	}

	if previous, err := s.Value(name); previous != value && !errors.Is(err, ErrNone) {
		all[name]++
	}

	if err := s.Own.writeRevisionCount(name, all[name]); err != nil {
		return err
	}

	return s.Own.Set(name, value)
}

// Remove deletes a secret from Own, and increments its revision. The error is ErrNone if the secret does not exist.
func (s Scope) Remove(name string) error {
	counts, err := s.Own.readRevisionCounts()
	if err == nil && s.Own.Has(name) {
		err = s.Own.writeRevisionCount(name, counts[name]+1)
	}

	if err != nil {
		return err
	}

	return s.Own.Remove(name)
}

// Revisions returns the revisions that are not 0, by name.
func (s Scope) Revisions() (map[string]int, error) {
	all, err := s.Own.readRevisionCounts()
	fallbacks, failed := s.Fallback.readRevisionCounts()
	for name, n := range fallbacks {
		if !s.Own.Has(name) {
			all[name] += n
		}
	}

	maps.DeleteFunc(all, func(_ string, n int) bool { return n == 0 })
	return all, errors.Join(err, failed)
}

// SetRevision gives a name the revision that it had on another host.
func (s Scope) SetRevision(name string, revision int) error {
	fallbacks, err := s.Fallback.readRevisionCounts()
	if err = errors.Join(err, checkName(name)); err != nil {
		return err
	}

	if !s.Own.Has(name) {
		revision -= fallbacks[name]
	}

	return s.Own.writeRevisionCount(name, revision)
}

// readRevisionCounts returns the numbers in revisionsFolder, by name. The map is never nil.
func (s Store) readRevisionCounts() (map[string]int, error) {
	counts := map[string]int{}
	dir := filepath.Join(s.Dir, revisionsFolder)

	if s.Dir == "" {
		return counts, nil
	}

	names, err := Store{Dir: dir}.Names()
	for _, name := range names {
		text, err := os.ReadFile(filepath.Join(dir, name))
		if err == nil {
			counts[name], err = strconv.Atoi(strings.TrimSpace(string(text)))
		}

		if err != nil {
			return counts, i18n.Errorf("read the revision of a secret: %w; remove %s", err, filepath.Join(dir, name))
		}
	}

	return counts, err
}

// writeRevisionCount stores the number for a name in revisionsFolder. It creates no file for 0.
func (s Store) writeRevisionCount(name string, n int) error {
	dir := filepath.Join(s.Dir, revisionsFolder)
	if n == 0 && !(Store{Dir: dir}).Has(name) {
		return nil
	}

	err := os.MkdirAll(dir, 0o700)
	if err == nil {
		err = atomicfile.Write(filepath.Join(dir, name), []byte(strconv.Itoa(n)+"\n"), 0o600)
	}

	if err != nil {
		return i18n.Errorf("store the secret %s: %w", name, err)
	}

	return nil
}

// NamesIn returns the name of each ${secret:NAME} in the texts.
func NamesIn(texts ...string) (names []string) {
	for _, text := range texts {
		for _, r := range References(text) {
			if r.Kind == Kept {
				names = append(names, r.Name)
			}
		}
	}

	return names
}
