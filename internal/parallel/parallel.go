// Package parallel computes independent results on all cores, in the order of their inputs.
package parallel

import (
	"fmt"
	"iter"
	"runtime"
	"runtime/debug"
	"sync"
)

// Map yields each item with its result, in the order of the list. Meanwhile it computes the results of the next items,
// one for each core, so f must be safe for concurrent use. If the loop stops early, Map waits for those calls and drops
// their results, so the caller sees the same behavior with any number of cores. A panic in f is passed on to the
// caller.
func Map[T, R any](list []T, f func(T) R) iter.Seq2[T, R] {
	type result struct {
		value R
		panic string
	}

	return func(yield func(T, R) bool) {
		var running sync.WaitGroup
		defer running.Wait()

		var results []chan result
		for i, item := range list {
			for len(results) < min(len(list), i+runtime.GOMAXPROCS(0)) {
				next := list[len(results)]
				done := make(chan result, 1)
				results = append(results, done)
				running.Go(func() {
					returned := false
					defer func() {
						if !returned {
							done <- result{panic: fmt.Sprintf("%v\n%s", recover(), debug.Stack())}
						}
					}()

					done <- result{value: f(next)}
					returned = true
				})
			}

			r := <-results[i]
			if r.panic != "" {
				panic(r.panic)
			}
			if !yield(item, r.value) {
				return
			}
		}
	}
}
