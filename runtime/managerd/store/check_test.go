package store

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"os"
	"path/filepath"
	"reflect"
	"testing"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/testing/seed"
	"github.com/roboconf/workbench/runtime/fsmtest"
	"github.com/roboconf/workbench/runtime/manager"
)

// kept returns the file of a store with a snapshot, steps and enough history for several levels of pages.
func kept(t *testing.T) []byte {
	t.Helper()

	dir := t.TempDir()
	s := opened(t, dir)

	m := manager.New(manager.Config{Epoch: "m"})
	m.Step(noon, manager.Do{App: "one", Op: manager.Create{Template: fsmtest.Lamp()}})
	if err := s.Compact(m.Journal(), 0); err != nil {
		t.Fatal(err)
	}

	for range 3 {
		steps := events(20)
		for i := range steps {
			steps[i].History = []Record{{
				At: noon, Kind: "change", App: "one", Instance: "/vm",
				Text: i18n.Raw(string(bytes.Repeat([]byte("started "), 20))),
			}}
		}

		if err := s.Append(steps); err != nil {
			t.Fatal(err)
		}
	}

	if err := s.Close(); err != nil {
		t.Fatal(err)
	}

	data, err := os.ReadFile(filepath.Join(dir, fileName))
	if err != nil {
		t.Fatal(err)
	}

	return data
}

// use executes all operations of a store on a file. Every damage must be returned as an error, because a panic or
// SIGBUS in bbolt would end the test program.
func use(t *testing.T, data []byte) (*Loaded, []Record, error) {
	t.Helper()

	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, fileName), data, 0o600); err != nil {
		t.Fatal(err)
	}

	if err := os.MkdirAll(filepath.Join(dir, "applications", "one"), 0o700); err != nil {
		t.Fatal(err)
	}

	s, err := Open(dir, Options{})
	if err != nil {
		return nil, nil, err
	}
	defer s.Close()

	l, err := s.Load()
	if err != nil {
		return nil, nil, err
	}

	list, err := s.History(Query{Limit: 1000})
	if err != nil {
		t.Error(err)
	}
	if len(list)%8 == 0 { // each one costs an fsync
		err = s.Append(events(1))
	}
	if err != nil {
		t.Error(err)
	}

	return l, list, nil
}

// MG-53: the loss of data in a truncated file is always reported.
func TestCutAnywhere(t *testing.T) {
	data := kept(t)
	whole, history, err := use(t, data)
	if err != nil || len(whole.Steps) != 60 || len(history) != 60 {
		t.Fatalf("%v, %d records", err, len(history))
	}

	for size := 0; size < len(data); size += 1024 {
		for _, size := range []int{size, size + 1, size + 1023} {
			l, list, err := use(t, data[:size])
			switch {
			case errors.Is(err, ErrDamaged):
			case err != nil, !reflect.DeepEqual(l.Steps, whole.Steps),
				l.Journal == nil, !reflect.DeepEqual(list, history):
				t.Errorf("cut to %d of %d bytes: %v", size, len(data), err)
			}
		}
	}
}

// MG-53: a file that lacks only free pages is refused too, because bbolt would use them beyond the memory that it maps.
func TestCutFreePages(t *testing.T) {
	dir := t.TempDir()
	s := opened(t, dir)
	const steps = 300 // they need pages that are free afterwards
	if err := s.Append(events(steps)); err != nil {
		t.Fatal(err)
	}

	if err := s.Compact(manager.New(manager.Config{Epoch: "m"}).Journal(), steps); err != nil {
		t.Fatal(err)
	}

	if err := s.Close(); err != nil {
		t.Fatal(err)
	}

	if err := os.Truncate(filepath.Join(dir, fileName), 5*4096); err != nil {
		t.Fatal(err)
	}

	if _, err := Open(dir, Options{}); !errors.Is(err, ErrDamaged) {
		t.Errorf("got %v, want that it is damaged", err)
	}
}

// MG-53: a file with any damage causes an error at worst.
func TestChangedAnywhere(t *testing.T) {
	data := kept(t)
	first := seed.First(t)
	chance := rand.New(rand.NewPCG(first, 0))
	told := 0
	for n := range 150 {
		at := chance.IntN(len(data))
		if n%2 == 0 { // in the headers of pages
			at = at&^4095 + chance.IntN(96)
		}

		changed := bytes.Clone(data)
		changed[at] ^= 1 << chance.IntN(8)

		_, _, err := use(t, changed)
		if err != nil {
			told++
		}
		if err != nil && !errors.Is(err, ErrDamaged) && !errors.Is(err, ErrNewer) {
			t.Errorf("seed %d, byte %d: %v", first, at, err)
		}
	}

	if told == 0 {
		t.Errorf("seed %d: nothing was noticed", first)
	}
}
