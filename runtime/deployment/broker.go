package deployment

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment/brokers"
)

// forBrokers returns where the brokers of the deployment keep their data.
func (f Record) forBrokers() brokers.Deployment {
	return brokers.Deployment{Dir: f.Dir, Domain: f.Domain, Engine: f.Engine}
}

func (s *Running) openBrokers(ctx context.Context, network brokers.Network) (err error) {
	s.brokers, err = brokers.Open(ctx, brokers.Config{
		Deployment: s.forBrokers(), Drivers: s.opt.Brokers, Network: network, Choice: s.opt.Broker,
		Save:   func(st brokers.State) error { return s.changeRecord(func(r *Stored) { r.State = st }) },
		Secret: s.opt.Secret, Progress: s.progress, Announce: s.announce, Log: s.log,
	}, s.State)
	return err
}

// Brokers returns the brokers of the deployment.
func (s *Running) Brokers() *brokers.Set { return s.brokers }

// UseBroker asks the manager of a deployment to switch to another broker, see brokers.Set.Switch.
func UseBroker(ctx context.Context, root, what string, choice brokers.Choice, progress func(string)) error {
	f, err := Host{Root: root}.Find(what)
	if err != nil {
		return err
	}
	if choice, err = choice.Complete(); err != nil {
		return err
	}
	return f.ask(ctx, postBroker, brokerQuery{string(choice)}, func(part json.RawMessage) error {
		var words string
		if err := json.Unmarshal(part, &words); err != nil {
			return err
		}
		progress(words)
		return nil
	})
}

// DeadLetters acts on the dead letters of a deployment. Without a manager, an existing broker is asked directly.
func DeadLetters(ctx context.Context, f Record, q api.LetterRequest) (api.Letters, error) {
	var out api.Letters
	err := f.askManager(ctx, postLetters, q, func(part json.RawMessage) error { return json.Unmarshal(part, &out) })
	if errors.Is(err, api.ErrNoManager) {
		out, err = f.drivers.Letters(ctx, f.forBrokers(), f.Broker, q)
	}
	if errors.Is(err, brokers.ErrNotRunning) {
		err = fmt.Errorf("look at the dead letters of %s: %w", f.Name, err)
	}
	return out, err
}
