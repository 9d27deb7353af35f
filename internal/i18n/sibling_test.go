package i18n

import (
	"strings"
	"testing"
)

func TestTheStringCountsIfItsSiblingDiffers(t *testing.T) {
	text := Textf("exit code %d", 3)
	if got := Merge(Split(text)); got != text {
		t.Errorf("the value is lost: %q", got.Pack())
	}

	if got := Merge("changed", text); got != Raw("changed") {
		t.Errorf("a stale value is used: %q", got.Pack())
	}
}

func TestMaskLeavesNothingOfASecret(t *testing.T) {
	mask := strings.NewReplacer("user:word", "***").Replace
	for text, want := range map[Text]Text{
		Textf("start: %s", Textf("login %s", "user:word")): Textf("start: %s", Textf("login %s", "***")),
		Textf("login %s:%s", "user", "word"):               Raw("login ***"),
	} {
		if got := text.Mask(mask); got != want {
			t.Errorf("got %q, want %q", got.Pack(), want.Pack())
		}
	}
}
