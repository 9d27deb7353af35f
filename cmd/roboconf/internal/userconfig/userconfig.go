// Package userconfig stores what the workbench keeps for its user between two runs.
package userconfig

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/editor/autosave"
	"github.com/roboconf/workbench/editor/watch"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/sys/atomicfile"
	"github.com/roboconf/workbench/model/textfile"
	"github.com/roboconf/workbench/tui"
	"github.com/roboconf/workbench/tui/settings"
)

// maxRecentFolders is the number of folders that are remembered.
const maxRecentFolders = 12

// recentFile returns the path of the file that lists the folders that the workbench has opened, one per line, the
// latest first.
func (p Store) recentFile() string { return filepath.Join(filepath.Dir(p.sessionsDir), "recent") }

// RecentFolders returns the remembered folders that still exist.
func (p Store) RecentFolders() []string {
	data, _ := os.ReadFile(p.recentFile()) // without the file, the list is empty
	return slices.DeleteFunc(strings.Split(string(data), "\n"), func(dir string) bool {
		info, err := os.Stat(dir)
		return !filepath.IsAbs(dir) || err != nil || !info.IsDir()
	})
}

// Remember moves a folder to the top of the recent folders. It ignores exercises and the tour, because they have their
// own entries on the welcome screen.
func (p Store) Remember(dir string) error {
	home, _ := DataHome(os.Getenv) // without a data folder, there are no exercises
	exercise := home != "" && strings.HasPrefix(dir, filepath.Join(home, "exercises")+string(filepath.Separator))
	tour := strings.HasPrefix(filepath.Base(filepath.Dir(dir)), tourPrefix)
	if p.sessionsDir == "" || exercise || tour || strings.Contains(dir, "\n") {
		return nil
	}

	p.mu.Lock()
	defer p.mu.Unlock()

	list := slices.Insert(slices.DeleteFunc(p.RecentFolders(), func(other string) bool { return other == dir }), 0, dir)
	return writeFileAtomically(p.recentFile(), []byte(strings.Join(list[:min(len(list), maxRecentFolders)], "\n")+"\n"))
}

// Store stores the user's settings, and the last session of each project.
type Store struct {
	settingsFile string // "" if there is no configuration folder
	sessionsDir  string // "" if no sessions are stored
	mu           *sync.Mutex
}

// New returns a store that keeps the settings in $XDG_CONFIG_HOME/roboconf/settings, and the sessions next to root,
// which is the folder of the deployments. If root is empty, no session is stored.
func New(env func(string) string, root string) Store {
	p := Store{mu: &sync.Mutex{}}
	if root != "" {
		p.sessionsDir = filepath.Join(filepath.Dir(root), "desks")
	}

	config := env("XDG_CONFIG_HOME")
	if home := env("HOME"); !filepath.IsAbs(config) && filepath.IsAbs(home) {
		config = filepath.Join(home, ".config")
	}

	if filepath.IsAbs(config) {
		p.settingsFile = filepath.Join(config, "roboconf", "settings")
	}

	return p
}

// Settings reads the settings. A missing file counts as empty.
func (p Store) Settings() tui.Settings {
	s := tui.Settings{File: p.settingsFile}

	if p.settingsFile == "" {
		return s
	}

	s.Text, _, s.Err = p.readSettings()
	return s
}

// readSettings reads the settings file and its encoding.
func (p Store) readSettings() (string, textfile.Form, error) {
	text, form, err := textfile.ReadFile(p.settingsFile)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return "", form, nil
	case err == nil && !form.Readable():
		err = i18n.Errorf("%s: %w", p.settingsFile, textfile.ErrEncoding)
	}

	if err != nil {
		return "", form, i18n.Errorf("read the settings: %w", err)
	}

	return text, form, nil
}

// Set saves one setting. The rest of the file does not change.
func (p Store) Set(name, value string) error {
	if p.settingsFile == "" {
		return i18n.Errorf("save the setting: there is no folder for it; set XDG_CONFIG_HOME")
	}

	p.mu.Lock()
	defer p.mu.Unlock()

	text, form, err := p.readSettings()
	if err != nil {
		return err
	}
	if settings.IsNewer(text) {
		return i18n.Errorf("remember the choice: %s was written by a newer version of roboconf", p.settingsFile)
	}

	if text == "" {
		text = settings.Header + "\n# Settings of the workbench. Changes take effect at once. " +
			"docs/reference/settings.md lists all settings.\n"
	}

	data, _ := form.Encode(settings.Set(text, name, value))
	return writeFileAtomically(p.settingsFile, data)
}

// writeFileAtomically replaces a file, and creates its folder if necessary.
func writeFileAtomically(file string, data []byte) error {
	if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
		return i18n.Errorf("write %s: %w", file, err)
	}

	if at, err := filepath.EvalSymlinks(file); err == nil {
		file = at // follow a link, as in a repository of dot files
	}

	if err := atomicfile.Write(file, data, 0o600); err != nil {
		return i18n.Errorf("write %s: %w", file, err)
	}

	return nil
}

// Watch starts to watch the settings file, and returns a function that makes a command that waits for the next change.
// It returns nil if there is no folder for the file.
func (p Store) Watch(ctx context.Context) func() tea.Cmd {
	if p.settingsFile == "" || os.MkdirAll(filepath.Dir(p.settingsFile), 0o700) != nil {
		return nil
	}

	scans := watch.Start(ctx, filepath.Dir(p.settingsFile))
	return func() tea.Cmd {
		return func() tea.Msg {
			if _, open := <-scans; !open {
				return nil
			}
			return p.Settings()
		}
	}
}

// sessionFile returns the session file of a project.
func (p Store) sessionFile(dir string) string {
	if abs, err := filepath.Abs(dir); err == nil {
		dir = abs
	}
	return filepath.Join(p.sessionsDir, fmt.Sprintf("%x.json", sha256.Sum256([]byte(dir))))
}

// Autosave returns the store for autosaved text, or nil if there is no folder for it.
func (p Store) Autosave() *autosave.Store {
	if p.sessionsDir == "" {
		return nil
	}
	return autosave.Open(filepath.Join(filepath.Dir(p.sessionsDir), "unsaved"), time.Now)
}

// LoadSession returns the state of the workbench when the user last closed a project, or nil if it is unknown.
func (p Store) LoadSession(dir string) []byte {
	data, _ := os.ReadFile(p.sessionFile(dir)) // without a session, the project opens with the defaults
	return data
}

// SaveSession stores the state of the workbench for the next time that the user opens the project.
func (p Store) SaveSession(dir string, session []byte) error {
	if p.sessionsDir == "" {
		return nil
	}
	return writeFileAtomically(p.sessionFile(dir), session)
}
