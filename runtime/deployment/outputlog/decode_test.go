package outputlog

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/roboconf/workbench/runtime/api"
)

func encodeLine(path, text string, seq uint64) []byte {
	encoded, _ := json.Marshal(api.LogLine{Time: time.Unix(1e9, 5).UTC(), Path: path, Op: "run", Text: text, Seq: seq})
	return encoded
}

// The head of a line has the same values as the whole line, and no part of a line counts as complete.
func FuzzParseHead(f *testing.F) {
	f.Add("/vm/web", "text", uint64(7))
	f.Add(`/a"b<é`, `{"time":"x","path":"/y","op":"","seq":3}`, uint64(1))
	f.Add("", "from an earlier version", uint64(0))

	f.Fuzz(func(t *testing.T, path, text string, seq uint64) {
		encoded := encodeLine(path, text, seq)

		var want api.LogLine
		if err := json.Unmarshal(encoded, &want); err != nil {
			t.Fatal(err)
		}

		got, isComplete := parseHead(encoded)
		if !isComplete || !got.Time.Equal(want.Time) || got.Path != want.Path || got.Seq != want.Seq {
			t.Errorf("%s: got %+v, %t", encoded, got, isComplete)
		}

		for n := 1; n < len(encoded); n++ {
			for _, damaged := range [][]byte{encoded[:n], append(encoded[:n:n], encoded...)} {
				if _, isComplete := parseHead(damaged); isComplete {
					t.Fatalf("%s counts as complete", damaged)
				}
			}
		}
	})
}

func BenchmarkReadLastOfAFullLog(b *testing.B) {
	var content []byte
	for seq := uint64(1); len(content) < defaultMaxBytes; seq++ {
		line := encodeLine(fmt.Sprintf("/web%d/web", seq%4), `127.0.0.1 - - "GET / HTTP/1.1" 200 -`, seq)
		content = append(append(content, line...), '\n')
	}

	file := filepath.Join(b.TempDir(), "log")
	if err := os.WriteFile(file, content, 0o600); err != nil {
		b.Fatal(err)
	}

	for b.Loop() {
		var c Cursor
		if err := c.ReadLast(file, 20, func(api.LogLine) error { return nil }); err != nil {
			b.Fatal(err)
		}
	}
}
