package i18n

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"reflect"
	"strings"
	"testing"
	"time"
	"unicode/utf8"
)

// bracket shows what would be translated.
func bracket(format string, _ []string) string { return "<" + format + ">" }

func TestEnglishIsThatOfFmt(t *testing.T) {
	for format, args := range map[Text][]any{
		"%s has %d of %.2f %%": {"/vm", 3, 1.005},
		"%q, %-6s|%03d":        {"a\n", "b", 7},
		"%[2]s %[1]s %s":       {"a", "b"},
		"%v and %v":            {time.Second, []string{"a"}},
		"%s%s":                 {"", "100%d \x01 3:"},
		"%v: %s":               {nil, io.EOF},
	} {
		got := Textf(format, args...).String()
		want := fmt.Sprintf(string(format), args...)
		if got != want {
			t.Errorf("%s: got %q, want %q", format, got, want)
		}
	}
}

func TestOnlyFormatsAreTranslated(t *testing.T) {
	inner := Errorf("read %s: %w", "Stop", io.EOF)
	for text, want := range map[Text]string{
		Textf("%s or %s", Text("Stop"), "Stop"):        "<<Stop> or Stop>",
		Join(" or ", "a", "", Raw("b")):                "<a>< or >b",
		Plural(1, "%d file", "%d files"):               "<1 file>",
		FromError(Errorf("open: %w", inner)):           "<open: <read Stop: EOF>>",
		FromError(errors.Join(inner, io.EOF)):          "<read Stop: EOF><\n>EOF",
		FromError(fmt.Errorf("%w: %w", inner, io.EOF)): "read Stop: EOF: EOF",
		Textf("a %s", inner).MapRaw(strings.ToUpper):   "<a <read STOP: EOF>>",
	} {
		if got := text.Translate(bracket); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}

	if got := Text("[[recipe]]start").String(); got != "start" {
		t.Errorf("with a context: %q", got)
	}
}

func TestErrorfWraps(t *testing.T) {
	err := Errorf("%w, %v, %w", io.EOF, fs.ErrExist, fs.ErrClosed)
	if !errors.Is(err, io.EOF) || errors.Is(err, fs.ErrExist) || !errors.Is(err, fs.ErrClosed) {
		t.Errorf("%v wraps other errors than those of %%w", err)
	}
}

type (
	step struct {
		Reason Text `json:"reason"`
	}
	answer struct {
		step
		Steps  []step          `json:"steps"`
		ByPath map[string]Text `json:"byPath"`
		Next   *answer         `json:"next,omitempty"`
	}
)

func TestJSONKeepsItsFieldsAndAddsTheValues(t *testing.T) {
	text := Textf("%s waits for %s", "/vm", Join(", ", "its turn", Raw("db")))
	sent := []answer{
		{step{text}, []step{{"done"}, {Raw("x")}}, map[string]Text{"/vm": text}, &answer{step: step{text}}},
		{},
	}
	data, err := Marshal(sent)
	if err != nil {
		t.Fatal(err)
	}

	var got []answer
	if err := Unmarshal(data, &got); err != nil || !reflect.DeepEqual(got, sent) {
		t.Errorf("got %+v, %v", got, err)
	}

	var older []struct{ Reason string }
	if err := json.Unmarshal(data, &older); err != nil || older[0].Reason != "/vm waits for its turn, db" {
		t.Errorf("an older reader gets %+v, %v", older, err)
	}

	if !strings.Contains(string(data), `"/steps/0/reason":{"format":"done"}`) ||
		!strings.Contains(string(data), `"/byPath/~1vm"`) {
		t.Errorf("other pointers: %s", data)
	}

	var s step
	if err := Unmarshal([]byte(`{"reason":"done"}`), &s); err != nil || s.Reason != Raw("done") {
		t.Errorf("from an older writer: %q, %v", s.Reason, err)
	}
}

func TestRepeatedArgumentsAreLimited(t *testing.T) {
	text := Raw("x")
	for range 30 {
		text = Textf("%[1]s%[1]s", text)
	}

	if n := len(text.String()); n > 2*maxRenderedSize {
		t.Errorf("it has %d bytes", n)
	}
}

func FuzzUnpack(f *testing.F) {
	for _, text := range []Text{"a", Raw("%s"), Textf("%[2]s %5d %", 1, Join(", ", "a", "b")), "\x019:a", "\x03"} {
		f.Add(text.Pack())
	}

	f.Fuzz(func(t *testing.T, packed string) {
		text := Unpack(packed)
		if got := text.MapRaw(func(s string) string { return s }).String(); got != text.String() {
			t.Errorf("%q became %q", text, got)
		}

		var back step
		data, _ := Marshal(step{Textf("a %s", packed)})
		if err := Unmarshal(data, &back); err != nil ||
			(utf8.ValidString(packed) && back.Reason.String() != "a "+packed) {
			t.Errorf("as an argument, it became %q, %v", back.Reason, err)
		}
	})
}

func BenchmarkText(b *testing.B) {
	for b.Loop() {
		_ = Textf("%s appeared, from %s", "MySQL", "/back/mysql").String()
	}
}

func TestStageLeavesOutTheAmount(t *testing.T) {
	text := Textf("%s: %s", "web", Progress("pulling", Textf("%d MB", 3)))
	if text.String() != "web: pulling: 3 MB" || text.Stage().String() != "web: pulling" {
		t.Errorf("%q has the stage %q", text, text.Stage())
	}
}
