package secret

import (
	"errors"
	"math/rand/v2"
	"path/filepath"
	"testing"
)

func newScope(t *testing.T) Scope {
	key := filepath.Join(t.TempDir(), "key")
	return Scope{Store{t.TempDir(), key}, Store{t.TempDir(), key}}
}

// A revision never stands for two values, and only a loss of a value changes it.
func TestRevisions(t *testing.T) {
	s := newScope(t)
	random := rand.New(rand.NewPCG(1, 2))

	value := "a"
	revision := 0
	if err := s.Fallback.Set("api", value); err != nil { // as earlier versions did
		t.Fatal(err)
	}

	for step := range 100 {
		in := []Scope{s, {Own: s.Fallback}}[random.IntN(2)]
		next := []string{"", "a", "b"}[random.IntN(3)]
		var err error
		if next != "" {
			err = in.Set("api", next)
		} else if in.Own.Has("api") {
			err = in.Remove("api")
		}

		now, _ := s.Value("api")
		all, failed := s.Revisions()
		lost := value != "" && now != value
		grew := all["api"] > revision
		if errors.Join(err, failed) != nil || all["api"] < revision ||
			(lost && !grew) || (grew && !lost && next != "") {
			t.Fatalf("step %d: from %q, %d to %q, %v: %v, %v", step, value, revision, now, all, err, failed)
		}

		value = now
		revision = all["api"]
	}
}

func TestRevisionOfAnotherHost(t *testing.T) {
	s := newScope(t)
	shared := Scope{Own: s.Fallback}
	err := errors.Join(shared.Set("api", "a"), shared.Set("api", "b"), s.SetRevision("api", 0), shared.Set("api", "c"))
	if all, failed := s.Revisions(); err != nil || failed != nil || all["api"] != 1 {
		t.Errorf("got %v: %v, %v", all, err, failed)
	}
}
