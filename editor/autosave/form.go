package autosave

import (
	"encoding/json"
	"strings"
	"time"

	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/source"
)

// A draft consists of a line that identifies the format, a line of JSON, and the texts, each followed by its saved
// version. It can be read with any text editor.
const (
	formatPrefix  = "Unsaved text of Roboconf Workbench, "
	formatVersion = "1"
	formatLine    = formatPrefix + formatVersion + "\n"
)

// header is the line of JSON that describes the rest of a draft.
type header struct {
	When  time.Time    `json:"when"`
	Dir   string       `json:"dir"`
	Texts []textHeader `json:"texts"`
	Moves []move       `json:"moves,omitempty"`
}

// move is a renamed file or folder. An empty To means that it was deleted.
type move struct {
	From string `json:"from"`
	To   string `json:"to,omitempty"`
}

// textHeader describes one file of a draft. Text and Base are the sizes of its unsaved text and of its saved version.
type textHeader struct {
	File    string `json:"file"`
	Text    int    `json:"text"`
	Base    int    `json:"base"`
	Had     bool   `json:"had"`
	Program bool   `json:"program,omitempty"`
}

// encode returns a draft in the format of its file.
func encode(d Draft) string {
	h := header{When: d.When, Dir: d.Dir}
	for _, t := range d.Texts {
		h.Texts = append(h.Texts, textHeader{
			File:    t.File,
			Text:    len(t.Text),
			Base:    len(t.Base),
			Had:     t.Had,
			Program: t.Program,
		})
	}

	for _, m := range d.Moves {
		h.Moves = append(h.Moves, move(m))
	}

	line, _ := json.Marshal(h) // only strings, numbers and a valid time: it never fails
	var b strings.Builder
	b.WriteString(formatLine)
	b.Write(line)
	b.WriteByte('\n')

	for _, t := range d.Texts {
		b.WriteString(t.Text)
		b.WriteString(t.Base)
	}

	return b.String()
}

var errDamaged = i18n.Errorf("it is not a recovery copy, or it is damaged; copy the text in it by hand")

// decode parses the file of a draft.
func decode(s string) (Draft, error) {
	if rest, ours := strings.CutPrefix(s, formatPrefix); ours {
		if number, _, _ := strings.Cut(rest, "\n"); number != formatVersion &&
			strings.Trim(number, "0123456789") == "" && number != "" {
			return Draft{}, i18n.Errorf("its format is %s, this version reads %s: use a newer roboconf, or copy "+
				"the text by hand", number, formatVersion)
		}
	}

	rest, ours := strings.CutPrefix(s, formatLine)
	line, rest, whole := strings.Cut(rest, "\n")
	if !ours || !whole {
		return Draft{}, errDamaged
	}

	var h header
	if err := json.Unmarshal([]byte(line), &h); err != nil {
		return Draft{}, i18n.Errorf("%w (%w)", errDamaged, err)
	}

	d := Draft{When: h.When, Dir: h.Dir}
	for _, m := range h.Moves {
		d.Moves = append(d.Moves, source.Move(m))
	}

	for _, m := range h.Texts {
		if m.Text < 0 || m.Base < 0 || m.Text > len(rest) || m.Base > len(rest)-m.Text {
			return Draft{}, errDamaged
		}

		d.Texts = append(d.Texts, workspace.Unsaved{
			File:    m.File,
			Text:    rest[:m.Text],
			Base:    rest[m.Text : m.Text+m.Base],
			Had:     m.Had,
			Program: m.Program,
		})

		rest = rest[m.Text+m.Base:]
	}

	if rest != "" {
		return Draft{}, errDamaged
	}

	return d, nil
}
