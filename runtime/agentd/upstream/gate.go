package upstream

import (
	"context"
	"sync"
	"time"
)

const (
	// minTurns is how many requests that have waited may be in progress at once. Two replicas of the proxy together stay
	// below ten, which is the listen queue of Django's development server.
	minTurns = 4
	// waitersPerTurn adds turns for a busy site, whose requests would otherwise wait too long.
	waitersPerTurn = 50
	// turnTime is how long a slow request keeps the next one from starting.
	turnTime = 500 * time.Millisecond
	// turnPause is how often a request asks for its turn.
	turnPause = 10 * time.Millisecond
)

// Gate lets the requests that have waited for a service go a few at a time. All at once, they would overflow the listen
// queue of a program that has just started, which resets connections. The zero value is ready for use.
type Gate struct {
	mu              sync.Mutex
	waiting, active int
}

// awaitTurn waits until a request may go, and returns the function that ends its turn.
func (g *Gate) awaitTurn(ctx context.Context) (end func()) {
	g.add(&g.waiting, 1)
	defer g.add(&g.waiting, -1)

	for !g.takeTurn() {
		if ctx.Err() != nil {
			return func() {}
		}

		time.Sleep(turnPause)
	}

	release := sync.OnceFunc(func() { g.add(&g.active, -1) })
	timer := time.AfterFunc(turnTime, release)

	return func() {
		timer.Stop()
		release()
	}
}

func (g *Gate) takeTurn() bool {
	g.mu.Lock()
	defer g.mu.Unlock()

	if g.active >= minTurns+g.waiting/waitersPerTurn {
		return false
	}

	g.active++
	return true
}

func (g *Gate) add(counter *int, delta int) {
	g.mu.Lock()
	defer g.mu.Unlock()

	*counter += delta
}
