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
func (fc *fileController) writeDocument(w pane.Write, overwrite bool) {
	fc.queueCmd(func() tea.Msg {
		file, err := writeDocumentFile(w, overwrite)
		return callbackMsg(func() {
			switch {
			case errors.Is(err, fs.ErrExist):
				fc.dispatch(pane.Confirm{
					Title: i18n.Textf("Replace %s?", file),
					Lines: []i18n.Text{"Its content will be lost."},
					Then: func() []pane.Intent {
						fc.writeDocument(w, true)
						return nil
					},
				})
			case err != nil:
				fc.message = errorStatus(err)
			default:
				fc.message = pane.ShowStatus{Text: i18n.Textf("wrote %s", file)}
			}
		})
	})
}

// writeDocumentFile writes a document and returns the absolute path of its file. It generates the whole document before
// it opens the file, so that an error does not destroy an existing file.
func writeDocumentFile(w pane.Write, overwrite bool) (file string, err error) {
	if file, err = filepath.Abs(w.File); err != nil {
		return w.File, i18n.Errorf("write %s: %w", w.File, err)
	}

	var b bytes.Buffer
	if err := w.Data(&b); err != nil {
		return file, i18n.Errorf("write %s: %w", file, err)
	}

	flags := os.O_WRONLY | os.O_CREATE | os.O_EXCL
	if overwrite {
		flags = os.O_WRONLY | os.O_CREATE | os.O_TRUNC
	}

	f, err := os.OpenFile(file, flags, 0o644)
	if err != nil {
		return file, i18n.Errorf("write: %w", err)
	}

	_, err = f.Write(b.Bytes())
	if err = errors.Join(err, f.Close()); err != nil {
		return file, i18n.Errorf("write: %w", err)
	}

	return file, nil
}
