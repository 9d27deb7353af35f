package console

import (
	"context"
	"net/url"
	"sync"
	"sync/atomic"
	"time"

	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/runtime/api"
)

// How often the platform is asked for the address: while the application changes, and at rest.
const (
	addressEvery  = 2 * time.Second
	addressAtRest = 30 * time.Second
)

// addressPatience is how long the first update waits for it, so that the header does not jump between views.
const addressPatience = 100 * time.Millisecond

// followAddress reads the address in the background, because a slow platform must not delay heartbeats.
func followAddress(
	ctx context.Context, app func() api.App, read func(context.Context, api.App) string,
) (current func() string, stop func()) {
	var address atomic.Value
	var reader sync.WaitGroup
	ctx, cancel := context.WithCancel(ctx)
	first, known := context.WithTimeout(ctx, addressPatience)
	defer known()

	reader.Go(func() {
		var asked time.Time
		for version := uint64(0); ctx.Err() == nil; {
			if now := app(); now.Version != version || time.Since(asked) >= addressAtRest {
				address.Store(read(ctx, now))
				version = now.Version
				asked = time.Now()
				known()
			}

			_ = retry.Sleep(ctx, addressEvery)
		}
	})

	<-first.Done()
	return func() string {
			text, _ := address.Load().(string)
			return text
		}, func() {
			cancel()
			reader.Wait()
		}
}

// addressFact returns the address, as a link if it is one of the web.
func (p presenter) addressFact(address string) api.Fact {
	f := p.fact("Address", address)
	u, err := url.Parse(f.Text)
	f.Link = err == nil && u.Host != "" && (u.Scheme == "http" || u.Scheme == "https")
	return f
}
