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
	// checkInterval is how often the manager checks its connection to the broker, and whether it is still needed.
	checkInterval = 500 * time.Millisecond
)

// Manage keeps the deployment running until another program requests its removal, ctx is canceled, or it is idle, which
// means that nothing is deployed and no program is connected. It also returns if the folder of the deployment is
// deleted. Machines keep running unless their removal was requested. No method may be called afterwards.
func (s *Running) Manage(ctx context.Context) error {
	var work sync.WaitGroup
	within, cancel := context.WithCancel(ctx)
	defer work.Wait()
	defer cancel()

	if s.Current().Environment != "" {
		work.Go(func() { s.runRelabelLoop(within) })
		work.Go(func() { s.releaseAddresses(within) })
		work.Go(func() { s.labelVolumes(within) })
		work.Go(func() { s.runScheduledBackups(within) })
	}

	work.Go(func() { s.watchWriters(within) })
	tick := time.NewTicker(checkInterval)
	defer tick.Stop()

	lastUsed := time.Now()
	outage := brokerOutage{}
	expiry := expiryWatch{notices: expiryNotices{}}
	expiry.removesExpired = s.Current().removesExpired()
	folderIsLost := s.Current().watchFolder()

	down := func() error {
		return s.Down(context.WithoutCancel(ctx), removal.Timeout(s.Environment), func(r api.Report) {
			s.Feed().Publish(feed.Event{What: feed.Progress, Text: r.Text, Unclean: r.Unclean})
		})
	}

	for {
		select {
		case <-s.downRequested:
			return down()

		case <-s.leaveRequested:
			return s.Leave(context.WithoutCancel(ctx))

		case <-ctx.Done():
			return s.Leave(context.WithoutCancel(ctx))

		case <-s.brokers.Gone():
			s.announce("the broker stopped unexpectedly")
			return errors.Join(i18n.Errorf("the broker stopped unexpectedly"), s.Leave(context.WithoutCancel(ctx)))

		case <-s.manager.Ended():
			return s.Leave(context.WithoutCancel(ctx))

		case now := <-tick.C:
			// The manager could store nothing, and would disturb the manager of a new folder.
			if folderIsLost() {
				return s.leaveLostFolder(context.WithoutCancel(ctx))
			}

			s.listener.Restore()

			if news := outage.update(s.manager.Bus().State()); news != "" {
				s.reportProgress(news)
			}

			if expiry.enforce(ctx, s, now) {
				return down()
			}

			exists, deployed := s.deploymentState()
			if s.listener.Connected() || deployed {
				lastUsed = now
			}

			if now.Sub(lastUsed) < idleTimeout {
				continue
			}
			if exists {
				return s.Leave(context.WithoutCancel(ctx))
			}

			return down()
		}
	}
}

// deploymentState reports whether the manager has any application, and whether any instance is deployed.
func (s *Running) deploymentState() (exists, deployed bool) {
	for _, a := range s.Current().Applications() {
		app, known := s.manager.App(a.Name)
		exists = exists || known
		deployed = deployed || (known && !app.All(lifecycle.NotDeployed))
	}
	return exists, deployed
}

// reportProgress tells users about a slow step. It calls Options.Progress while the deployment opens, and publishes an
// event afterwards.
func (s *Running) reportProgress(text i18n.Text) {
	if s.isOpen.Load() {
		s.Feed().Publish(feed.Event{What: feed.Progress, Text: text})
	} else if s.onProgress != nil {
		s.onProgress(text)
	}
}

// brokerOutage is the set of failure reasons that were reported since the broker was last available.
type brokerOutage map[string]bool

// update records a state of the connection, and returns the message for users, or "" if there is nothing new. Attempts
// to connect keep failing for the same few reasons, so each reason is reported only once.
func (o brokerOutage) update(st bus.State) i18n.Text {
	trouble := cmp.Or(st.Blocked, st.Reason)
	if st.Status == bus.Ready {
		trouble = st.Blocked
	}

	trouble = localAddressPattern.ReplaceAllString(trouble, "")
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

// localAddressPattern matches the local address in a connection error, whose port changes with each attempt.
var localAddressPattern = regexp.MustCompile(`\S+:\d+->`)

// ManagerLog opens the log file for the background manager of the application in a folder. The file is removed with the
// deployment.
func ManagerLog(root, domain, dir string) (*os.File, error) {
	dir, environment := SplitReference(dir)
	source, err := absoluteDir(dir)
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
	// Close terminates all responses and waits for them to finish. It may be called twice.
	Close()
}

// noListener is the Listener of a deployment without clients.
type noListener struct{}

func (noListener) Connected() bool { return false }
func (noListener) Restore()        {}
func (noListener) Close()          {}

// RequestLeave makes Manage stop the manager. Machines keep running.
func (s *Running) RequestLeave() { s.leaveOnce.Do(func() { close(s.leaveRequested) }) }

// closeListener cancels running updates and terminates all responses to clients.
func (s *Running) closeListener() {
	s.RequestLeave() // Updates are not canceled when their clients disconnect.
	s.listener.Close()
}
