package targettest

import (
	"fmt"
	"slices"
	"strings"

	"github.com/roboconf/workbench/runtime/target"
)

// specInEnvironment returns the spec of the machine /vm in the deployment of an environment.
func (b *bench) specInEnvironment(environment string, properties map[string]string) target.Spec {
	s := b.spec("/vm", 1)
	s.Key.Domain += "-" + environment
	if b.AtOnce > 0 { // volumes belong to the environment
		environment = s.Key.Domain
	}

	s.Origin.Environment = environment
	s.Properties = properties
	return s
}

func (b *bench) dropFilters() {
	if b.DropFilters != nil {
		b.DropFilters(b.T)
	}
}

// testSparesOtherMachines checks that neither a list without its filter nor a wrong id makes a handler remove another
// machine.
func testSparesOtherMachines(b *bench) {
	production := b.specInEnvironment("production", b.Properties)
	staging := b.specInEnvironment("staging", b.Properties)
	production.ID = b.bringUp(production).ID
	b.dropFilters()

	staging.ID = b.bringUp(staging).ID
	listed, err := b.New(b.T).List(b.ctx(), b.Properties, staging.Key.Domain)
	if err != nil || len(listed) != 1 || listed[0].Key != staging.Key || staging.ID == production.ID {
		b.Fatalf("staging has the machines %+v, %v; production has %s", listed, err, production.ID)
	}

	b.tearDown(staging)
	staging.ID = production.ID
	_ = b.New(b.T).Destroy(b.ctx(), staging) // it may refuse

	if m, err := b.New(b.T).Observe(b.ctx(), production); err != nil || m.Phase != target.Running {
		b.Errorf("the machine of production is %+v, %v", m, err)
	}

	b.tearDown(production)
	b.assertNothingLeft()
}

// keptVolumes returns the leftovers of a deployment that are kept. It waits until there are as many as expected.
func (b *bench) keptVolumes(of target.Spec, want int) (kept []target.Leftover) {
	b.Helper()

	b.eventually(fmt.Sprintf("%d kept volumes of %s", want, of.Key.Domain), func() (err error) {
		kept, err = b.New(b.T).(target.Cleaner).Leftovers(b.ctx(), of.Properties, of.Key.Domain)
		kept = slices.DeleteFunc(kept, func(l target.Leftover) bool { return !l.Kept })
		if err == nil && len(kept) != want {
			err = fmt.Errorf("there are %+v", kept)
		}

		return err
	})

	return kept
}

func (b *bench) removeLeftover(l target.Leftover) {
	b.Helper()
	if err := b.New(b.T).(target.Cleaner).Remove(b.ctx(), b.KeptVolume, l); err != nil {
		b.Errorf("remove %+v: %v", l, err)
	}
}

// testSparesOtherVolumes checks that destroying a machine and removing leftovers do not touch the volumes of other
// machines.
func testSparesOtherVolumes(b *bench) {
	production := b.specInEnvironment("production", b.KeptVolume)
	b.bringUp(production)
	b.tearDown(production)
	kept := b.keptVolumes(production, 1)[0]
	b.dropFilters()

	for gen, properties := range []map[string]string{b.Properties, b.KeptVolume} {
		staging := b.specInEnvironment("staging", properties)
		staging.Key.Gen += gen
		b.bringUp(staging)
		b.tearDown(staging)
	}

	staging := b.specInEnvironment("staging", b.KeptVolume)
	own := b.keptVolumes(staging, 1)[0]
	b.removeLeftover(target.Leftover{Key: own.Key, Kind: kept.Kind, ID: kept.ID})
	b.removeLeftover(own)
	b.keptVolumes(staging, 0)

	if still := b.keptVolumes(production, 1)[0]; still.ID != kept.ID || own.ID == kept.ID {
		b.Errorf("production had the volume %s and has %s; staging had %s", kept.ID, still.ID, own.ID)
	}

	b.removeLeftover(kept)
	b.assertNothingLeft()
}

// plannedVolumeID returns the id of the existing volume that the handler would give to a new machine, or "" if it would
// create one. It also checks that the handler lists the volume known.
func (b *bench) plannedVolumeID(s target.Spec, known string) string {
	b.Helper()

	plan, err := b.New(b.T).(target.VolumeKeeper).Volumes(b.ctx(), s)
	if err != nil || len(plan.Wanted) != 1 {
		b.Fatalf("the volumes of %s are %+v, %v", s, plan, err)
	}

	isKnown := func(v target.Volume) bool { return strings.EqualFold(v.ID, known) && v.Kept && !v.Created.IsZero() }
	if known != "" && !slices.ContainsFunc(plan.Stored, isKnown) {
		b.Errorf("%s is not among %+v", known, plan.Stored)
	}

	if plan.Wanted[0].Existing == nil {
		return ""
	}

	return plan.Wanted[0].Existing.ID
}

// testVolumeOwnership checks that a volume belongs to an application, an environment and an instance, not to a
// deployment.
func testVolumeOwnership(b *bench) {
	first := b.specInEnvironment("production", b.KeptVolume)
	if id := b.plannedVolumeID(first, ""); id != "" {
		b.Errorf("the first machine would get %s", id)
	}
	b.bringUp(first)
	b.tearDown(first)
	kept := b.keptVolumes(first, 1)[0]

	moved := first
	otherInstance := first
	moved.Key.Domain += "-moved"
	otherInstance.Key.Scope = "/other"
	for _, s := range []target.Spec{b.specInEnvironment("staging", b.KeptVolume), otherInstance} {
		if id := b.plannedVolumeID(s, kept.ID); id != "" {
			b.Errorf("%s would get %s", s, id)
		}
	}
	if id := b.plannedVolumeID(moved, kept.ID); id != kept.ID {
		b.Errorf("after a change of the deployment's name, the owner would get %q, not %s", id, kept.ID)
	}
	b.bringUp(moved)
	b.keptVolumes(first, 0) // it is in use
	b.tearDown(moved)
	b.keptVolumes(first, 1)
	b.keptVolumes(moved, 0)
	b.removeLeftover(kept)
	b.assertNothingLeft()
}
