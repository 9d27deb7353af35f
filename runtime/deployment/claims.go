package deployment

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/netip"
	"slices"
	"syscall"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/managerd"
	"github.com/roboconf/workbench/runtime/managerd/template"
	"github.com/roboconf/workbench/runtime/platform"
)

// heldClaims returns the claims of the machines that exist, by path.
func heldClaims(app managerd.App) map[string][]platform.Claim {
	held := map[string][]platform.Claim{}
	for _, st := range app.Statuses {
		if st.MachineID != "" {
			held[st.Path] = platform.Claims(app.Requested[st.Path])
		}
	}
	return held
}

// handovers returns the machines that give up a port or a writable volume which another one gets, as when a service is
// renamed. Two databases on one volume would destroy its data.
func (f *Record) handovers(t *template.Template, app managerd.App) (paths []string) {
	if !f.Platform().Containers {
		return nil
	}
	held, wanted := heldClaims(app), map[string][]platform.Claim{}
	var taken []platform.Claim
	for m := range platform.Machines(t.App) {
		properties, _ := platform.Described(t.App.Graph, m, t.Targets)
		wanted[m.Path] = platform.Claims(properties)
		taken = append(taken, platform.Without(wanted[m.Path], held[m.Path])...)
	}
	for _, path := range slices.Sorted(maps.Keys(held)) {
		released := platform.Without(held[path], wanted[path])
		if len(platform.Without(released, taken)) < len(released) && model.Find(app.Instances, path).Data[manager.ByRule] == "" {
			paths = append(paths, path)
		}
	}
	return paths
}

// busyPorts refuses the ports of a model with images that other programs of this host have, so that nothing stops in vain.
func (f *Record) busyPorts(where platform.Provider, c Plan) (blockers []i18n.Text) {
	if replacer, is := where.(platform.Replacer); !is || !replacer.SeesFiles() || !f.runsImages() || len(c.from.Images) == 0 {
		return nil
	}
	if slices.ContainsFunc(c.Before.Statuses, func(st manager.Status) bool { // it may have any port
		return st.Machine && st.State != lifecycle.NotDeployed && (st.MachineID == "" || c.Before.Requested[st.Path] == nil)
	}) {
		return nil
	}
	t := c.from
	own := slices.Concat(slices.Collect(maps.Values(heldClaims(c.Before)))...)
	for path, i := range model.Walk(t.App.Instances) {
		properties, place := i.Data, i.File
		if spec := t.Images[i.Component]; spec != nil {
			properties, place = t.Lock.Components[i.Component].Properties, fmt.Sprint(spec.File, ":", spec.Lines[image.KeyPorts])
		}
		for _, claim := range platform.Without(platform.Claims(properties), own) {
			if claim.Protocol == "tcp" && isBusy(claim.Port) {
				own = append(own, claim)
				blockers = append(blockers, i18n.Textf("port %d of this host is in use, so %s cannot get it; "+
					"stop the program that uses it, or publish another port in %s", claim.Port.Port(), path, place))
			}
		}
	}
	return blockers
}

// isBusy reports whether a program listens on a port; on the loopback address if it has none.
func isBusy(port netip.AddrPort) bool {
	address := cmp.Or(port.Addr(), netip.AddrFrom4([4]byte{127, 0, 0, 1}))
	l, err := net.Listen("tcp", netip.AddrPortFrom(address, port.Port()).String())
	if err == nil {
		_ = l.Close() // nothing was accepted
	}
	return errors.Is(err, syscall.EADDRINUSE)
}
