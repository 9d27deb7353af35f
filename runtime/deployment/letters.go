package deployment

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/bus/amqp"
)

// letters does something with the dead letters of a deployment.
func (c *runningBroker) letters(ctx context.Context, domain string, q api.LetterRequest) (api.Letters, error) {
	dead, err := amqp.OpenDeadLetters(amqp.Config{Settings: c.settings, Connect: c.connect}, domain)
	if err != nil {
		return api.Letters{}, err
	}
	out := api.Letters{List: []api.Letter{}}
	switch q.Do {
	case "list":
		var list []amqp.Letter
		list, err = dead.List(ctx, q.Most)
		for _, one := range list {
			out.List = append(out.List, api.Letter(one))
		}
	case "show":
		for _, name := range q.Names {
			var one amqp.Letter
			if one, err = dead.Show(ctx, name); err != nil {
				return out, err
			}
			out.List = append(out.List, api.Letter(one))
		}
	case "replay":
		out.Count, err = dead.Replay(ctx, q.Names...)
	case "purge":
		out.Count, err = dead.Purge(ctx, q.Names...)
	default:
		err = fmt.Errorf("do %q with dead letters: there are list, show, replay, purge", q.Do)
	}
	return out, err
}

// DeadLetters asks for the dead letters of a deployment. A broker of ours runs only while an up does; somebody else's is asked directly.
func DeadLetters(ctx context.Context, f Record, q api.LetterRequest) (api.Letters, error) {
	var out api.Letters
	err := f.askManager(ctx, postLetters, q, func(part json.RawMessage) error { return json.Unmarshal(part, &out) })
	if !errors.Is(err, api.ErrNoManager) {
		return out, err
	}
	if isOwn(f.Broker) {
		return out, fmt.Errorf("look at the dead letters of %s: its broker is reached only while its manager runs; start it with roboconf up", f.Name)
	}
	s, err := readSecrets(f)
	if err != nil {
		return out, err
	}
	settings, err := parseBroker(s.Brokers[f.Broker])
	if err != nil {
		return out, err
	}
	return (&runningBroker{settings: settings}).letters(ctx, f.Domain, q)
}
