package tui

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/roboconf/workbench/internal/testing/golden"
	"github.com/roboconf/workbench/tui/settings"
)

// docs/reference/settings.md lists all settings and explains how to change keys. "make generate" updates it.
func TestFreshSettings(t *testing.T) {
	var b strings.Builder
	b.WriteString(`# Settings

Generated from the program by ` + "`make generate`" + `: do not edit.

The workbench reads ` + "`~/.config/roboconf/settings`" + ` (` + "`$XDG_CONFIG_HOME`" +
		` replaces ` + "`~/.config`" + `), and reads it again when it changes. A line is
` + "`name = value`" + `; ` + "`#`" +
		` starts a comment. The workbench writes your choices to the same file and keeps the other lines. An invalid line is reported with its number
and ignored. ^P *settings* lists all settings with their values.

`)

	b.WriteString("| Setting | Values, the default first | Purpose |\n| --- | --- | --- |\n")

	for _, s := range settings.All {
		var values []string
		for _, v := range s.Values {
			values = append(values, fmt.Sprintf("`%s` %s", v.Word, v.Means))
		}
		fmt.Fprintf(&b, "| `%s` | %s | %s |\n", s.Name, strings.Join(values, "; "), s.Title)
	}

	b.WriteString(`
## Vim keys

With ` + "`keys = vim`" + `, letters are commands until ` + "`i a I A o O`" +
		` start to insert text; Esc ends that. Mouse, completion, ^S, ^F and the other keys do not change. Commands
apply to every cursor (^D adds one).

| Purpose | Keys |
| --- | --- |
| Move | ` + "`h j k l w b e W B E 0 ^ $ gg G { } %`" +
		`, ` + "`f F t T`" + ` with a character, ` + "`; ,`" + `, each with a count |
| Change | ` + "`d c y > <`" + ` with a movement, twice for the line, or with an object: ` +
		"`iw aw i\" a\" i( a( i{ a{ i[ a[`" + `; ` + "`x X s S D C Y r ~ J p P`" + ` |
| Select | ` + "`v V`" + `, ` + "`o`" + ` for the other end, then a change; ` + "`u U`" + ` for lower and upper case |
| Repeat, undo | ` + "`.`" + `, ` + "`u ^R`" + ` |
| Find, replace | ` + "`/ n N *`" + `; ` + "`:%s/old/new/g`" + `, with plain texts, not patterns |
| Save, quit | ` + "`:w :q :q! :wq :x :wa :qa ZZ`" + `; ` + "`:12`" + ` goes to a line, ` + "`:e FILE`" + ` opens one |

## Keys

` + "`key.ACTION = KEY`" + ` changes the key of an action, ` +
		"`leader.ACTION = KEY`" + ` its key after ^K. ` + "`none`" + ` removes the key.

` + "```" + `
key.run.start = F3
key.editor.find-next = none
leader.app.settings = ,
` + "```" + `

Keys are written as F5, Shift+F5, ^P or Ctrl+P, Enter, s, S. Help, palette and status bar show the changed keys. A key that a plain terminal cannot send (Alt,
Ctrl+Shift, F10, F11) is refused with the reason. A key that another action has in the same place is refused too, unless that action gets another key.
[keys.md](keys.md) lists all actions with their names and keys.
`)

	golden.Equal(t, "../../docs/reference/settings.md", []byte(b.String()))
}

// Each preference that the program stores is a setting: it is documented, and checked when the file is read.
func TestWhatIsKeptIsASetting(t *testing.T) {
	kept := func(n ast.Node) ast.Expr {
		switch n := n.(type) {
		case *ast.CallExpr:
			if f, ok := n.Fun.(*ast.SelectorExpr); ok && f.Sel.Name == "savePreference" {
				return n.Args[0]
			}
		case *ast.IndexExpr:
			if x, ok := n.X.(*ast.SelectorExpr); ok && x.Sel.Name == "Preferences" {
				return n.Index
			}
		}

		return nil
	}

	files, err := filepath.Glob("*.go")
	if err != nil {
		t.Fatal(err)
	}

	for _, name := range files {
		f, err := parser.ParseFile(token.NewFileSet(), name, nil, 0)
		if err != nil {
			t.Fatal(err)
		}

		ast.Inspect(f, func(n ast.Node) bool {
			if name, ok := kept(n).(*ast.BasicLit); ok {
				word, _ := strconv.Unquote(name.Value)
				if !slices.ContainsFunc(settings.All, func(s settings.Setting) bool { return s.Name == word }) {
					t.Errorf("the terminal keeps %q: give it a line in settings.All", word)
				}
			}
			return true
		})
	}
}
