package clitest

import (
	"encoding/binary"
	"os"
	"strings"
	"unicode/utf16"

	"github.com/rogpeppe/go-internal/testscript"
)

// editorEncodings maps the name of a program to the way in which it changes a text when saving it.
var editorEncodings = map[string]func(text string) []byte{
	// Older versions of Notepad call UTF-16 Unicode.
	"notepad": func(text string) []byte {
		data := binary.LittleEndian.AppendUint16(nil, 0xFEFF)
		for _, unit := range utf16.Encode([]rune(strings.ReplaceAll(text, "\n", "\r\n"))) {
			data = binary.LittleEndian.AppendUint16(data, unit)
		}
		return data
	},
	"bom": func(text string) []byte { return []byte("\uFEFF" + strings.ReplaceAll(text, "\n", "\r\n")) },
	// French typography puts a no-break space before a colon or a semicolon. In web pages, tabs also become such
	// spaces.
	"word": func(text string) []byte {
		var b strings.Builder
		for i, piece := range strings.Split(text, `"`) {
			if i > 0 {
				b.WriteString([]string{"”", "“"}[i%2])
			}
			b.WriteString(piece)
		}

		return []byte(strings.NewReplacer(": ", "\u00a0: ", ";", "\u202f;", "\t", "\u00a0\u00a0").Replace(b.String()))
	},
	"mac":     func(text string) []byte { return []byte(strings.ReplaceAll(text, "\n", "\r")) },
	"windows": func(text string) []byte { return []byte(strings.ReplaceAll(text, "é", "\xe9")) },
	"dos":     func(text string) []byte { return []byte(strings.ReplaceAll(text, "é", "\x82")) },
}

// saveAs implements the script command "saveas PROGRAM FILE...". It rewrites files as that program would save them.
func saveAs(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) < 2 || editorEncodings[args[0]] == nil {
		ts.Fatalf("usage: saveas PROGRAM FILE...")
	}

	for _, file := range args[1:] {
		ts.Check(os.WriteFile(ts.MkAbs(file), editorEncodings[args[0]](ts.ReadFile(file)), 0o644))
	}
}
