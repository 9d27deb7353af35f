package tui_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// design is a service of an application that a test writes.
type design struct {
	component      string
	port, replicas int
	needs          string // components, separated by spaces
}

var eightServices = []design{
	{"Nginx", 80, 1, "Orders Accounts"},
	{"Orders", 8000, 2, "Accounts PostgreSQL RabbitMQ Redis"},
	{"Accounts", 8001, 2, "PostgreSQL"},
	{"Worker", 0, 1, "PostgreSQL RabbitMQ"},
	{"Mailer", 0, 1, "RabbitMQ"},
	{"RabbitMQ", 5672, 1, ""},
	{"Redis", 6379, 1, ""},
	{"PostgreSQL", 5432, 1, ""},
}

var twentyFiveServices = []design{
	{"HAProxy", 80, 1, "Storefront Admin MobileApi"},
	{"Storefront", 3000, 3, "Catalog Cart Checkout Accounts"},
	{"Admin", 3001, 1, "Catalog Orders"},
	{"MobileApi", 3002, 2, "Catalog Cart Checkout Accounts"},
	{"Catalog", 8001, 2, "CatalogDb Elasticsearch"},
	{"Cart", 8002, 2, "Redis"},
	{"Checkout", 8003, 2, "Payments Orders Shipping"},
	{"Accounts", 8004, 2, "AccountsDb Memcached"},
	{"Orders", 8005, 2, "OrdersDb Kafka"},
	{"Payments", 8006, 2, "PaymentsDb Kafka"},
	{"Shipping", 8007, 1, "Kafka"},
	{"Indexer", 0, 1, "CatalogDb Elasticsearch"},
	{"Mailer", 0, 1, "Kafka"},
	{"Invoicer", 0, 2, "Kafka OrdersDb"},
	{"Analytics", 0, 1, "Kafka ClickHouse"},
	{"Reports", 0, 1, "ClickHouse"},
	{"CatalogDb", 5432, 1, ""},
	{"AccountsDb", 5432, 1, ""},
	{"OrdersDb", 5432, 1, ""},
	{"PaymentsDb", 5432, 1, ""},
	{"ClickHouse", 9000, 1, ""},
	{"Elasticsearch", 9200, 1, ""},
	{"Redis", 6379, 1, ""},
	{"Memcached", 11211, 1, ""},
	{"Kafka", 9092, 1, ""},
}

// sitAtThree starts the program with a balancer, a web service and a database.
func sitAtThree(t testing.TB, w, h int) *driver {
	t.Helper()
	return openWithDefaults(t, lamp(t), [2]int{w, h}, nil)
}

// sitAtEight starts the program with a gateway, two APIs, two workers, a queue, a cache and a database.
func sitAtEight(t testing.TB, w, h int) *driver {
	t.Helper()
	return sitAtDesign(t, w, h, eightServices)
}

// sitAtTwentyFive starts the program with a shop of 25 services in five tiers.
func sitAtTwentyFive(t testing.TB, w, h int) *driver {
	t.Helper()
	return sitAtDesign(t, w, h, twentyFiveServices)
}

// sitAtDesign starts the program with services that each have machines of their own.
func sitAtDesign(t testing.TB, w, h int, all []design) *driver {
	t.Helper()

	dir := filepath.Join(t.TempDir(), "shop")
	write := func(name, text string) {
		file := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(file), 0o777); err != nil {
			t.Fatal(err)
		}

		if err := os.WriteFile(file, []byte(text), 0o666); err != nil {
			t.Fatal(err)
		}
	}

	graph := "VM {\n\tinstaller: target;\n\tchildren: program;\n}\n\nfacet program {\n}\n"
	instances := ""
	for _, s := range all {
		graph += fmt.Sprintf("\n%s {\n\tinstaller: script;\n\tfacets: program;\n", s.component)
		command := "serve"
		if s.port != 0 {
			command += ` "$ip:$port"`
			graph += fmt.Sprintf("\texports: ip, port = %d;\n", s.port)
		}

		for need := range strings.FieldsSeq(s.needs) {
			graph += fmt.Sprintf("\timports: %s.*;\n", need)
			command += fmt.Sprintf(` "$%s_0_ip:$%[1]s_0_port"`, need)
		}

		write("graph/"+s.component+"/recipe.properties", "run = "+command+"\n")

		count := ""
		if s.replicas > 1 {
			count = fmt.Sprintf("\tcount: %d;\n", s.replicas)
		}

		graph += "}\n"
		instances += fmt.Sprintf("instance of VM {\n\tname: %s;\n%s\n\tinstance of %s {\n\t\tname: %[1]s;\n\t}\n}\n\n",
			strings.ToLower(s.component), count, s.component)
	}

	write(mainGraph, graph)
	write("graph/VM/target.properties", "id = shop\nname = Containers\nhandler = docker\n")
	write("instances/model.instances", instances)
	write("descriptor/application.properties",
		"name = Shop\nversion = 1.0\ndsl-id = roboconf-1.0\n"+
			"graph-entry-point = main.graph\ninstance-entry-point = model.instances\n")

	return openWithDefaults(t, dir, [2]int{w, h}, nil)
}

// The diagram shows every service, or says how many are off screen.
func TestTheDiagramAccountsForEveryService(t *testing.T) {
	for count, sitAt := range map[int]func(testing.TB, int, int) *driver{
		3: sitAtThree, 8: sitAtEight, 25: sitAtTwentyFive,
	} {
		p := sitAt(t, 80, 24)
		check := func(when string) {
			for _, size := range [][2]int{{160, 50}, {80, 24}} {
				p.Resize(size[0], size[1])
				p.paintBothThemes(fmt.Sprintf("diagram-%d-%s-%dx%d", count, when, size[0], size[1]))

				if count == 25 && size[1] == 24 {
					p.See(" more")
				} else {
					p.seeAllServices()
				}
			}
		}

		check("design")

		p.Keys("f5")
		p.WaitRest()
		p.Keys("shift+tab", "!", "k")
		p.Wait("the machine is missed", func(screen string) bool { return strings.Contains(screen, "⊘ unreachable") })
		p.See("◉ degraded")
		check("failure")
	}
}
