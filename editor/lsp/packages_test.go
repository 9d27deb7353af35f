package lsp

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/roboconf/workbench/editor/lsp/protocol"
)

const (
	ownGraph       = "graph/main.graph"
	ownInstances   = "instances/main.instances"
	packagedGraph  = "packages/search/graph/main.graph"
	packagedScript = "packages/search/graph/Search/scripts/run.sh"
)

// withPackage returns the folder of an application that extends a component of a package. The graph of the package is
// not formatted, and both graphs have a misspelt installer.
func withPackage(t *testing.T) string {
	return folder(t, map[string]string{
		"descriptor/application.properties": fmt.Sprintf(descriptor, "shop") +
			"instance-entry-point = main.instances\n",
		ownGraph: "VM {\n\tinstaller: target;\n\tchildren: Search, Shop;\n}\n\n" +
			"Index {\n\textends: Search;\n\texports: tuning = 1;\n}\n\n" +
			"Shop {\n\tinstaller: scrpit;\n\timports: Search.port;\n}\n",
		ownInstances: "instance of VM {\n\tname: vm;\n\n\tinstance of Index {\n\t\tname: index;\n\t\tshards: 3;\n\t}\n}\n",

		"packages/search/package.properties": "name = search\nversion = 1.0.0\n",
		packagedGraph: "# Finds documents.\nSearch {\ninstaller: script;\nexports: port = 9200, shards = 1;\n}\n\n" +
			"Crawler {\ninstaller: scrpit;\n}\n",
		packagedScript: "#!/bin/sh\nexec search \"$port\" \"$shards\" \"${tuning:-}\"\n",
	})
}

// answers checks that the result of a request has some texts.
func (p *peer) answers(method string, params any, texts ...string) {
	p.t.Helper()
	got := string(result[json.RawMessage](p, method, params))
	for _, text := range texts {
		if !strings.Contains(got, text) {
			p.t.Errorf("%s lacks %q: %s", method, text, got)
		}
	}
}

// refuses checks that a request fails with a text.
func (p *peer) refuses(method string, params any, text string) {
	p.t.Helper()
	if answer, _ := p.ask(method, params); answer.Err == nil || !strings.Contains(answer.Err.Error(), text) {
		p.t.Errorf("%s: %v, %s; want the error %q", method, answer.Err, answer.Result, text)
	}
}

func TestQueriesReachIntoPackages(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		dir := withPackage(t)
		word := func(file, word string) protocol.TextDocumentPositionParams { return at(t, pathOf(dir, file), word, 0) }
		p := connect(t, Options{})
		p.greet(modern, "")

		said := p.accept(p.open(pathOf(dir, packagedGraph))) // it brings the application, not only the package
		if found := findings(t, dir, said); len(found[packagedGraph]) == 0 || len(found[ownGraph]) == 0 {
			t.Errorf("the findings are %v", found)
		}

		p.answers("textDocument/definition", word(ownGraph, "Search;"), packagedGraph)
		p.answers("textDocument/definition", word(ownInstances, "shards"), packagedGraph)
		p.answers("textDocument/definition", word(ownGraph, "Index"), packagedScript)
		p.answers("textDocument/definition", word(packagedScript, "shards"), packagedGraph)
		p.answers("textDocument/references", word(ownInstances, "shards"), packagedScript)
		p.answers("textDocument/hover", word(ownGraph, "Search;"), "Finds documents.", packagedGraph)
		p.answers("textDocument/hover", word(packagedScript, "port"), "is exported by `Search` itself")
		p.answers("textDocument/completion", word(ownGraph, "Search;"), `"Crawler"`)
		p.answers("textDocument/completion", word(packagedScript, "port"), `"shards"`)
		p.leave()
	})
}

func TestPackagesAreNeverChanged(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		dir := withPackage(t)
		to := func(file, word string) map[string]any {
			here := at(t, pathOf(dir, file), word, 0)
			return map[string]any{
				"textDocument": here.TextDocument, "position": here.Position, "newName": "other",
				"range": protocol.Range{Start: here.Position, End: here.Position},
			}
		}

		p := connect(t, Options{})
		p.greet(modern, dir)
		p.refuses("textDocument/prepareRename", to(ownGraph, "Search;"), "the package search declares it")
		p.refuses("textDocument/rename", to(ownInstances, "shards"), "the package search declares it")
		p.refuses("textDocument/rename", to(ownGraph, "tuning"), packagedScript+":2 uses it")
		p.refuses("textDocument/formatting", document(pathOf(dir, packagedGraph)), "files of the package search")
		p.answers("textDocument/rename", to(ownGraph, "Index"), ownInstances)
		p.answers("textDocument/codeAction", to(ownGraph, "scrpit"), "Replace scrpit by script")

		for _, file := range []string{ownGraph, packagedGraph} {
			for _, word := range []string{"scrpit", "Search", "exports"} {
				for _, a := range result[[]protocol.CodeAction](p, "textDocument/codeAction", to(file, word)) {
					if edit := string(value(t, a.Edit)); strings.Contains(edit, "/packages/") {
						t.Errorf("%s: %s changes the package: %s", file, a.Title, edit)
					}
				}
			}
		}

		p.leave()
	})
}
