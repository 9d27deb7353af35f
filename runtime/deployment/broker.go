package deployment

import (
	"context"
	"errors"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment/brokers"
)

// forBrokers returns where the brokers of the deployment keep their data.
func (f Record) forBrokers() brokers.Deployment {
	return brokers.Deployment{Dir: f.Dir, Domain: f.Domain, Engine: f.Engine}
}

func (s *Running) openBrokers(ctx context.Context, network brokers.Network) (err error) {
	s.brokers, err = brokers.Open(ctx, brokers.Config{
		Deployment: s.forBrokers(),
		Drivers:    s.opt.Brokers,
		Network:    network,
		Choice:     s.opt.Broker,
		Save:       func(st brokers.State) error { return s.changeRecord(func(r *Stored) { r.State = st }) },
		Secret:     s.Record.secretReader(s.opt.Secret),
		Progress:   s.reportProgress,
		Announce:   s.announce,
		Log:        s.log,
	}, s.State)

	return err
}

// Brokers returns the brokers of the deployment.
func (s *Running) Brokers() *brokers.Set { return s.brokers }

// DeadLetters acts on the dead letters of a deployment whose manager is not running. That only works with an external
// broker, because the other brokers are reached through the manager.
func (h Handle) DeadLetters(ctx context.Context, q api.LetterRequest) (api.Letters, error) {
	out, err := h.drivers.Letters(ctx, h.forBrokers(), h.Broker, q)
	if errors.Is(err, brokers.ErrNotRunning) {
		err = api.ErrNoManager.Errorf("look at the dead letters of %s: %w", h.Name, err)
	}
	return out, err
}
