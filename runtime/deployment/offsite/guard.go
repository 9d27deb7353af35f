package offsite

import (
	"cmp"
	"context"
	"slices"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
)

// Guard wraps the handler of one server or a cluster. It records the volumes of each new machine, and creates no
// machine whose data are gone. A check in the plan is not enough, because repairs have no plan.
type Guard struct {
	target.Handler
	// Volumes finds the volumes that exist.
	Volumes target.BackupHandler
	// DataOf returns the data of an application.
	DataOf func(app string) Data
}

// Create creates a machine unless its data are gone, and records its volumes.
func (g Guard) Create(ctx context.Context, spec target.Spec) (target.Machine, error) {
	data := g.DataOf(spec.Key.App)
	wanted := NamedVolumes(spec.Key.Scope, spec.Properties)
	if namer, ok := g.Volumes.(target.VolumeNamer); ok {
		wanted = namer.NamedVolumesOf(spec)
	}

	if spec.SurgeOf != "" { // A temporary copy has no data of its own, so only the shared volumes count.
		wanted = slices.DeleteFunc(wanted, func(v target.NamedVolume) bool { return v.Path == spec.Key.Scope })
	}

	if err := data.checkVolumes(ctx, g.Volumes, wanted); err != nil {
		return target.Machine{Key: spec.Key}, err
	}

	machine, err := g.Handler.Create(ctx, spec)
	if machine.ID == "" || len(wanted) == 0 {
		return machine, err
	}

	_, storeErr := data.Store.Change(ctx, func(st *State) {
		for _, volume := range wanted {
			if !slices.Contains(st.Volumes, volume) {
				st.Volumes = append(st.Volumes, volume)
			}
		}
	})

	return machine, cmp.Or(err, storeErr)
}

// checkVolumes returns an error unless the wanted volumes have the data that are expected of them.
func (d Data) checkVolumes(ctx context.Context, handler target.BackupHandler, wanted []target.NamedVolume) error {
	st, err := d.Store.Read()
	if err != nil {
		return err
	}

	var existing []target.NamedVolume
	if slices.ContainsFunc(wanted, func(v target.NamedVolume) bool { return slices.Contains(st.Volumes, v) }) {
		if existing, err = handler.NamedVolumes(ctx, d.key()); err != nil {
			return err
		}
	}

	st.Restored = false // Only a whole model can be compared with the volumes of a backup.

	loss := findLoss(st, wanted, existing)
	if loss.reason == "" {
		return nil
	}

	return &target.Error{
		Op:     i18n.Key("find the data"),
		Target: d.Environment,
		Class:  target.Invalid,
		Err:    i18n.Errorf("%s", loss.reason),
		Fix:    "run roboconf backup restore, or confirm the plan of roboconf deploy",
	}
}
