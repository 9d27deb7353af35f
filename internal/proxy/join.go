package proxy

import (
	"context"
	"io"
	"net"
	"sync"
)

// Join copies data between two connections until one of them closes or ctx is canceled. It then closes both.
func Join(ctx context.Context, a, b net.Conn) {
	end := func() {
		_ = a.Close()
		_ = b.Close()
	}

	defer context.AfterFunc(ctx, end)()

	var work sync.WaitGroup
	for _, way := range [][2]net.Conn{{a, b}, {b, a}} {
		work.Go(func() {
			// Both peers notice an error, because their connections close.
			_, _ = io.Copy(way[0], way[1])
			end()
		})
	}

	work.Wait()
}
