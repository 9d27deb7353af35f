package main

import (
	"context"
	"strings"
	"testing"

	"github.com/roboconf/workbench/runtime/api"
)

func TestInterruptedDestroySaysWhatIsLeft(t *testing.T) {
	d := deployed{Client: connectStaging(t, "", "handler = local\n"), Source: "shop", Environment: "staging"}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	var screen strings.Builder
	lang := languageFlag("en")
	err := d.remove(ctx, streams{out: &screen, err: &screen, lang: &lang}, api.RemovalRequest{})
	const want = "machines may be left, and cost money; to remove them, run roboconf destroy shop --at staging again"
	if err == nil || !strings.Contains(screen.String(), want) {
		t.Errorf("%v: %s", err, &screen)
	}
}
