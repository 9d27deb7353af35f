//go:build e2e && soak

package cli

import "testing"

// A push survives a kill at each of its steps. Only a killed agent may need a second push, and the plan warns of that.
func TestKilledAtEveryStep(t *testing.T) {
	t.Parallel()

	for name, k := range map[string]killing{
		"client":      {client: true},
		"manager":     {manager: true},
		"connections": {hosts: killConnections},
		"agents":      {hosts: killAgent},
	} {
		t.Run(name, func(t *testing.T) {
			parallel(t, busy)

			p := newStaging(t, 0)
			p.record(t)
			p.roboconf(t, "if an agent is killed, check /", "plan", "--faults", "--at", "staging", p.dir)

			for k = k.when(` -> `); p.killedAt(t, k); k.after++ {
				continue
			}

			if k.after < 6 {
				t.Errorf("a push of six instances had %d steps", k.after)
			}

			t.Logf("killed at %d steps", k.after)
		})
	}
}

// killedAt pushes with something killed, finishes the push, and removes everything. It reports whether the moment came.
func (p *staging) killedAt(t *testing.T, k killing) bool {
	t.Helper()

	_, came, err := p.pushKilling(t, k)
	interrupted := err != nil && !k.client
	if interrupted && k.hosts != killAgent {
		t.Errorf("the rehearsal did not foretell this: %v", err)
	}

	p.push(t)

	if interrupted { // a recipe that was not known to have ended ran again
		p.everywhere(t, "uniq /tmp/told >/tmp/once && mv /tmp/once /tmp/told")
	}

	p.onceOnly(t, "/db/data", "/web1/site", "/web2/site")
	p.down(t)
	return came
}
