package phrase

import (
	"errors"
	"testing"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
)

type (
	wait   struct{ For time.Duration }
	rename struct{ Path, Name string }
	note   struct{ Text, Hidden string }
)

func table() *Table {
	return New(Standard,
		Form{Text: "wait {For}", Value: wait{}, Does: "wait"},
		Form{Text: "rename {Path:path} as {Name:word}", Value: rename{}, Does: "rename an instance"},
		Form{Text: "note [{Text:text}]", Value: note{}, Does: "write a note"},
	)
}

func TestReadsWhatItWrites(t *testing.T) {
	for text, value := range map[string]any{
		"wait 1m30s":          wait{90 * time.Second},
		"rename /a as b as c": rename{"/a as b", "c"},
		"note":                note{},
		"note that it rains":  note{Text: "that it rains"},
	} {
		if got, err := table().Read(text); err != nil || got != value {
			t.Errorf("%q is read as %#v, %v", text, got, err)
		}

		if got, ok := table().Write(value); !ok || got != text {
			t.Errorf("%#v is written as %q, %t", value, got, ok)
		}
	}

	if got, ok := table().Write(note{Hidden: "x"}); ok {
		t.Errorf("the text %q hides a field", got)
	}
}

func TestMistakesHaveTheirPlace(t *testing.T) {
	for text, want := range map[string]Mistake{
		"  wiat 3s":       {2, `"wiat" is unknown: write note, rename, wait`, false},
		"wait long":       {5, "a duration is needed here, like 300ms, 40s or 5m, from 1ms to 366d", false},
		"rename vm as b":  {7, "an instance path is needed here, like /vm/tomcat", false},
		"rename /vm to b": {11, `write "rename PATH as NAME"`, true},
	} {
		_, err := table().Read(text)
		var got *Mistake
		if !errors.As(err, &got) {
			t.Fatalf("%q: %v", text, err)
		}

		got.Message, want.Message = i18n.Raw(got.Error()), i18n.Raw(want.Error())
		if *got != want {
			t.Errorf("%q: got %d %q", text, got.Offset, got.Message)
		}
	}
}
