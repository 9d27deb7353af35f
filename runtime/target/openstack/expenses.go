package openstack

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/gophercloud/gophercloud/v2"
	"github.com/gophercloud/gophercloud/v2/openstack"
	storagelimits "github.com/gophercloud/gophercloud/v2/openstack/blockstorage/v3/limits"
	"github.com/gophercloud/gophercloud/v2/openstack/blockstorage/v3/volumes"
	"github.com/gophercloud/gophercloud/v2/openstack/compute/v2/limits"
	"github.com/gophercloud/gophercloud/v2/openstack/compute/v2/servers"
	"github.com/gophercloud/gophercloud/v2/openstack/image/v2/images"
	"github.com/gophercloud/gophercloud/v2/openstack/networking/v2/extensions/layer3/floatingips"

	"github.com/roboconf/workbench/runtime/target"
)

var (
	_ target.Priced        = (*Handler)(nil)
	_ target.QuotaReporter = (*Handler)(nil)
	_ target.Cleaner       = (*Handler)(nil)
	_ target.Comparer      = (*Handler)(nil)

	_ target.VolumeKeeper = (*Handler)(nil)
)

// Parts implements target.Priced.
func (h *Handler) Parts(properties map[string]string) []target.Part {
	s, _ := h.read(properties)
	place := s.account.region
	all := []target.Part{{Kind: target.PartMachine, Name: s.flavor, Place: place}}
	if s.bootVolume > 0 {
		all = append(all, target.Part{Kind: target.PartVolume, Place: place, GB: s.bootVolume})
	}
	for _, v := range s.volumes {
		all = append(all, target.Part{Kind: target.PartVolume, Name: v.kind, Place: place, GB: v.size})
	}
	if s.pool != "" {
		all = append(all, target.Part{Kind: target.PartAddress, Name: s.pool, Place: place})
	}
	return all
}

// Usages implements target.Limited.
func (h *Handler) Usages(ctx context.Context, properties map[string]string) ([]target.Usage, error) {
	const op = "read the quota"
	s, r := h.read(properties)
	if err := r.Err(op, ""); err != nil {
		return nil, err
	}
	p, err := h.open(ctx, s.account)
	if err != nil {
		return nil, failure(op, "", err)
	}
	all, err := p.usages(ctx, s)
	for i := range all {
		all[i].Account = p.id + " " + p.endpoint.Region
	}
	return all, failure(op, "", err)
}

func (p *project) usages(ctx context.Context, s settings) ([]target.Usage, error) {
	c, err := p.compute()
	if err != nil {
		return nil, err
	}
	size, err := p.flavor(ctx, s.flavor)
	if err != nil {
		return nil, err
	}
	l, err := limits.Get(ctx, c, nil).Extract()
	if err != nil {
		return nil, err
	}
	all := []target.Usage{
		{Name: "machines", Limit: l.Absolute.MaxTotalInstances, Used: l.Absolute.TotalInstancesUsed, Each: 1},
		{Name: "cores", Limit: l.Absolute.MaxTotalCores, Used: l.Absolute.TotalCoresUsed, Each: size.VCPUs},
		{Name: "MB of memory", Limit: l.Absolute.MaxTotalRAMSize, Used: l.Absolute.TotalRAMUsed, Each: size.RAM},
	}
	number, gb := len(s.volumes), s.bootVolume
	for _, v := range s.volumes {
		gb += v.size
	}
	if s.bootVolume > 0 {
		number++
	}
	if number == 0 {
		return all, nil
	}
	if c, err = p.storage(); err != nil {
		return nil, err
	}
	v, err := storagelimits.Get(ctx, c).Extract()
	if err != nil {
		return nil, err
	}
	return append(
		all, target.Usage{Name: "volumes", Limit: v.Absolute.MaxTotalVolumes, Used: v.Absolute.TotalVolumesUsed, Each: number},
		target.Usage{Name: "GB of volumes", Limit: v.Absolute.MaxTotalVolumeGigabytes, Used: v.Absolute.TotalGigabytesUsed, Each: gb},
	), nil
}

// The kinds of leftovers.
const (
	kindVolume  = "volume"
	kindAddress = "address"
)

// Leftovers implements target.Cleaner.
func (h *Handler) Leftovers(ctx context.Context, properties map[string]string, domain string) ([]target.Leftover, error) {
	const op = "look for what machines left"
	s, _ := h.read(properties)
	p, err := h.open(ctx, s.account)
	if err != nil {
		return nil, failure(op, "", err)
	}
	machines, err := p.servers(ctx)
	if err != nil {
		return nil, failure(op, "", err)
	}
	var left []target.Leftover
	add := func(l target.Leftover) {
		used := slices.ContainsFunc(machines, func(s servers.Server) bool {
			other, _ := target.KeyOf(s.Metadata)
			if l.Kept { // for the next machine
				other.Gen = l.Key.Gen
			}
			return other == l.Key
		})
		if !used && (domain == "" || domain == l.Key.Domain) {
			left = append(left, l)
		}
	}
	for _, look := range []func(context.Context, func(target.Leftover)) error{p.labelledVolumes, p.labelledAddresses} {
		var noService *gophercloud.ErrEndpointNotFound
		if err := look(ctx, add); err != nil && !errors.As(err, &noService) {
			return nil, failure(op, "", err)
		}
	}
	return left, nil
}

func (p *project) labelledVolumes(ctx context.Context, add func(target.Leftover)) error {
	all, err := p.volumes(ctx, volumes.ListOpts{})
	for _, v := range all {
		if k, ours := target.KeyOf(v.Metadata); ours && v.Status != "in-use" && v.Status != "deleting" {
			add(target.Leftover{
				Key: k, Origin: target.OriginOf(v.Metadata), Kind: kindVolume, ID: v.ID, Created: v.CreatedAt, Kept: v.Metadata[labelDelete] == "",
			})
		}
	}
	return err
}

func (p *project) labelledAddresses(ctx context.Context, add func(target.Leftover)) error {
	c, err := p.networking()
	if err != nil {
		return err
	}
	all, err := list(ctx, floatingips.List(c, floatingips.ListOpts{ProjectID: p.id}), floatingips.ExtractFloatingIPs)
	for _, a := range all {
		if k, o, ours := labelled(a.Description); ours && a.PortID == "" {
			add(target.Leftover{Key: k, Origin: o, Kind: kindAddress, ID: a.ID, Created: a.CreatedAt})
		}
	}
	return err
}

// Remove implements target.Cleaner.
func (h *Handler) Remove(ctx context.Context, properties map[string]string, l target.Leftover) error {
	s, _ := h.read(properties)
	p, err := h.open(ctx, s.account)
	switch {
	case err != nil:
	case l.Kind == kindVolume:
		err = p.removeVolume(ctx, l)
	case l.Kind == kindAddress:
		err = p.release(ctx, l.Key, l.ID)
	default:
		err = &target.Error{Class: target.Invalid, Err: fmt.Errorf("machines leave no %s", l.Kind)}
	}
	return failure("remove the "+l.Kind, l.Key.Scope, err)
}

// removeVolume deletes a volume if it has the labels of its machine.
func (p *project) removeVolume(ctx context.Context, l target.Leftover) error {
	c, err := p.storage()
	if err != nil {
		return err
	}
	all, err := p.volumes(ctx, volumes.ListOpts{Metadata: map[string]string{target.LabelToken: l.Key.Token()}})
	if !slices.ContainsFunc(all, func(v volumes.Volume) bool { return v.ID == l.ID }) {
		return err
	}
	return gone(volumes.Delete(ctx, c, l.ID, nil).ExtractErr())
}

// Compare implements target.Comparer.
func (h *Handler) Compare(ctx context.Context, spec target.Spec) ([]target.Difference, error) {
	different, err := h.compare(ctx, spec)
	return different, failure("compare the machine", spec.Key.Scope, err)
}

func (h *Handler) compare(ctx context.Context, spec target.Spec) (different []target.Difference, err error) {
	s, r := h.read(spec.Properties)
	if err := r.Err("compare the machine", spec.Key.Scope); err != nil {
		return nil, err
	}
	p, err := h.open(ctx, s.account)
	if err != nil {
		return nil, err
	}
	ours, err := p.find(ctx, spec)
	if err != nil || len(ours) == 0 {
		return nil, cmp.Or(err, error(&target.Error{Class: target.NotFound, Err: errors.New("it does not exist")}))
	}
	differ := func(what, want, has string) {
		if !strings.EqualFold(want, has) {
			different = append(different, target.Difference{What: what, Want: want, Has: has})
		}
	}
	server := ours[0]
	size, _ := server.Flavor["original_name"].(string)
	differ("size", s.flavor, size)
	if id, _ := server.Image["id"].(string); id != "" && id != s.image { // a machine with a boot volume has none
		c, err := p.service("image", openstack.NewImageV2)
		if err != nil {
			return nil, err
		}
		image, err := images.Get(ctx, c, id).Extract()
		if err == nil {
			differ("image", s.image, image.Name)
		} else if gone(err) != nil { // images can be deleted while they are used
			return nil, err
		}
	}
	var groups []string
	for _, g := range server.SecurityGroups {
		name, _ := g["name"].(string)
		groups = append(groups, name)
	}
	if !slices.Contains(groups, s.securityGroup) {
		differ("security group", s.securityGroup, strings.Join(groups, ", "))
	}
	for label, want := range spec.Key.Labels() {
		differ("label "+label, want, server.Metadata[label])
	}
	detached, err := p.detached(ctx, s, spec.Key, server)
	different = append(different, detached...)
	slices.SortFunc(different, func(a, b target.Difference) int { return strings.Compare(a.What, b.What) })
	return different, err
}

// Network implements target.Networked. A private cloud may be in the network of the user.
func (h *Handler) Network(properties map[string]string) target.Network {
	s, _ := h.read(properties) // Check reports errors
	return target.Network{Name: "OpenStack " + cmp.Or(s.account.cloud, s.account.IdentityEndpoint)}
}

// Relabel implements target.Relabeler.
func (h *Handler) Relabel(ctx context.Context, spec target.Spec) error {
	s, _ := h.read(spec.Properties)
	p, err := h.open(ctx, s.account)
	var ours []servers.Server
	if err == nil {
		ours, err = p.find(ctx, spec)
	}
	if err == nil && len(ours) == 0 {
		err = &target.Error{Class: target.NotFound, Err: errors.New("it does not exist")}
	}
	if err == nil {
		var c *gophercloud.ServiceClient
		if c, err = p.compute(); err == nil {
			_, err = servers.UpdateMetadata(ctx, c, ours[0].ID, servers.MetadataOpts(spec.Labels())).Extract()
		}
	}
	return failure("label the machine", spec.Key.Scope, err)
}
