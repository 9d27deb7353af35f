//go:build e2e && soak

package cli

import (
	"strings"
	"testing"
)

// The same is true at every step of a push. Only the faults that its rehearsal warned of may need a second push.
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

	said, came, err := p.pushKilling(t, k)
	interrupted := err != nil && !k.client
	if interrupted && (k.hosts != killAgent || !strings.Contains(said, "if an agent is killed at step")) {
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
