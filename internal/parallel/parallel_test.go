package parallel

import (
	"runtime"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
)

// The first item ends after the second, which needs two at a time.
func TestOrder(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(2))

	second := make(chan struct{})
	var calls atomic.Int32
	var got []int
	for n, square := range Map([]int{1, 2, 3, 4, 5, 6}, func(n int) int {
		calls.Add(1)

		switch n {
		case 1:
			<-second
		case 2:
			close(second)
		}

		return n * n
	}) {
		got = append(got, square)
		if n == 3 {
			break
		}
	}

	if !slices.Equal(got, []int{1, 4, 9}) || calls.Load() != 4 {
		t.Errorf("%v after %d calls", got, calls.Load())
	}
}

func TestPanic(t *testing.T) {
	defer func() {
		if text, _ := recover().(string); !strings.HasPrefix(text, "broken\n") {
			t.Errorf("the caller got %q", text)
		}
	}()

	for range Map([]int{1}, func(int) int { panic("broken") }) {
		t.Error("a result")
	}
}
