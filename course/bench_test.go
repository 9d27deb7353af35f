package course

import "testing"

// The workbench reads the course when it starts, so this must be fast.
func BenchmarkOwn(b *testing.B) {
	for b.Loop() {
		Builtin()
	}
}
