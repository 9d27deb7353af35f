package main

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"sync"
	"time"

	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/editor/autosave"
	"github.com/roboconf/workbench/editor/watch"
	"github.com/roboconf/workbench/internal/atomicfile"
	"github.com/roboconf/workbench/model/textfile"
	"github.com/roboconf/workbench/tui"
	"github.com/roboconf/workbench/tui/settings"
)

// userConfig stores the user's settings, and the last session of each project.
type userConfig struct {
	file     string // settings file; "" if there is no folder for it
	sessions string // a folder
	mu       *sync.Mutex
}

// newUserConfig returns the paths: $XDG_CONFIG_HOME/roboconf/settings, and the sessions next to the folder root of the
// deployments. With an empty root, no session is stored.
func newUserConfig(env func(string) string, root string) userConfig {
	p := userConfig{mu: &sync.Mutex{}}
	if root != "" {
		p.sessions = filepath.Join(filepath.Dir(root), "desks")
	}
	config := env("XDG_CONFIG_HOME")
	if home := env("HOME"); !filepath.IsAbs(config) && filepath.IsAbs(home) {
		config = filepath.Join(home, ".config")
	}
	if filepath.IsAbs(config) {
		p.file = filepath.Join(config, "roboconf", "settings")
	}
	return p
}

// read reads the settings. A missing file is empty.
func (p userConfig) read() tui.Settings {
	s := tui.Settings{File: p.file}
	if p.file == "" {
		return s
	}
	s.Text, _, s.Err = p.settings()
	return s
}

// settings reads the settings file and its encoding.
func (p userConfig) settings() (string, textfile.Form, error) {
	text, form, err := textfile.ReadFile(p.file)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return "", form, nil
	case err == nil && !form.Readable():
		err = fmt.Errorf("%s: %w", p.file, textfile.ErrEncoding)
	}
	if err != nil {
		return "", form, fmt.Errorf("read the settings: %w", err)
	}
	return text, form, nil
}

// keep saves one setting. The rest of the file does not change.
func (p userConfig) keep(name, value string) error {
	if p.file == "" {
		return errors.New("save the setting: there is no folder for it; set XDG_CONFIG_HOME")
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	text, form, err := p.settings()
	if err != nil {
		return err
	}
	if settings.IsNewer(text) {
		return fmt.Errorf("remember the choice: %s is of a newer version of roboconf", p.file)
	}
	if text == "" {
		text = settings.Header + "\n# Settings of the workbench. Changes take effect at once. docs/settings.md lists all settings.\n"
	}
	data, _ := form.Encode(settings.Set(text, name, value))
	return replace(p.file, data)
}

// replace writes a file atomically.
func replace(file string, data []byte) error {
	if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
		return fmt.Errorf("write %s: %w", file, err)
	}
	if at, err := filepath.EvalSymlinks(file); err == nil {
		file = at // follow a link, as in a repository of dot files
	}
	if err := atomicfile.Write(file, data, 0o600); err != nil {
		return fmt.Errorf("write %s: %w", file, err)
	}
	return nil
}

// watch returns a command that waits for the next change of the settings; nil if there is no file.
func (p userConfig) watch(ctx context.Context) func() tea.Cmd {
	if p.file == "" || os.MkdirAll(filepath.Dir(p.file), 0o700) != nil {
		return nil
	}
	looks := watch.Start(ctx, filepath.Dir(p.file))
	return func() tea.Cmd {
		return func() tea.Msg {
			if _, open := <-looks; !open {
				return nil
			}
			return p.read()
		}
	}
}

// sessionFile returns the session file of a project.
func (p userConfig) sessionFile(dir string) string {
	if abs, err := filepath.Abs(dir); err == nil {
		dir = abs
	}
	return filepath.Join(p.sessions, fmt.Sprintf("%x.json", sha256.Sum256([]byte(dir))))
}

// autosave returns the store for autosaved text; nil if there is no folder for it.
func (p userConfig) autosave() *autosave.Store {
	if p.sessions == "" {
		return nil
	}
	return autosave.Open(filepath.Join(filepath.Dir(p.sessions), "unsaved"), time.Now)
}

// loadSession returns how a project was left; nil if that is unknown.
func (p userConfig) loadSession(dir string) []byte {
	data, _ := os.ReadFile(p.sessionFile(dir)) // without a session, the project opens with the defaults
	return data
}

// saveSession stores how a project is left.
func (p userConfig) saveSession(dir string, session []byte) error {
	if p.sessions == "" {
		return nil
	}
	return replace(p.sessionFile(dir), session)
}
