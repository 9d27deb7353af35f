package tui

import (
	"bytes"
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/tui/pane"
)

// writeDocument writes a document in the background. It asks before it replaces an existing file, unless overwrite is
// set.
func (tx *texts) write(w pane.Write, over bool) {
	tx.later(func() tea.Msg {
		file, err := store(w, over)
		return outcome(func() {
			switch {
			case errors.Is(err, fs.ErrExist):
				tx.do(pane.Confirm{
					Title: i18n.Textf("Replace %s?", file),
					Lines: []i18n.Text{"Its content will be lost."},
					Then: func() []pane.Intent {
						tx.write(w, true)
						return nil
					},
				})
			case err != nil:
				tx.message = problem(err)
			default:
				tx.message = pane.ShowStatus{Text: i18n.Textf("wrote %s", file)}
			}
		})
	})
}

// writeDocumentFile writes a document and returns the absolute path of its file. It generates the whole document before
// it opens the file, so that an error does not destroy an existing file.
func store(w pane.Write, over bool) (file string, err error) {
	if file, err = filepath.Abs(w.File); err != nil {
		return w.File, i18n.Errorf("write %s: %w", w.File, err)
	}

	var b bytes.Buffer
	if err := w.Data(&b); err != nil {
		return file, i18n.Errorf("write %s: %w", file, err)
	}

	how := os.O_WRONLY | os.O_CREATE | os.O_EXCL
	if over {
		how = os.O_WRONLY | os.O_CREATE | os.O_TRUNC
	}

	f, err := os.OpenFile(file, how, 0o644)
	if err != nil {
		return file, i18n.Errorf("write: %w", err)
	}

	_, err = f.Write(b.Bytes())
	if err = errors.Join(err, f.Close()); err != nil {
		return file, i18n.Errorf("write: %w", err)
	}

	return file, nil
}
