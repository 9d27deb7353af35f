package cli

import (
	"context"
	"errors"
	"io"
	"testing"
)

func TestReply(t *testing.T) {
	in, out := io.Pipe()
	go func() { _, _ = out.Write([]byte("yes\nno\n")) }()
	for _, want := range []string{"yes", "no"} {
		if got, err := ReadLine(t.Context(), in, nil); err != nil || got != want {
			t.Errorf("%q, %v: what follows a line belongs to the next question", got, err)
		}
	}

	over, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := ReadLine(over, in, nil); !errors.Is(err, context.Canceled) {
		t.Error(err)
	}

	down := make(chan struct{}, 1)
	down <- struct{}{}
	if _, err := ReadLine(t.Context(), in, down); err == nil {
		t.Error("a question outlives the deployment")
	}

	_ = out.Close()

	for answer, want := range map[string]bool{
		"y":         true,
		" Yes ":     true,
		"oui":       true,
		"":          false,
		"n":         false,
		"yesterday": false,
	} {
		if IsYes(answer) != want {
			t.Errorf("%q: %t", answer, !want)
		}
	}
}
