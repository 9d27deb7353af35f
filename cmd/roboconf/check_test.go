package main

import (
	"fmt"
	"io"
	"testing"

	"github.com/roboconf/workbench/internal/clitest"
	"github.com/roboconf/workbench/internal/gen"
)

// BenchmarkCheck is a cold check of an application with recipe folders, with its report, process start left out.
func BenchmarkCheck(b *testing.B) {
	for _, n := range []int{100, 1000, 10000} {
		b.Run(fmt.Sprintf("%d+%d", n, n*9/10), func(b *testing.B) {
			dir := clitest.Folder(b, gen.WithRecipes(gen.Application(n, n*9/10)))
			b.ReportAllocs()
			for b.Loop() {
				if code := run([]string{"check", dir}, streams{out: io.Discard, err: io.Discard}); code != exitFine {
					b.Fatal("exit code", code)
				}
			}
		})
	}
}
