// Package trust stores which resources of the user's host the applications in a folder may use.
//
// A shared model can request a command, a file or a variable of this host. The user allows that once for a folder.
// Changed or new lines need another permission.
package trust

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"
	"unicode"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/sys/atomicfile"
)

// Use is a line of a model that uses the user's host during a deployment.
type Use struct {
	What  i18n.Text `json:"what"`  // description, such as "run on this host: date"
	Line  string    `json:"line"`  // the property: "key = value"
	Where string    `json:"where"` // the file or the instance with the line
	// InEnvironment marks a use that only concerns one environment. Its permission is stored with AllowInEnvironment, so
	// that the permissions for the lab neither replace it nor are replaced by it.
	InEnvironment bool `json:"-"`
}

// String returns the line that describes the use in a plan.
func (u Use) String() string { return "! " + u.Words().String() }

// Words describes the use and its place. Invisible characters are escaped, so that no part of a command can be hidden.
func (u Use) Words() i18n.Text {
	return i18n.Textf("%s  %s, %s", u.What, u.Key(), u.Where).Mask(escapeInvisible)
}

// Key returns the key of the line.
func (u Use) Key() string {
	key, _, _ := strings.Cut(u.Line, " = ")
	return key
}

// escapeInvisible escapes control characters, invisible characters and unusual spaces.
func escapeInvisible(text string) string {
	var b strings.Builder
	for _, r := range text {
		if (r != ' ' && !unicode.IsGraphic(r)) || (r != ' ' && unicode.IsSpace(r)) {
			fmt.Fprintf(&b, "\\u%04x", r)
		} else {
			b.WriteRune(r)
		}
	}

	return b.String()
}

// Needed is the error for a deployment that would use the host in ways that the user has not allowed.
type Needed struct {
	Folder string
	Uses   []Use // the uses that are not allowed
}

func (n *Needed) Error() string { return n.Words().String() }

// Words returns the message.
func (n *Needed) Words() i18n.Text {
	text := i18n.Textf("%s is not trusted with this host: it would %s", n.Folder, n.Uses[0])
	if more := len(n.Uses) - 1; more > 0 {
		return i18n.Textf("%s, and %d more", text, more)
	}
	return text
}

// Store stores permissions, in one file for each folder. If Dir is empty, it allows nothing.
type Store struct {
	Dir string
	// Environment is the environment whose permissions from AllowInEnvironment also apply.
	Environment string
}

// Record contains the permissions of a folder.
type Record struct {
	Format int       `json:"format"`
	Folder string    `json:"folder"`
	Time   time.Time `json:"time"`
	Lines  []string  `json:"lines"` // SHA-256 of each line, because a line may contain a password
}

const recordFormat = 1

func sha256Hex(text string) string {
	s := sha256.Sum256([]byte(text))
	return hex.EncodeToString(s[:])
}

func (s Store) recordPath(folder string) string {
	return filepath.Join(s.Dir, sha256Hex(folder)+".json")
}

// Missing returns the uses that are not allowed for a folder. The folder must be an absolute path.
func (s Store) Missing(folder string, uses []Use) ([]Use, error) {
	if len(uses) == 0 {
		return nil, nil
	}

	lines, err := s.Allowed(folder)
	if err != nil {
		return nil, err
	}

	return slices.DeleteFunc(slices.Clone(uses), func(u Use) bool {
		return slices.Contains(lines, sha256Hex(u.Line))
	}), nil
}

// Allowed returns the hashes of the lines that are allowed for a folder, either in general or in the environment.
func (s Store) Allowed(folder string) ([]string, error) {
	lines, err := s.Lines(folder)
	there, failed := s.Lines(s.EnvironmentKey(folder))
	return append(lines, there...), errors.Join(err, failed)
}

// EnvironmentKey returns the name under which AllowInEnvironment stores the permissions of a folder for the
// environment.
func (s Store) EnvironmentKey(folder string) string { return folder + " --at " + s.Environment }

// AllowInEnvironment allows more uses for a folder, only in the environment. Earlier permissions stay, because the
// running release may need them.
func (s Store) AllowInEnvironment(folder string, uses []Use, now time.Time) error {
	lines, err := s.Lines(s.EnvironmentKey(folder))
	if err != nil {
		return err
	}

	for _, u := range uses {
		lines = append(lines, sha256Hex(u.Line))
	}

	return s.AllowLines(s.EnvironmentKey(folder), lines, now)
}

// RemoveInEnvironment is like Remove, for the permissions from AllowInEnvironment.
func (s Store) RemoveInEnvironment(folder string) error { return s.Remove(s.EnvironmentKey(folder)) }

// Allow allows exactly these uses for a folder. It replaces earlier permissions.
func (s Store) Allow(folder string, uses []Use, now time.Time) error {
	var lines []string
	for _, u := range uses {
		lines = append(lines, sha256Hex(u.Line))
	}
	return s.AllowLines(folder, lines, now)
}

// Lines returns the Record.Lines of a folder, or nil if the folder is not trusted.
func (s Store) Lines(folder string) ([]string, error) {
	r, err := readRecord(s.recordPath(folder))
	if s.Dir == "" || errors.Is(err, fs.ErrNotExist) || (err == nil && r.Folder != folder) {
		return nil, nil
	}
	return r.Lines, err
}

// AllowLines is like Allow, but takes line hashes as Lines returns them.
func (s Store) AllowLines(folder string, lines []string, now time.Time) error {
	if s.Dir == "" {
		return i18n.Errorf("save that the folder is trusted: no place for it is known; set HOME or XDG_STATE_HOME")
	}

	r := Record{Format: recordFormat, Folder: folder, Time: now.UTC().Truncate(time.Second), Lines: []string{}}
	r.Lines = append(r.Lines, lines...)
	slices.Sort(r.Lines)
	r.Lines = slices.Compact(r.Lines)

	text, err := json.MarshalIndent(r, "", "  ")
	if err == nil {
		err = os.MkdirAll(s.Dir, 0o700)
	}
	if err == nil {
		err = atomicfile.Write(s.recordPath(folder), append(text, '\n'), 0o600)
	}

	if err != nil {
		return i18n.Errorf("save that %s is trusted: %w", folder, err)
	}

	return nil
}

// readRecord reads the record in the JSON file at the path name. It fails if the file is missing, is invalid, or has a
// newer format.
func readRecord(name string) (Record, error) {
	var r Record
	text, err := os.ReadFile(name)
	if err == nil {
		err = json.Unmarshal(text, &r)
	}

	switch {
	case err != nil:
		return Record{}, i18n.Errorf("read the trusted folders: %s: %w", name, err)
	case r.Format > recordFormat:
		return Record{},
			i18n.Errorf("read the trusted folders: %s was written by a newer version of roboconf; use that version",
				name)
	}

	return r, nil
}

// List returns all permissions, sorted by folder.
func (s Store) List() ([]Record, error) {
	files, err := filepath.Glob(filepath.Join(s.Dir, "*.json"))
	if err != nil || s.Dir == "" {
		return nil, err
	}

	var list []Record
	var problem error
	for _, file := range files {
		r, err := readRecord(file)
		if err == nil {
			list = append(list, r)
		}
		problem = errors.Join(problem, err)
	}

	slices.SortFunc(list, func(x, y Record) int { return strings.Compare(x.Folder, y.Folder) })
	return list, problem
}

// ErrNone means that a folder has no permissions.
var ErrNone = i18n.Errorf("it is not trusted")

// Remove deletes the permissions of a folder. The error is ErrNone when there are none.
func (s Store) Remove(folder string) error {
	err := os.Remove(s.recordPath(folder))
	if errors.Is(err, fs.ErrNotExist) {
		err = ErrNone
	}

	if err != nil {
		return i18n.Errorf("end the trust in %s: %w", folder, err)
	}

	return nil
}

// Folder returns the canonical path under which the permissions of a folder are stored. The folder does not have to
// exist.
func Folder(dir string) string {
	abs, err := filepath.Abs(dir)
	if err != nil {
		return dir
	}

	if real, err := filepath.EvalSymlinks(abs); err == nil {
		return real
	}

	return abs
}
