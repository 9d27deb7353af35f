// Package gen generates applications of any size for benchmarks or property tests.
//
// The same arguments always produce the same text.
package gen

import (
	"fmt"
	"strings"
)

// componentsPerMachine is the number of components for each kind of machine, including the machine itself.
const componentsPerMachine = 10

// machinesPerFile is the number of kinds of machines that one graph file declares, together with their components.
const machinesPerFile = 20

// Application returns the files of an application without severe findings, by name. A tenth of the components are
// machines. The others import from a neighbor, and every ninth one extends a neighbor. The instances are one machine
// with an instance of each component that it may contain, then a machine of the next kind, and so on.
func Application(components, instances int) map[string]string {
	files := map[string]string{
		"descriptor/application.properties": "name = generated\nversion = 1.0\ndsl-id = roboconf-1.0\n" +
			"graph-entry-point = main.graph\ninstance-entry-point = model.instances\n",
		"instances/model.instances": Instances(components, instances),
	}

	var main strings.Builder
	for first := 0; first < components; first += componentsPerMachine * machinesPerFile {
		name := fmt.Sprintf("part%d.graph", first/(componentsPerMachine*machinesPerFile))
		fmt.Fprintf(&main, "import %s;\n", name)
		files["graph/"+name] = graphForRange(first, min(first+componentsPerMachine*machinesPerFile, components))
	}

	files["graph/main.graph"] = main.String()
	return files
}

// Graph returns the text of one graph file that declares the given number of components, with a facet for each kind of
// machine.
func Graph(components int) string { return graphForRange(0, components) }

// GraphOfSize returns the text of a graph file of roughly the given size.
func GraphOfSize(bytes int) string {
	const sample = 1000
	return Graph(max(componentsPerMachine, bytes*sample/len(Graph(sample))))
}

// graphForRange returns the declarations of the components from first up to, but not including, end.
func graphForRange(first, end int) string {
	var b strings.Builder
	for at := first; at < end; at += componentsPerMachine {
		writeMachine(&b, at/componentsPerMachine)
		for i := at + 1; i < min(at+componentsPerMachine, end); i++ {
			writeComponent(&b, i)
		}
	}

	return b.String()
}

func writeMachine(b *strings.Builder, k int) {
	fmt.Fprintf(b, "# Machines of kind %d.\n", k)
	fmt.Fprintf(b, "Machine%d {\n\tinstaller: target;\n\texports: ip, size = medium;\n\tchildren: OnMachine%d;\n}\n\n",
		k, k)
	fmt.Fprintf(b, "# What goes there.\nfacet OnMachine%d {\n\texports: zone = \"north, %d\";\n}\n\n", k, k)
}

// writeComponent writes the software component with the number i. The first one on each machine imports nothing.
func writeComponent(b *strings.Builder, i int) {
	place := i % componentsPerMachine
	fmt.Fprintf(b, "# Software number %d, which answers on a port of its own.\nSoftware%d {\n\tinstaller: script;\n",
		i, i)
	if place != componentsPerMachine-1 { // The last one inherits the facet.
		fmt.Fprintf(b, "\tfacets: OnMachine%d;  # where it runs\n", i/componentsPerMachine)
	}

	fmt.Fprintf(b, "\texports: ip, port = %d, path = /srv/%d;\n", 1024+i%60000, i)

	if place > 1 {
		fmt.Fprintf(b, "\timports: Software%d.port, Software%d.ip (optional);\n", i-1, i-1)
	}
	if place == componentsPerMachine-1 {
		fmt.Fprintf(b, "\textends: Software%d;\n", i-2)
	}

	b.WriteString("}\n\n")
}

// Instances returns the text of an instances file with the given number of instances, for a generated graph with the
// given number of components.
func Instances(components, instances int) string {
	var b strings.Builder
	kinds := (components + componentsPerMachine - 1) / componentsPerMachine
	for made, n := 0, 0; made < instances; n++ {
		k := n % max(kinds, 1)
		fmt.Fprintf(&b, "instance of Machine%d {\n\tname: machine %d;\n\tsize: large;\n", k, n)

		made++
		for i := k*componentsPerMachine + 1; i < min((k+1)*componentsPerMachine, components) && made < instances; i++ {
			fmt.Fprintf(&b, "\n\tinstance of Software%d {\n\t\tname: software %d;\n\t\tport: %d;\n\t}\n",
				i, i, 2000+i%60000)
			made++
		}

		b.WriteString("}\n\n")
	}

	return b.String()
}
