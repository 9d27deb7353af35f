package scaffold

import (
	"testing"

	"github.com/roboconf/workbench/catalogue/edit"
)

// scaledProject returns a project whose published port has moved to a load balancer.
func scaledProject(t *testing.T) project {
	const compose = "services:\n  web:\n    image: shop\n    environment: {GREETING: hi}\n    ports: [\"13000:5000\"]\n"
	p := initProject(t, files{"compose.yaml": compose}, InitOptions{})
	p.edit("roboconf", func(d *edit.Draft) error { return d.SetCount(t.Context(), "web", 2) })
	p.wantIn(p.read(instances), "ports: 13000:80;")

	return p
}

func TestChangedPortReachesTheBalancer(t *testing.T) {
	p := scaledProject(t)

	p.replace("compose.yaml", "13000", "13005")
	p.replace("compose.yaml", "hi", "ho")
	p.refresh(forLab)
	p.wantIn(p.read(instances), "ports: 13005:80;")
	p.wantIn(p.read(webRecipe), "env.GREETING = ho")
	p.wantNotIn(p.read(webRecipe), "ports")
	p.wantQuiet(forLab)

	p.replace("compose.yaml", "13005", "127.0.0.1:13006")
	p.init(InitOptions{})
	p.wantIn(p.read(instances), "ports: 127.0.0.1:13006:80;")
	p.wantQuiet(forLab)

	p.replace("compose.yaml", `ports: ["127.0.0.1:13006:5000"]`, "expose: [5000]")
	p.refresh(forLab)
	p.wantNotIn(p.read(instances), "13006")

	p.replace("compose.yaml", "expose: [5000]", `ports: ["13007:5000"]`)
	p.refresh(forProd)
	p.wantIn(p.read(instances), "ports: 13007:80;")
	p.wantNotIn(p.read(webRecipe), "ports")
}

func TestPortThatTheUserGaveTheBalancerIsKept(t *testing.T) {
	p := scaledProject(t)

	p.replace(instances, "13000:80", "14000:80")
	p.replace("compose.yaml", "13000", "13005")
	p.wantRefusal(forLab, "conflict", "13005:5000")

	p.replace(instances, "14000:80", "13005:80")
	p.refresh(forLab)
	p.wantQuiet(forLab)
}

func TestChangedContainerPortReachesTheBalancer(t *testing.T) {
	const graph = "roboconf/graph/main.graph"
	p := scaledProject(t)

	p.replace("compose.yaml", ":5000", ":6000")
	p.refresh(forLab)
	p.wantIn(p.read(instances), "ports: 13000:80;")
	p.wantIn(p.read(graph), "exports: ip, port = 6000;")
	p.wantIn(p.read(webRecipe), "web = 6000")
	p.wantNotIn(p.read(webRecipe), "ports")
	p.wantQuiet(forLab)

	// Both ports change at once, and the path of the user's readiness check stays.
	p.replace(webRecipe, "web = 6000", "web = 6000/health")
	p.replace("compose.yaml", "13000:6000", "13005:7000")
	p.refresh(forLab)
	p.wantIn(p.read(instances), "ports: 13005:80;")
	p.wantIn(p.read(graph), "exports: ip, port = 7000;")
	p.wantIn(p.read(webRecipe), "web = 7000/health")
	p.wantQuiet(forLab)
}

func TestAmbiguousContainerPortDoesNotCloseTheBalancer(t *testing.T) {
	p := scaledProject(t)

	p.replace("compose.yaml", `"13000:5000"`, `"13000:6000", "13001:7000"`)
	p.wantRefusal(forLab, "conflict", "13000:6000")
}
