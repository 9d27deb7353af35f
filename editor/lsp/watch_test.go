package lsp

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/roboconf/workbench/editor/lsp/protocol"
	"github.com/roboconf/workbench/editor/lsp/rpc"
	"github.com/roboconf/workbench/internal/testing/wait"
)

// If the client does not watch files, the server does, and publishes changes of other programs. The test uses real
// time, because it is a real watch.
func TestServerWatchesForWhoCannot(t *testing.T) {
	dir := lamp(t)

	fromClient, toServer := io.Pipe()
	fromServer, toClient := io.Pipe()
	ended := make(chan int, 1)
	go func() {
		code, err := Serve(context.WithoutCancel(t.Context()), fromClient, toClient, Options{})
		if err != nil {
			t.Error(err)
		}

		toClient.Close()
		ended <- code
	}()

	report := func(m string) {
		if _, err := toServer.Write(rpc.Frame([]byte(m))); err != nil {
			t.Error(err)
		}
	}

	var messages wait.Log[string]
	go func() {
		for incoming := rpc.NewReader(fromServer); ; {
			content, err := incoming.Read()
			if err != nil {
				messages.End(err)
				return
			}
			messages.Add(string(content))
		}
	}()

	var seen wait.Revision
	receive := func(word string) {
		t.Helper()
		_, seen = messages.For(t, seen, "a message with "+word, func(m string) bool {
			return strings.Contains(m, word)
		})
	}

	report(fmt.Sprintf(`{"jsonrpc":"2.0","id":1,"method":"initialize","params":{"capabilities":{},"rootUri":%q}}`,
		protocol.FileURI(dir)))
	receive(`"id":1`)
	report(`{"jsonrpc":"2.0","method":"initialized","params":{}}`)

	graph := filepath.Join(dir, "graph", "main.graph")
	report(fmt.Sprintf(`{"jsonrpc":"2.0","id":2,"method":"textDocument/hover","params":{"textDocument":{"uri":%q},`+
		`"position":{"line":0,"character":0}}}`, protocol.FileURI(graph)))
	receive(`"id":2`)
	if err := os.WriteFile(graph, []byte("?\n"), 0o666); err != nil {
		t.Fatal(err)
	}

	receive("P_UNRECOGNIZED_BLOCK")
	report(`{"jsonrpc":"2.0","id":3,"method":"shutdown"}`)
	receive(`"id":3`)
	report(`{"jsonrpc":"2.0","method":"exit"}`)
	if code := <-ended; code != 0 {
		t.Errorf("ends with %d", code)
	}

	toServer.Close()
}
