package gen

import (
	"fmt"
	"strings"
)

// Services returns the files of an application with at least 4 services, each on a machine of its own: a load balancer,
// two replicas of a web process, a worker, a database, and a binary tree of services below the web process. All but the
// balancer use the database.
func Services(count int) map[string]string {
	files := map[string]string{
		"descriptor/application.properties": "name = generated\nversion = 1.0\ndsl-id = roboconf-1.0\n" +
			"graph-entry-point = main.graph\ninstance-entry-point = main.instances\n",
		"graph/Balancer/templates/haproxy.cfg": "option redispatch\n",
	}

	var graph, instances strings.Builder
	var names []string
	add := func(name, properties, machine, recipe string) {
		names = append(names, name)
		files["graph/"+name+"/recipe.properties"] = "run = serve\n" + recipe

		fmt.Fprintf(&graph, "%s {\n\tinstaller: script;\n%s}\n\n", name, properties)
		fmt.Fprintf(&instances, "instance of VM {\n\tname: %s;\n%s\n\tinstance of %s {\n\t\tname: %[1]s;\n\t}\n}\n\n",
			strings.ToLower(name), machine, name)
	}

	// importsOf returns the imports of a node of the tree. The web process is node 0.
	inner := count - 4
	importsOf := func(node int) string {
		imports := "\timports: Db.ip"
		for child := max(2*node, 1); child <= min(2*node+1, inner); child++ {
			imports += fmt.Sprintf(", S%d.ip", child)
		}

		return imports + ";\n"
	}

	for node := inner; node > 0; node-- {
		add(fmt.Sprint("S", node), "\texports: ip;\n"+importsOf(node), "", "")
	}

	add("Balancer", "\texports: port = 80;\n\timports: Web.* (optional);\n", "\tdata.machine.ports: 8080:80;\n", "reload = HUP\n")
	add("Web", "\texports: ip, port = 8000;\n"+importsOf(0), "\tcount: 2;\n", "")
	add("Worker", "\timports: Db.ip;\n", "", "restart = no\n")
	add("Db", "\texports: ip, port = 5432, folder = /srv/db;\n", "\tdata.machine.volumes: data:/srv/db;\n", "")

	fmt.Fprintf(&graph, "VM {\n\tinstaller: target;\n\tchildren: %s;\n}\n", strings.Join(names, ", "))
	files["graph/main.graph"] = graph.String()
	files["instances/main.instances"] = instances.String()

	return files
}
