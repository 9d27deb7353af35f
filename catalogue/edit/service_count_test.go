package edit

import "testing"

func TestRefusedReplicaSaysWhatToDoInstead(t *testing.T) {
	p := newProject(t)
	p.change(webCommand)
	p.change(serverFor("nginx", "web"))
	p.change(serverFor("redis", "web"))
	p.change(serverFor("rabbitmq", "web"))
	p.change(serverFor("mariadb", "web"))

	p.refuses(counts("nginx", 2), "For more capacity, add replicas to web. To survive the loss of its machine")
	p.refuses(counts("redis", 2), "bind a managed cache")
	p.refuses(counts("rabbitmq", 2), "bind a managed queue")
	p.refuses(counts("mariadb", 2), "keep one with backups")
}

func TestFewerReplicasLeaveNoSharedVolume(t *testing.T) {
	const recipe = "graph/Orders/recipe.properties"

	p := newProject(t)
	p.change(own(Own{Name: "orders", Image: "orders"}))
	p.change(counts("orders", 2))
	p.write(recipe, p.files()[recipe]+"volumes = uploads:/uploads, /cache\n")

	p.contains(p.change(counts("orders", 1)), "leaves its data in /cache; ")
}
