//go:build unported

package main

import (
	"bufio"
	"io"
	"os/exec"
	"testing"
)

// A manager waits for the choice of a lab only for a while. One that a lab took is left alone, however long it opens.
func TestTheManagerThatWaits(t *testing.T) {
	start := func() *managerProcess {
		p := &managerProcess{cmd: exec.Command("cat")}
		var err error
		if p.in, err = p.cmd.StdinPipe(); err != nil {
			t.Fatal(err)
		}
		if p.out, err = p.cmd.StdoutPipe(); err != nil {
			t.Fatal(err)
		}
		if err := p.cmd.Start(); err != nil {
			t.Fatal(err)
		}
		t.Cleanup(p.release)
		return p
	}
	l := &labs{waiting: start()}
	taken := l.take()
	l.dismiss(taken)
	if _, err := io.WriteString(taken.in, "go on\n"); err != nil {
		t.Fatal(err)
	}
	if line, err := bufio.NewReader(taken.out).ReadString('\n'); line != "go on\n" {
		t.Errorf("the manager of a lab answers %q, %v", line, err)
	}
	idle := start()
	l.waiting = idle
	l.dismiss(idle)
	if _, err := io.WriteString(idle.in, "x"); err == nil || l.take() != nil {
		t.Error("a manager that nobody took still waits")
	}
}
