package edit

import (
	"context"
	"errors"
	"maps"
	"testing"
)

// countdown is a context that ends after it was asked a number of times.
type countdown struct {
	context.Context
	left *int
}

func (c countdown) Err() error {
	*c.left--
	if *c.left < 0 {
		return context.Canceled
	}
	return nil
}

// pendingChange returns a change with new, changed and deleted files.
func pendingChange(p project) *Change {
	p.change(p.add(p.publish("old", "old", "1.0.0", "")))

	search := p.publish("s", "search", "1.0.0", "", searchFiles("port = 1", "one\n")...)
	c, err := p.draft(func(d *Draft) error { return errors.Join(d.Remove("old"), p.add(search)(d)) })
	if err != nil {
		p.Fatal(err)
	}

	return c
}

func TestAnInterruptedChangeLeavesTheFolderAsItWas(t *testing.T) {
	p := newProject(t)
	c := pendingChange(p)
	before := p.files()
	for steps := 0; ; steps++ {
		left := steps
		err := c.Write(countdown{t.Context(), &left})
		if err == nil {
			if steps < 2*len(c.Files) {
				t.Errorf("it could be interrupted at only %d points", steps)
			}
			break
		}

		if !errors.Is(err, context.Canceled) || !maps.Equal(before, p.files()) {
			t.Fatalf("after %d steps: %v, %v", steps, err, p.files())
		}
	}

	p.has(instancesFile, "instance of Search")
}

func TestTheChangeOfAKilledProgramIsUndone(t *testing.T) {
	p := newProject(t)
	c := pendingChange(p)
	before := p.files()
	for steps := range 2 * len(c.Files) {
		tx, err := beginTransaction(p.dir)
		if err != nil {
			t.Fatal(err)
		}

		if err := c.write(countdown{t.Context(), &steps}, tx); err == nil {
			t.Fatal("it has ended")
		}

		if _, err := Open(p.dir); err == nil {
			t.Error("the change of a program that runs was undone")
		}

		tx.lock.Close()
		if _, err := Open(p.dir); err != nil || !maps.Equal(before, p.files()) {
			t.Fatalf("%v, %v", err, p.files())
		}
	}
}

func TestAFileThatChangedSinceThePreviewIsKept(t *testing.T) {
	p := newProject(t)
	c := pendingChange(p)
	p.write(graphFile, "# mine\n")

	before := p.files()
	if err := c.Write(t.Context()); err == nil || !maps.Equal(before, p.files()) {
		t.Errorf("%v, %v", err, p.files())
	}
}
