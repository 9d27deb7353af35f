package projects

import (
	"context"
	"errors"
	"io"
	"testing"

	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/editor/compose"
)

// Ctrl-C ends the waiting for an input that nobody gives.
func TestWaitingForInputCanBeLeft(t *testing.T) {
	in, never := io.Pipe()
	defer never.Close()

	s := cli.Streams{In: in, Out: io.Discard, Err: io.Discard}
	ctx, interrupt := context.WithCancel(context.Background())
	interrupt()
	if _, _, err := cli.ReadText(ctx, s, "-"); !errors.Is(err, context.Canceled) {
		t.Errorf("a text: %v, want the interruption", err)
	}

	if _, err := ReadCompose(ctx, s, compose.Source{Files: []string{"-"}}, ""); !errors.Is(err, context.Canceled) {
		t.Errorf("a Compose file: %v, want the interruption", err)
	}

	if _, err := cli.ReadSecret(ctx, s, "x"); !errors.Is(err, context.Canceled) {
		t.Errorf("a secret: %v, want the interruption", err)
	}
}
