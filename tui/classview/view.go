// Package classview shows a class to its trainer.
package classview

import (
	"context"
	"errors"
	"io"
	"slices"
	"time"

	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/course/class"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/tui/terminput"
	"github.com/roboconf/workbench/tui/theme"
)

// Source is an open class.
type Source interface {
	// Room returns a snapshot of the class. The snapshot is valid even if there is an error.
	Room() (class.Room, error)
	Remove(id string) error
}

// Config configures a view.
type Config struct {
	Source   Source
	Titles   []string    // the titles of the exercises
	Command  string      // the command that students type before the class code
	Notes    []i18n.Text // notes about the address of the class
	Language diag.Language
	Getenv   func(string) string
	Now      func() time.Time
}

// Model is the Bubble Tea model of the live table of students.
type Model struct {
	cfg   Config
	theme *theme.Theme
	w, h  int

	room class.Room
	now  time.Time
	err  error
	rows []class.Row

	order           class.Order
	selectedID      string     // the ID of the selected student; "" selects the first row
	top, left       int        // the first row and the first exercise on the screen
	pendingRemoval  *class.Row // the student whose removal awaits confirmation
	showsInvitation bool       // the instructions for joining are shown instead of the table
}

// snapshot is the class at some moment.
type snapshot struct {
	room class.Room
	now  time.Time
	err  error
}

type tickMsg struct{}

const refreshInterval = time.Second

// New returns a view.
func New(cfg Config) *Model {
	m := &Model{cfg: cfg, theme: theme.Choose(cfg.Getenv, true).WithLanguage(cfg.Language)}
	m.Update(m.loadSnapshot())
	return m
}

// Show runs the view until the trainer quits. If invite is true, it starts with the instructions for joining.
func Show(ctx context.Context, cfg Config, invite bool, in io.Reader, out io.Writer) error {
	m := New(cfg)
	m.showsInvitation = invite

	_, err := tea.NewProgram(m, tea.WithContext(ctx), tea.WithoutSignalHandler(),
		tea.WithInput(terminput.Wrap(in)), tea.WithOutput(out)).Run()
	if err == nil || ctx.Err() != nil || errors.Is(err, tea.ErrInterrupted) {
		return nil
	}

	return i18n.Errorf("run the terminal: %w", err)
}

func (m *Model) loadSnapshot() tea.Msg {
	room, err := m.cfg.Source.Room()
	return snapshot{room, m.cfg.Now(), err}
}

func nextTick() tea.Cmd {
	return tea.Tick(refreshInterval, func(time.Time) tea.Msg { return tickMsg{} })
}

// Init asks the terminal for its background colour and starts the refresh timer.
func (m *Model) Init() tea.Cmd { return tea.Batch(tea.RequestBackgroundColor, nextTick()) }

// View draws the table on the alternate screen.
func (m *Model) View() tea.View {
	v := tea.NewView(m.Draw().Render())
	v.AltScreen = true
	return v
}

// Update handles keys, resizes and refreshes, and then scrolls the selected row into view.
func (m *Model) Update(msg tea.Msg) (_ tea.Model, cmd tea.Cmd) {
	switch msg := msg.(type) {
	case tea.WindowSizeMsg:
		m.w = msg.Width
		m.h = msg.Height
	case tea.BackgroundColorMsg:
		m.theme = theme.Choose(m.cfg.Getenv, msg.IsDark()).WithLanguage(m.cfg.Language)
	case tickMsg:
		cmd = tea.Batch(m.loadSnapshot, nextTick())
	case snapshot:
		m.room = msg.room
		m.now = msg.now
		m.err = msg.err
	case tea.KeyPressMsg:
		cmd = m.handleKey(msg.String())
	}

	m.rows = m.room.Rows(m.now, m.order)
	at := m.selectedIndex()
	m.top = max(min(m.top, at, len(m.rows)-m.rowsPerPage()), at-m.rowsPerPage()+1, 0)
	hidden := len(m.room.Exercises) - m.computeLayout().shownExercises
	m.left = max(min(m.left, (hidden+columnsPerGroup-1)/columnsPerGroup*columnsPerGroup), 0)

	return m, cmd
}

func (m *Model) selectedIndex() int {
	return max(slices.IndexFunc(m.rows, func(r class.Row) bool { return r.ID == m.selectedID }), 0)
}

// handleKey moves the selection, scrolls, sorts, shows the invitation, or asks whether to remove a student. It returns
// a command to quit or to perform a confirmed removal, and nil otherwise. Any other key cancels a pending removal.
func (m *Model) handleKey(key string) tea.Cmd {
	removing := m.pendingRemoval
	m.pendingRemoval = nil

	moves := map[string]int{
		"up": -1, "k": -1, "down": 1, "j": 1, "pgup": -m.rowsPerPage(), "pgdown": m.rowsPerPage(), "end": len(m.rows),
	}
	switch {
	case key == "q" || key == "ctrl+q" || key == "ctrl+c":
		return tea.Quit
	case removing != nil && (key == "y" || key == "o"):
		return func() tea.Msg {
			_ = m.cfg.Source.Remove(removing.ID) // Source.Room reports the error
			return m.loadSnapshot()
		}
	case removing != nil:
	case m.showsInvitation || len(m.rows) == 0:
		m.showsInvitation = false
	case moves[key] != 0:
		m.selectedID = m.rows[max(min(m.selectedIndex()+moves[key], len(m.rows)-1), 0)].ID
	case key == "home" || key == "esc":
		m.selectedID = ""
	case key == "left":
		m.left -= columnsPerGroup
	case key == "right":
		m.left += columnsPerGroup
	case key == "s":
		m.order = (m.order + 1) % class.Orders
		m.selectedID = ""
	case key == "c":
		m.showsInvitation = true
	case key == "x" || key == "delete":
		m.pendingRemoval = &m.rows[m.selectedIndex()]
		m.selectedID = m.pendingRemoval.ID
	}

	return nil
}
