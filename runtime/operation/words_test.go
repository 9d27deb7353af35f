package operation

import (
	"slices"
	"testing"
)

func TestEveryFormCanBeTranslated(t *testing.T) {
	if want := Table().Formats(); !slices.Equal(formats, want) {
		t.Errorf("formats must be %#v", want)
	}
}
