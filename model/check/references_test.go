package check_test

import (
	"testing"

	"github.com/roboconf/workbench/model/diag"
)

// services returns a graph with a server, its binding with some exports, and two consumers.
func services(exports string) string {
	return lines(
		"vm {", "\tinstaller: target;", "\tchildren: Server, Shop, Blog;", "}",
		"Server {", "\tinstaller: logger;", "\texports: port = 1;", "\tchildren: Binding;", "}",
		"Binding {", "\tinstaller: logger;", "\texports: "+exports+";", "}",
		"Shop {", "\tinstaller: logger;", "\timports: Binding.url;", "}",
		"Blog {", "\tinstaller: logger;", "}",
	)
}

// bound returns instances of services in which the binding has a property. mark precedes the consumer.
func bound(property, mark string) string {
	return lines(
		"instance of vm {", "\tname: vm;",
		"\tinstance of Server {", "\t\tname: server;",
		"\t\tinstance of Binding {", "\t\t\tname: shop;", "\t\t\t"+property, "\t\t}", "\t}",
		"\t"+mark+"instance of Shop {", "\t\tname: shop;", "\t}", "}",
	)
}

// MOD-118.
func TestReferences(t *testing.T) {
	code(t, diag.XUnknownMetaVariable, []finding{
		{name: "known", graph: services("ip, user = a, url = $(user)@$(ip):$(ANCESTOR_Server_port)")},
		{name: "known in an instance", graph: services("url"), instances: bound("url: $(ANCESTOR_Server_port);", "")},
		{
			name: "a slip", graph: services("user = a, url = ^$(useer)"),
			beside: "graph/main.graph:12:27 did you mean $(user)?", fixed: "exports: user = a, url = $(user);",
		},
		{name: "not above", graph: services("url = ^$(ANCESTOR_Shop_port)")},
		{name: "of the parent", graph: services("url"), instances: bound("url: ^$(port);", "")},
	})

	code(t, diag.XReferenceCycle, []finding{
		{name: "none", graph: services("a = 1, url = $(a)$(a)")},
		{
			name:      "defaults",
			graph:     services("^a = $(url), url = $(a)"),
			instances: bound("", ""),
			details:   "(a -> url -> a)",
		},
		{name: "by an instance", graph: services("a = 1, url = $(a)"), instances: bound("^a: $(url);", "")},
	})

	code(t, diag.XUnusedExport, []finding{
		{name: "used by references", graph: services("user = a, url = $(user):$(ANCESTOR_Server_port)")},
		{
			name:      "used in an instance",
			graph:     services("a = 1, url"),
			instances: bound("url: $(a)$(ANCESTOR_Server_port);", ""),
		},
		{name: "not used", graph: services("^user = a, url = $(ANCESTOR_Server_port)")},
	})
}

// MOD-117.
func TestFor(t *testing.T) {
	graph := services("url = 1")
	code(t, diag.XForUnknownType, []finding{
		{name: "a slip", graph: graph, instances: bound("for: Blog, ^Shopp;", ""), fixed: "for: Blog, Shop;"},
		{name: "empty", graph: graph, instances: bound("^for: ;", "")},
		{name: "a variable", graph: services("url = 1, for = 2"), instances: bound("for: ever;", "")},
	})

	code(t, diag.RMMagicInstanceVariable, []finding{{name: "for", graph: graph, instances: bound("for: Shop;", "")}})

	code(t, diag.XForNotImported, []finding{
		{name: "imported", graph: graph, instances: bound("for: Shop;", "")},
		{name: "not imported", graph: graph, instances: bound("for: Shop, ^Blog;", "")},
	})

	code(t, diag.XUnsatisfiedImport, []finding{
		{name: "served", graph: graph, instances: bound("for: Shop;", "")},
		{name: "after a slip", graph: graph, instances: bound("for: Shopp;", "")},
		{
			name: "for another", graph: graph, instances: bound("for: Blog;", "^"),
			beside: "instances/model.instances:7:4 /vm/server/shop is only for Blog",
		},
	})
}
