//go:build e2e && soak

package projects

import (
	"math"
	"testing"

	"github.com/roboconf/workbench/simulator/capacity"
)

// This test only checks what does not depend on the speed of the machine. BenchmarkCapacity has the accuracy.
func TestLoadTestFeedsThePrediction(t *testing.T) {
	p := newSource(t, "capacity", flaskFiles(connectingApp))
	p.generate()
	p.resize(sizing{replicas: 1, web: 0.2})

	m := p.measureCapacity("--duration=4s")
	if len(m.Services) != 3 || m.Services["web"].CPU == 0 || m.Services["postgresql"].CPU == 0 {
		t.Fatalf("the costs are %+v", m.Services)
	}

	stored := p.read("roboconf/" + capacity.File)
	out, code := p.try("roboconf", "load-test", "/missing")
	p.expect(out, "GET /missing fails even without load: the response is 404")

	if code != 1 || p.read("roboconf/"+capacity.File) != stored {
		t.Errorf("a failed test ends with %d, or has replaced the measurement", code)
	}

	one := p.predictCapacity()
	p.resize(sizing{replicas: 3, web: 0.2})
	three := p.predictCapacity()

	before, after := one.Service("web"), three.Service("web")
	if after.Knowledge != capacity.Measured || math.Abs(*after.Highest-3**before.Highest) > 0.01 {
		t.Errorf("one replica: %+v; three: %+v", before, after)
	}

	out, _ = p.try("roboconf", "load-test")
	p.expect(out, "your files have changed since the lab was updated")

	p.write("app.py", connectingApp+"# changed\n")
	p.expect(p.run("roboconf", "what-if", "--rate=100"), `Changed since the load test: web\.`)
}
