package deployment

import (
	"testing"

	"github.com/roboconf/workbench/runtime/manager"
)

// A machine is given the variables that its target names, whatever it is. Where recipes are pretended, no secret is asked for; then a process of this
// host gets no variable at all, since some of them make programs run others.
func TestMachinesAreGivenVariables(t *testing.T) {
	t.Parallel()
	own := map[string]string{"docker.option.env.PLAIN": "x", "docker.option.env.PASSWORD": "${secret:p}", "docker.image": "i"}
	for _, c := range []struct {
		place          infrastructure
		recipes        string
		plain, secret  string
		wantsItsPlain  bool
		wantsItsSecret bool
	}{
		{&localHost{}, Run, "env.PLAIN", "env.PASSWORD", true, true},
		{&localHost{}, Simulated, "env.PLAIN", "env.PASSWORD", false, false},
		{&containerHost{}, Run, "docker.option.env.PLAIN", "docker.option.env.PASSWORD", true, true},
		{&containerHost{}, Simulated, "docker.option.env.PLAIN", "docker.option.env.PASSWORD", true, false},
	} {
		p := c.place.properties([]string{"agent"}, c.recipes, manager.Machine{Properties: own})
		if _, has := p[c.secret]; (p[c.plain] == "x") != c.wantsItsPlain || has != c.wantsItsSecret {
			t.Errorf("%T, recipes %s: %v", c.place, c.recipes, p)
		}
	}
}
