package openstack

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/gophercloud/gophercloud/v2"
	"github.com/gophercloud/gophercloud/v2/openstack"
	storagelimits "github.com/gophercloud/gophercloud/v2/openstack/blockstorage/v3/limits"
	"github.com/gophercloud/gophercloud/v2/openstack/blockstorage/v3/volumes"
	"github.com/gophercloud/gophercloud/v2/openstack/compute/v2/limits"
	"github.com/gophercloud/gophercloud/v2/openstack/compute/v2/servers"
	"github.com/gophercloud/gophercloud/v2/openstack/image/v2/images"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
)

var (
	_ target.Priced        = (*Handler)(nil)
	_ target.PartsReader   = (*Handler)(nil)
	_ target.QuotaReporter = (*Handler)(nil)
	_ target.Cleaner       = (*Handler)(nil)
	_ target.Comparer      = (*Handler)(nil)

	_ target.VolumeKeeper = (*Handler)(nil)
)

// Parts returns the billable parts of a machine. It needs no network.
func (h *Handler) Parts(properties map[string]string) []target.Part {
	s, _ := h.readSettings(properties)
	return billableParts(s, s.pool != "" || (s.overSSH && s.allocate && s.network == ""))
}

// ReadParts is like Parts, but reads the networks of the project, which decide whether a machine gets a floating
// address.
func (h *Handler) ReadParts(ctx context.Context, properties map[string]string) ([]target.Part, error) {
	all := h.Parts(properties)

	if s, _ := h.readSettings(properties); s.pool != "" || !s.overSSH {
		return all, nil
	}

	err := h.withProject(ctx, "look at the network", properties, func(
		ctx context.Context, p *project, s settings,
	) error {
		pool, err := p.poolOf(ctx, s)
		if err == nil {
			all = billableParts(s, pool.ID != "")
		}
		return err
	})

	return all, err
}

// billableParts returns the parts of a machine. The disk of a flavor is included in the price of the flavor.
func billableParts(s settings, hasAddress bool) []target.Part {
	place := s.account.region
	all := []target.Part{{Kind: target.PartMachine, Name: s.flavor, Place: place}}
	if s.bootVolume > 0 {
		all = append(all, target.Part{Kind: target.PartVolume, Place: place, GB: s.bootVolume})
	}

	for _, v := range s.volumes {
		all = append(all, target.Part{Kind: target.PartVolume, Name: v.kind, Place: place, GB: v.size})
	}

	if hasAddress {
		all = append(all, target.Part{Kind: target.PartAddress, Name: s.pool, Place: place})
	}

	return all
}

// Usages returns the quotas for servers, volumes and floating addresses. With an error, it returns the quotas that it
// could read.
func (h *Handler) Usages(ctx context.Context, properties map[string]string) (all []target.Usage, err error) {
	err = h.withProject(ctx, "read the quota", properties, func(
		ctx context.Context, p *project, s settings,
	) (err error) {
		all, err = p.readUsages(ctx, s)
		for i := range all {
			all[i].Account = p.id + " " + p.endpoint.Region
		}
		return err
	})

	return all, err
}

func (p *project) readUsages(ctx context.Context, s settings) (all []target.Usage, err error) {
	for _, read := range []func(context.Context, settings) ([]target.Usage, error){
		p.computeUsages, p.storageUsages, p.addressUsages,
	} {
		more, failed := read(ctx, s)
		all = append(all, more...)
		err = cmp.Or(err, failed)
	}

	return all, err
}

// networkQuota returns the quotas of Neutron by resource.
func (p *project) networkQuota(ctx context.Context) (map[string]struct{ Used, Limit int }, error) {
	var answer struct {
		Quota map[string]struct{ Used, Limit int }
	}
	c, err := p.networkClient()
	if err == nil {
		_, err = c.Get(ctx, c.ServiceURL("quotas", p.id, "details.json"), &answer, nil)
	}

	return answer.Quota, err
}

// addressUsages returns the quota of floating addresses, if each machine allocates one.
func (p *project) addressUsages(ctx context.Context, s settings) ([]target.Usage, error) {
	if !s.overSSH || !s.allocate {
		return nil, nil
	}

	if pool, err := p.poolOf(ctx, s); err != nil || pool.ID == "" {
		return nil, err
	}

	quota, err := p.networkQuota(ctx)
	if q, known := quota["floatingip"]; known {
		return []target.Usage{{Name: i18n.Key("floating addresses"), Limit: q.Limit, Used: q.Used, Each: 1}}, nil
	}

	return nil, err
}

// computeUsages fetches the project's quotas of machines, cores and memory, each with the amount that one machine with
// the settings s needs.
func (p *project) computeUsages(ctx context.Context, s settings) ([]target.Usage, error) {
	c, err := p.computeClient()
	if err != nil {
		return nil, err
	}

	size, err := p.findFlavor(ctx, s.flavor)
	if err != nil {
		return nil, err
	}

	l, err := limits.Get(ctx, c, nil).Extract()
	if err != nil {
		return nil, err
	}

	return []target.Usage{
		{Name: i18n.Key("machines"), Limit: l.Absolute.MaxTotalInstances, Used: l.Absolute.TotalInstancesUsed, Each: 1},
		{Name: i18n.Key("cores"), Limit: l.Absolute.MaxTotalCores, Used: l.Absolute.TotalCoresUsed, Each: size.VCPUs},
		{
			Name:  i18n.Key("MB of memory"),
			Limit: l.Absolute.MaxTotalRAMSize,
			Used:  l.Absolute.TotalRAMUsed,
			Each:  size.RAM,
		},
	}, nil
}

// storageUsages fetches the project's quotas for the number and the total size of volumes, each with the amount that
// one machine with the settings s needs. It returns nil if such a machine has no volumes.
func (p *project) storageUsages(ctx context.Context, s settings) ([]target.Usage, error) {
	number := len(s.volumes)
	gb := s.bootVolume
	for _, v := range s.volumes {
		gb += v.size
	}

	if s.bootVolume > 0 {
		number++
	}

	if number == 0 {
		return nil, nil
	}

	c, err := p.storageClient()
	if err != nil {
		return nil, err
	}

	v, err := storagelimits.Get(ctx, c).Extract()
	if err != nil {
		return nil, err
	}

	return []target.Usage{
		{Name: i18n.Key("volumes"), Limit: v.Absolute.MaxTotalVolumes, Used: v.Absolute.TotalVolumesUsed, Each: number},
		{
			Name:  i18n.Key("GB of volumes"),
			Limit: v.Absolute.MaxTotalVolumeGigabytes,
			Used:  v.Absolute.TotalGigabytesUsed,
			Each:  gb,
		},
	}, nil
}

// The kinds of leftovers.
const (
	kindVolume  = "volume"
	kindAddress = "address"
)

// Leftovers returns the volumes, addresses, routers, networks and security groups that no machine uses.
func (h *Handler) Leftovers(
	ctx context.Context, properties map[string]string, domain string,
) ([]target.Leftover, error) {
	const op = "look for what machines left"

	s, _ := h.readSettings(properties)
	p, err := h.openProject(ctx, s.account)
	if err != nil {
		return nil, classifyError(op, "", err)
	}

	machines, err := p.listServers(ctx)
	if err != nil {
		return nil, classifyError(op, "", err)
	}

	// Resources that wait for a server to be deleted are listed, so that callers do not stop too early.
	staying := slices.DeleteFunc(slices.Clone(machines), isDeleting)
	var left []target.Leftover
	add := func(l target.Leftover) {
		used := slices.ContainsFunc(machines, func(s servers.Server) bool {
			other, _ := target.KeyOf(s.Metadata)
			if l.Kept { // a kept volume also serves later generations
				other.Gen = l.Key.Gen
			}
			return other == l.Key
		}) || (l.Key.Scope == "" && len(serversOfDeployment(staying, l.Key)) > 0)

		if !used && (domain == "" || domain == l.Key.Domain) {
			left = append(left, l)
		}
	}

	shared := func(ctx context.Context, add func(target.Leftover)) error { return p.scanSharedResources(ctx, s, add) }
	for _, scan := range []func(context.Context, func(target.Leftover)) error{
		p.scanVolumes, p.scanAddresses, shared,
	} {
		var noService *gophercloud.ErrEndpointNotFound
		if err := scan(ctx, add); err != nil && !errors.As(err, &noService) {
			return nil, classifyError(op, "", err)
		}
	}

	return left, nil
}

// scanVolumes passes each detached volume with the labels of a machine to add. It includes volumes that are being
// deleted, because that can end in the status error_deleting (Block Storage API v3, "Volumes").
func (p *project) scanVolumes(ctx context.Context, add func(target.Leftover)) error {
	all, err := p.listVolumes(ctx, volumes.ListOpts{})
	for _, v := range all {
		if k, ours := target.KeyOf(v.Metadata); ours && v.Status != "in-use" {
			add(target.Leftover{
				Key:     k,
				Origin:  target.OriginOf(v.Metadata),
				Kind:    kindVolume,
				ID:      v.ID,
				Created: v.CreatedAt,
				Kept:    v.Metadata[labelDelete] == "",
			})
		}
	}

	return err
}

// scanAddresses passes the floating addresses with the labels of a machine to add.
func (p *project) scanAddresses(ctx context.Context, add func(target.Leftover)) error {
	all, err := p.listFloatingIPs(ctx)
	for _, a := range all {
		if k, o, ours := decodeDescription(a.Description); ours && a.PortID == "" {
			add(target.Leftover{Key: k, Origin: o, Kind: kindAddress, ID: a.ID, Created: a.CreatedAt})
		}
	}
	return err
}

// Remove deletes a leftover, if it still has the labels of its key.
func (h *Handler) Remove(ctx context.Context, properties map[string]string, l target.Leftover) error {
	s, _ := h.readSettings(properties)
	p, err := h.openProject(ctx, s.account)
	switch {
	case err != nil:
	case l.Kind == kindVolume:
		err = p.removeVolume(ctx, l)
	case l.Kind == kindAddress:
		err = p.releaseFloatingIPs(ctx, l.Key, l.ID)
	default:
		err = &target.Error{Class: target.Invalid, Err: i18n.Errorf("machines leave no %s", i18n.FromKey(l.Kind))}
		for collection, kind := range sharedKinds {
			if kind == l.Kind {
				err = p.removeShared(ctx, collection, l)
			}
		}
	}

	return classifyError(i18n.Textf("remove the %s", i18n.FromKey(l.Kind)), l.Key.Scope, err)
}

// removeVolume deletes a volume if it has the labels of its machine.
func (p *project) removeVolume(ctx context.Context, l target.Leftover) error {
	c, err := p.storageClient()
	if err != nil {
		return err
	}

	all, err := p.listVolumes(ctx, volumes.ListOpts{Metadata: map[string]string{target.LabelToken: l.Key.Token()}})
	if !slices.ContainsFunc(all, func(v volumes.Volume) bool { return v.ID == l.ID && v.Status != "deleting" }) {
		return err
	}

	return ignoreNotFound(volumes.Delete(ctx, c, l.ID, nil).ExtractErr())
}

// Compare returns how a server differs from its properties in flavor, image, security groups, labels and volumes.
func (h *Handler) Compare(ctx context.Context, spec target.Spec) ([]target.Difference, error) {
	differences, err := h.compare(ctx, spec)
	return differences, classifyError("compare the machine", spec.Key.Scope, err)
}

// compare returns how the server of a machine differs from spec in its flavor, image, security groups, labels and
// volumes, sorted by subject. It fails if the server does not exist.
func (h *Handler) compare(ctx context.Context, spec target.Spec) (differences []target.Difference, err error) {
	s, r := h.readSettings(spec.Properties)
	if err := r.Err("compare the machine", spec.Key.Scope); err != nil {
		return nil, err
	}

	p, err := h.openProject(ctx, s.account)
	if err != nil {
		return nil, err
	}

	ours, err := p.findServers(ctx, spec)
	if err != nil || len(ours) == 0 {
		return nil, cmp.Or(err, error(&target.Error{Class: target.NotFound, Err: i18n.Errorf("it does not exist")}))
	}

	server := ours[0]
	if differences, err = p.compareSource(ctx, s, server); err != nil {
		return nil, err
	}

	groups, err := p.compareGroups(ctx, s, spec.Key, server)
	if err != nil {
		return nil, err
	}

	differences = append(differences, groups...)
	for label, want := range spec.Key.Labels() {
		if has := server.Metadata[label]; !strings.EqualFold(want, has) {
			differences = append(differences, target.Difference{What: "label " + label, Want: want, Has: has})
		}
	}

	detached, err := p.compareVolumes(ctx, s, spec.Key, server)
	differences = append(differences, detached...)
	slices.SortFunc(differences, func(a, b target.Difference) int { return strings.Compare(a.What, b.What) })

	return differences, err
}

// compareSource returns how the flavor and the image of a server differ from its target.
func (p *project) compareSource(
	ctx context.Context, s settings, server servers.Server,
) (differences []target.Difference, err error) {
	if has, _ := server.Flavor["original_name"].(string); !strings.EqualFold(has, s.flavor) {
		// Nova has not shown the id of the flavor since 2.47, so an id in the target is translated to its name.
		want, err := p.findFlavor(ctx, s.flavor)
		if err != nil && target.ClassOf(err) != target.NotFound {
			return nil, err
		}

		if want.Name != has {
			differences = append(differences, target.Difference{
				What: i18n.Key("size"),
				Want: cmp.Or(want.Name, s.flavor),
				Has:  has,
			})
		}
	}

	has, _ := server.Image["id"].(string)
	if has == "" || strings.EqualFold(has, s.image) { // a machine with a boot volume has none
		return differences, nil
	}

	if !uuidPattern.MatchString(s.image) {
		c, err := p.serviceClient("image", openstack.NewImageV2)
		if err != nil {
			return nil, err
		}

		image, err := images.Get(ctx, c, has).Extract()
		if err != nil || strings.EqualFold(image.Name, s.image) {
			return differences, ignoreNotFound(err) // images can be deleted while they are used
		}

		has = image.Name
	}

	return append(differences, target.Difference{What: i18n.Key("image"), Want: s.image, Has: has}), nil
}

// Network describes the network of the machines. A private cloud may be in the user's own network.
func (h *Handler) Network(properties map[string]string) target.Network {
	s, _ := h.readSettings(properties) // Check reports errors
	return target.Network{Name: "OpenStack " + cmp.Or(s.account.cloud, s.account.IdentityEndpoint)}
}

// Relabel updates the metadata of a server, and its security groups if the deployment owns them.
func (h *Handler) Relabel(ctx context.Context, spec target.Spec) error {
	s, r := h.readSettings(spec.Properties)
	p, err := h.openProject(ctx, s.account)
	var ours []servers.Server
	if err == nil {
		ours, err = p.findServers(ctx, spec)
	}
	if err == nil && len(ours) == 0 {
		err = &target.Error{Class: target.NotFound, Err: i18n.Errorf("it does not exist")}
	}

	if err == nil {
		var c *gophercloud.ServiceClient
		if c, err = p.computeClient(); err == nil {
			_, err = servers.UpdateMetadata(ctx, c, ours[0].ID, servers.MetadataOpts(spec.Labels())).Extract()
		}
	}

	if err == nil && s.ownsGroups() {
		if err = r.Err("label the machine", spec.Key.Scope); err == nil {
			err = p.updateServerGroups(ctx, s, spec, ours[0])
		}

		if err == nil {
			err = p.syncPublicMemberRules(ctx, s, spec.Key, false)
		}
	}

	return classifyError("label the machine", spec.Key.Scope, err)
}
