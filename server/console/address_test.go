package console

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/roboconf/workbench/runtime/api"
)

func TestOnlyWebAddressesAreLinks(t *testing.T) {
	for address, want := range map[string]bool{
		"http://127.0.0.1:8080": true, "https://shop.example": true, "localhost:5432": false, "javascript://x/": false,
	} {
		if f := (presenter{}).addressFact(address); f.Link != want || f.Text != address {
			t.Errorf("%s: %+v", address, f)
		}
	}
}

func TestSlowPlatformDelaysOnlyTheAddress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		answer := make(chan string)
		current, stop := followAddress(t.Context(), func() api.App { return api.App{} },
			func(context.Context, api.App) string { return <-answer })
		defer stop()

		before := current()
		began := time.Now()
		answer <- "first"
		answer <- "moved"
		synctest.Wait()
		if before != "" || current() != "moved" || time.Since(began) != idleAddressPollInterval {
			t.Errorf("%q, then %q after %s", before, current(), time.Since(began))
		}
	})
}
