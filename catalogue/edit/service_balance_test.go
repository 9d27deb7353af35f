package edit

import (
	"strings"
	"testing"
)

const ordersRecipe = "graph/Orders/recipe.properties"

// addScripted adds the services orders and users, whose recipes run a command without a package.
func addScripted(p project) {
	p.change(own(Own{Name: "orders", Image: "orders", Port: 8000}))
	p.change(own(Own{Name: "users", Image: "users", Port: 8000}))
	p.write(ordersRecipe, "run = orders\n")
	p.write("graph/Users/recipe.properties", "run = users\n")
}

// kindsOfServices add the services orders and users in each form.
var kindsOfServices = map[string]func(project){
	"source": func(p project) {
		p.change(own(Own{Name: "orders", Command: "python3 orders.py", Port: 8000}))
		p.change(own(Own{Name: "users", Command: "python3 users.py", Port: 8000}))
	},
	"image": func(p project) {
		p.change(own(Own{Name: "orders", Image: "orders", Port: 8000}))
		p.change(own(Own{Name: "users", Image: "users", Port: 8000}))
	},
	"script": addScripted,
}

func TestAConnectionIsBalanced(t *testing.T) {
	for name, add := range kindsOfServices {
		t.Run(name, func(t *testing.T) {
			p := newProject(t)
			add(p)

			p.contains(p.change(connects("orders", "users")), "USERS_URL")
			p.has(graphFile, "load_balancing = http", "Users.ip, Users.port, Users.load_balancing")

			p.change(disconnects("orders", "users"))
			p.has(graphFile, "!load_balancing")
		})
	}
}

func TestASecondReplicaBalancesAnOlderConnection(t *testing.T) {
	withoutBalancing := strings.NewReplacer(", load_balancing = http", "", ", Users.load_balancing", "")

	for name, add := range kindsOfServices {
		t.Run(name, func(t *testing.T) {
			p := newProject(t)
			add(p)
			p.change(connects("orders", "users"))

			recipe := p.files()[ordersRecipe]
			p.write(graphFile, withoutBalancing.Replace(p.files()[graphFile]))
			p.has(graphFile, "!load_balancing")

			if name == "image" {
				p.write(ordersRecipe, strings.Replace(recipe, "{{Users_0_ip}}", "users", 1))
			}

			p.contains(p.change(counts("users", 2)), "the replicas of users share the calls of Orders")
			p.has(graphFile, "load_balancing = http", "Users.load_balancing")

			if got := p.files()[ordersRecipe]; got != recipe {
				t.Errorf("the recipe is\n%s\nwant\n%s", got, recipe)
			}
		})
	}
}

func TestACallByHostNameOnlyGetsANote(t *testing.T) {
	p := newProject(t)
	p.change(own(Own{Name: "users", Image: "users", Port: 8000}))
	p.change(own(Own{Name: "orders", Image: "orders", Variables: []string{"USERS_URL=http://users:8000"}}))

	p.contains(p.change(counts("users", 2)), "roboconf check --fix --code X_REPLICAS_BY_NAME")
	p.has(ordersRecipe, "http://users:8000")
}

func TestWhichCallsByHostNameCanBeShared(t *testing.T) {
	const balanced = "{{Users_0_ip}}:{{Users_0_port}}"

	for name, c := range map[string]struct{ variable, callerNetworks, want, balancing string }{
		"a URL":                   {"USERS_URL=http://users:8000", "back", "http://" + balanced, "load_balancing = http"},
		"a web port":              {"USERS=users:8000", "front, back", "= " + balanced, "load_balancing = http"},
		"from another network":    {"USERS=users:8000", "front", "users:8000", "!load_balancing"},
		"a host name and no port": {"USERS_HOST=users", "back", "USERS_HOST = users", "!load_balancing"},
	} {
		t.Run(name, func(t *testing.T) {
			const usersRecipe = "graph/Users/recipe.properties"

			p := newProject(t)
			p.change(own(Own{Name: "users", Image: "users", Port: 8000}))
			p.change(own(Own{Name: "orders", Image: "orders", Variables: []string{c.variable}}))
			p.write(usersRecipe, p.files()[usersRecipe]+"networks = back\n")
			p.write(ordersRecipe, p.files()[ordersRecipe]+"networks = "+c.callerNetworks+"\n")

			said := p.change(func(d *Draft) error { return d.AddSharedReplica(t.Context(), "users") })
			p.contains(said, "share the calls of Orders")
			p.has(ordersRecipe, c.want)
			p.has(graphFile, c.balancing)
		})
	}
}

func TestAnImporterOfAllVariablesKeepsItsReplicas(t *testing.T) {
	p := newProject(t)
	addScripted(p)
	p.change(own(Own{Name: "proxy", Image: "proxy"}))
	p.write(graphFile, strings.Replace(p.files()[graphFile], "\nProxy {", "\nProxy {\n\timports: Users.*;", 1))

	p.change(connects("orders", "users"))
	p.change(counts("users", 2))
	p.has(graphFile, "!load_balancing")
}
