package server

import (
	"bufio"
	"io"
	"testing"
)

// A manager waits for the choice of a lab only for a while. One that a lab took is left alone, however long it opens.
func TestTheManagerThatWaits(t *testing.T) {
	var s Standby
	start := func() *Process {
		s.Start(Program{Manage: []string{"cat"}})

		p := s.process.Load()
		if p == nil {
			t.Fatal("no process was started")
		}
		t.Cleanup(p.Release)

		return p
	}

	start()
	taken := s.Take()
	s.releaseIfUnused(taken)
	if _, err := io.WriteString(taken.in, "go on\n"); err != nil {
		t.Fatal(err)
	}

	if line, err := bufio.NewReader(taken.out).ReadString('\n'); line != "go on\n" {
		t.Errorf("the manager of a lab answers %q, %v", line, err)
	}

	replaced := start()
	idle := start()
	if _, err := io.WriteString(replaced.in, "x"); err == nil {
		t.Error("a manager that was replaced still waits")
	}

	s.releaseIfUnused(idle)
	if _, err := io.WriteString(idle.in, "x"); err == nil || s.Take() != nil {
		t.Error("a manager that nobody took still waits")
	}
}
