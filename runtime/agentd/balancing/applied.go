package balancing

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"

	"github.com/roboconf/workbench/runtime/agent"
	"github.com/roboconf/workbench/runtime/replicas"
)

// IsApplied reports whether an instance has applied imports that only differ from those of a view in their replicas.
func (k *Keeper) IsApplied(v *agent.View) bool {
	digest := k.digestOf(v)

	k.mu.Lock()
	defer k.mu.Unlock()

	for _, e := range k.entries {
		if e.Importer == k.importer(v.Path) {
			return e.Applied == digest
		}
	}

	return false
}

// SetApplied records whether an instance is known to have applied the imports of a view. It does nothing for an instance
// without a pool.
func (k *Keeper) SetApplied(v *agent.View, applied bool) {
	if len(k.PoolsOf(v.Path)) == 0 {
		return
	}

	digest := ""
	if applied {
		digest = k.digestOf(v)
	}

	k.mu.Lock()
	defer k.mu.Unlock()

	for n, e := range k.entries {
		if e.Importer == k.importer(v.Path) {
			k.entries[n].Applied = digest
		}
	}

	k.saveLocked()
}

// digestOf returns a hash of the folded imports of a view.
func (k *Keeper) digestOf(v *agent.View) string {
	sum := sha256.New()
	for _, imports := range k.Fold(agent.Run{View: *v}).View.Imports {
		for _, imp := range imports.From {
			fmt.Fprintf(sum, "%q %q %q:", imp.Prefix, imp.App, imp.Path)
			for _, v := range imp.Vars {
				fmt.Fprintf(sum, "%q %t %q,", v.Name, v.Value.Set, replicas.Comparable(v.Value.Text))
			}
		}
	}

	return hex.EncodeToString(sum.Sum(nil))
}
