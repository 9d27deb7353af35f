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

// These constants say how often the platform is asked for the application's address: while the application is changing,
// and while it is idle.
const (
	addressPollInterval     = 2 * time.Second
	idleAddressPollInterval = 30 * time.Second
)

// firstAddressTimeout is how long the first update waits for the address, so that the header does not jump when the
// user switches views.
const firstAddressTimeout = 100 * time.Millisecond

// followAddress polls the application's address in the background, because a slow platform must not delay heartbeats.
// current returns the last known address, and stop stops the polling.
func followAddress(
	ctx context.Context, app func() api.App, read func(context.Context, api.App) string,
) (current func() string, stop func()) {
	var address atomic.Value
	var reader sync.WaitGroup
	ctx, cancel := context.WithCancel(ctx)
	first, known := context.WithTimeout(ctx, firstAddressTimeout)
	defer known()

	reader.Go(func() {
		var asked time.Time
		for version := uint64(0); ctx.Err() == nil; {
			if now := app(); now.Version != version || time.Since(asked) >= idleAddressPollInterval {
				address.Store(read(ctx, now))
				version = now.Version
				asked = time.Now()
				known()
			}

			_ = retry.Sleep(ctx, addressPollInterval)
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

// addressFact returns the fact that shows the address. An HTTP or HTTPS address is shown as a link.
func (p presenter) addressFact(address string) api.Fact {
	f := p.fact("Address", address)
	u, err := url.Parse(f.Text)
	f.Link = err == nil && u.Host != "" && (u.Scheme == "http" || u.Scheme == "https")
	return f
}
