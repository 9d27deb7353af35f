package proxy

import (
	"context"
	"io"
	"net"
	"sync"
)

// Join passes data between two connections until one of them or ctx ends. It closes both.
func Join(ctx context.Context, a, b net.Conn) {
	end := func() {
		_ = a.Close()
		_ = b.Close()
	}

	defer context.AfterFunc(ctx, end)()

	var work sync.WaitGroup
	for _, way := range [][2]net.Conn{{a, b}, {b, a}} {
		work.Go(func() {
			_, _ = io.Copy(way[0], way[1]) // both ends notice it
			end()
		})
	}

	work.Wait()
}
