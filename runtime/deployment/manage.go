package deployment

import (
	"cmp"
	"context"
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"sync"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/feed"
	"github.com/roboconf/workbench/runtime/bus"
	"github.com/roboconf/workbench/runtime/deployment/removal"
	"github.com/roboconf/workbench/runtime/lifecycle"
)

const (
	// idleTimeout is how long a manager without a deployment waits for another program to connect.
	idleTimeout = 10 * time.Second
	// checkEvery is how often the connection to the broker and the need for the manager are checked.
	checkEvery = 500 * time.Millisecond
)

// Manage keeps the deployment running until another program requests its end, ctx ends, or it is not needed any more:
// nothing is deployed and no program is connected. It also ends if its folder is deleted. Machines keep running unless
// their end was requested. Nothing may be called afterwards.
func (s *Running) Manage(ctx context.Context) error {
	var work sync.WaitGroup
	within, cancel := context.WithCancel(ctx)
	defer work.Wait()
	defer cancel()

	if s.Current().Environment != "" {
		work.Go(func() { s.keepLabels(within) })
		work.Go(func() { s.releaseAddresses(within) })
		work.Go(func() { s.runScheduledBackups(within) })
	}

	work.Go(func() { s.watchWriters(within) })
	tick := time.NewTicker(checkEvery)
	defer tick.Stop()

	used := time.Now()
	outage := brokerOutage{}
	expiry := expiryWatch{notices: expiryNotices{}}
	expiry.removes = s.Current().removesExpired()
	folderIsLost := s.Current().watchFolder()

	down := func() error {
		return s.Down(context.WithoutCancel(ctx), removal.Timeout(s.Environment), func(r api.Report) {
			s.Feed().Publish(feed.Event{What: feed.Progress, Text: r.Text, Unclean: r.Unclean})
		})
	}

	for {
		select {
		case <-s.ends:
			return down()

		case <-s.leaves:
			return s.Leave(context.WithoutCancel(ctx))

		case <-ctx.Done():
			return s.Leave(context.WithoutCancel(ctx))

		case <-s.brokers.Gone():
			s.announce("the broker stopped unexpectedly")
			return errors.Join(i18n.Errorf("the broker stopped unexpectedly"), s.Leave(context.WithoutCancel(ctx)))

		case <-s.manager.Ended():
			return s.Leave(context.WithoutCancel(ctx))

		case now := <-tick.C:
			if folderIsLost() { // it could store nothing, and would disturb the manager of a new folder
				return s.leaveLostFolder(context.WithoutCancel(ctx))
			}

			s.listener.Restore()

			if news := outage.news(s.manager.Bus().State()); news != "" {
				s.progress(news)
			}

			if expiry.check(ctx, s, now) {
				return down()
			}

			there, deployed := s.deployed()
			if s.listener.Connected() || deployed {
				used = now
			}

			if now.Sub(used) < idleTimeout {
				continue
			}
			if there {
				return s.Leave(context.WithoutCancel(ctx))
			}

			return down()
		}
	}
}

// deployed reports whether there is an application, and whether one of its instances is deployed.
func (s *Running) deployed() (there, deployed bool) {
	for _, a := range s.Current().Applications() {
		app, known := s.manager.App(a.Name)
		there = there || known
		deployed = deployed || (known && !app.All(lifecycle.NotDeployed))
	}
	return there, deployed
}

// progress tells users what takes time: while the deployment opens by Options.Progress, then as an event.
func (s *Running) progress(text i18n.Text) {
	if s.opened.Load() {
		s.Feed().Publish(feed.Event{What: feed.Progress, Text: text})
	} else if s.onProgress != nil {
		s.onProgress(text)
	}
}

// brokerOutage contains the reasons that were reported since the broker was available.
type brokerOutage map[string]bool

// news returns what to report about a state of the connection; "" for nothing. Attempts to connect fail in turn for the
// same few reasons, so each reason is reported once.
func (o brokerOutage) news(st bus.State) i18n.Text {
	trouble := cmp.Or(st.Blocked, st.Reason)
	if st.Status == bus.Ready {
		trouble = st.Blocked
	}

	trouble = ownEnd.ReplaceAllString(trouble, "")
	switch {
	case trouble == "" && st.Status == bus.Ready && len(o) > 0:
		clear(o)
		return "connected to the broker again"
	case trouble == "" || o[trouble]:
		return ""
	}

	o[trouble] = true
	return i18n.Textf("the broker is unavailable: %s; retrying", trouble)
}

// ownEnd matches the address of this side of a connection, whose port is another one at each attempt.
var ownEnd = regexp.MustCompile(`\S+:\d+->`)

// ManagerLog opens the log of a background process that manages the deployment of a folder. It is removed with the
// deployment.
func ManagerLog(root, domain, dir string) (*os.File, error) {
	dir, environment := SplitReference(dir)
	source, err := absolute(dir)
	if err != nil {
		return nil, err
	}

	folder, err := folderFor(root, domain, source, environment)
	if err != nil {
		return nil, err
	}

	if err := os.MkdirAll(folder, 0o700); err != nil {
		return nil, err
	}

	return os.OpenFile(filepath.Join(folder, "manager.log"), os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
}

// Listener serves the clients of a deployment, see Options.Listen.
type Listener interface {
	// Connected reports whether a client is connected.
	Connected() bool
	// Restore listens again if the socket was deleted, as cleaners of temporary folders do.
	Restore()
	// Close ends all responses, and waits for that. It may be called twice.
	Close()
}

// noListener is the Listener of a deployment without clients.
type noListener struct{}

func (noListener) Connected() bool { return false }
func (noListener) Restore()        {}
func (noListener) Close()          {}

// RequestLeave makes Manage end the manager. Machines keep running.
func (s *Running) RequestLeave() { s.leaving.Do(func() { close(s.leaves) }) }

// closeListener ends all responses.
func (s *Running) closeListener() {
	s.RequestLeave() // updates do not end with their clients
	s.listener.Close()
}
