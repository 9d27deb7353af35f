package broker_test

import (
	"path/filepath"
	"runtime"
	"testing"

	"github.com/roboconf/workbench/runtime/broker"
)

// Close can be called by several goroutines. When one of the calls returns, another broker can use the folder.
func TestCloseFreesTheFolder(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "broker")
	for range 100 {
		b, err := broker.Open(broker.Config{Dir: dir})
		if err != nil {
			t.Fatal(err)
		}

		other := make(chan error)
		go func() { other <- b.Close() }()
		runtime.Gosched() // usually the other call is the first one
		if err := b.Close(); err != nil {
			t.Error(err)
		}

		next, err := broker.Open(broker.Config{Dir: dir})
		if err != nil {
			t.Fatal(err)
		}

		if err := next.Close(); err != nil {
			t.Error(err)
		}

		if err := <-other; err != nil {
			t.Error(err)
		}
	}
}
