package platform

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/roboconf/workbench/runtime/target"
)

// slowCleaner has one leftover, whose removal takes some time.
type slowCleaner struct {
	left  target.Leftover
	takes time.Duration
	began time.Time
	fails target.Class // of the lists during the removal; Other is no failure
}

func (c *slowCleaner) Leftovers(context.Context, map[string]string, string) ([]target.Leftover, error) {
	switch begun := !c.began.IsZero(); {
	case begun && time.Since(c.began) >= c.takes:
		return nil, nil
	case begun && c.fails != target.Other:
		return nil, &target.Error{Class: c.fails}
	}
	return []target.Leftover{c.left}, nil
}

func (c *slowCleaner) Remove(context.Context, map[string]string, target.Leftover) error {
	c.began = time.Now()
	return nil
}

func TestRemovalOfALeftoverIsAwaited(t *testing.T) {
	volume := target.Leftover{Key: target.Key{Domain: "d"}, Kind: "volume", ID: "data", Kept: true}
	for name, c := range map[string]struct {
		takes, waits time.Duration
		fails        target.Class
		removed      bool
	}{
		"at once":   {removed: true},
		"slow":      {takes: time.Minute, waits: time.Minute, removed: true},
		"throttled": {takes: time.Minute, waits: time.Minute, fails: target.Throttled, removed: true},
		"forbidden": {takes: time.Minute, fails: target.Credentials},
		"stuck":     {takes: time.Hour, waits: 2*time.Minute + removePause},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				cloud := &slowCleaner{left: volume, takes: c.takes, fails: c.fails}
				began := time.Now()
				err := RemoveLeftover(t.Context(), cloud, map[string]string{"wait.deleting": "120"}, volume)
				if took := time.Since(began); (err == nil) != c.removed || took != c.waits {
					t.Errorf("after %s: %v", took, err)
				}
			})
		})
	}
}
