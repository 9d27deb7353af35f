package openstack

import (
	"cmp"
	"context"
	"encoding/base64"
	"errors"
	"net/http"
	"slices"
	"strings"
	"sync"

	"github.com/gophercloud/gophercloud/v2"
	"github.com/gophercloud/gophercloud/v2/openstack/compute/v2/keypairs"
	"github.com/gophercloud/gophercloud/v2/openstack/compute/v2/servers"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/cloud"
)

// phaseByStatus maps the states of a server to phases (api-guide of Nova, "Server concepts"). A soft-deleted server
// still has its volumes, so it must be deleted once more.
var phaseByStatus = map[string]target.Phase{
	"ACTIVE": target.Running, "PASSWORD": target.Running, "REBOOT": target.Running, "HARD_REBOOT": target.Running,
	"MIGRATING": target.Running, "VERIFY_RESIZE": target.Running,
	"BUILD": target.Creating, "REBUILD": target.Creating, "RESIZE": target.Creating, "REVERT_RESIZE": target.Creating,
	"SHUTOFF": target.Stopped, "PAUSED": target.Stopped, "SUSPENDED": target.Stopped, "SHELVED": target.Stopped,
	"SHELVED_OFFLOADED": target.Stopped, "RESCUE": target.Stopped, "SOFT_DELETED": target.Stopped,
	"ERROR": target.Failing,
}

// isDeleting reports whether a server is being deleted. Nova clears the task before it takes the server off its list
// (nova/compute/manager.py, _delete_instance).
func isDeleting(s servers.Server) bool { return s.TaskState == "deleting" || s.Status == "DELETED" }

func toMachine(k target.Key, s servers.Server) target.Machine {
	m := target.Machine{Key: k, ID: s.ID, Phase: phaseByStatus[s.Status], Address: preferredAddress(s)}
	if isDeleting(s) {
		m.Phase = target.Deleting
	}

	switch m.Phase {
	case target.Stopped:
		m.Reason = "its state is " + s.Status
	case target.Failing:
		m.Reason = s.Fault.Message
	}

	return m
}

// preferredAddress returns the access address that was set for a server, or else its floating address, or else any
// other address.
func preferredAddress(s servers.Server) string {
	floating, fixed := addressesOf(s)
	return cmp.Or(s.AccessIPv4, floating, fixed)
}

// addressesOf returns the floating address and a fixed address of a server. It prefers a fixed IPv4 address.
func addressesOf(s servers.Server) (floating, fixed string) {
	for _, network := range s.Addresses {
		entries, _ := network.([]any)
		for _, entry := range entries {
			one, _ := entry.(map[string]any)
			text, _ := one["addr"].(string)
			if one["OS-EXT-IPS:type"] == "floating" {
				floating = text
			} else if fixed == "" || strings.Contains(fixed, ":") || (text < fixed && !strings.Contains(text, ":")) {
				fixed = text
			}
		}
	}

	return floating, fixed
}

// listServers returns all servers of the project. It uses no filter, because Nova would then leave out the servers
// whose state it does not know (api-guide, "Handling down cells"), and a machine would be created twice.
func (p *project) listServers(ctx context.Context) ([]servers.Server, error) {
	c, err := p.computeClient()
	if err != nil {
		return nil, err
	}

	all, err := listAll(ctx, servers.List(c, nil), servers.ExtractServers)
	if err != nil {
		return nil, err
	}

	for _, s := range all {
		if s.Status == "UNKNOWN" && s.Name == "" {
			return nil, &target.Error{
				Class: target.Unavailable,
				Retry: true,
				Err:   i18n.Errorf("the cloud does not know the state of the server %s", s.ID),
			}
		}
	}

	return all, nil
}

// findServers returns the servers of a machine, starting with the one to keep. There are several if a response was lost
// and the machine was requested again.
func (p *project) findServers(ctx context.Context, spec target.Spec) ([]servers.Server, error) {
	all, err := p.listServers(ctx)
	if err != nil {
		return nil, err
	}

	ours := slices.DeleteFunc(all, func(s servers.Server) bool { return !spec.Identifies(s.ID, s.Metadata) })
	if spec.ID != "" && !slices.ContainsFunc(ours, func(s servers.Server) bool { return s.ID == spec.ID }) {
		s, err := p.getServer(ctx, spec.ID) // lists have no soft-deleted servers
		if err != nil {
			return nil, err
		}

		if s != nil && spec.Identifies(s.ID, s.Metadata) {
			ours = append(ours, *s)
		}
	}

	slices.SortFunc(ours, func(a, b servers.Server) int {
		return cmp.Or(
			compareBools(isDeleting(a), isDeleting(b)),
			compareBools(a.ID != spec.ID, b.ID != spec.ID), a.Created.Compare(b.Created), strings.Compare(a.ID, b.ID),
		)
	})

	return ours, nil
}

// compareBools orders false before true.
func compareBools(a, b bool) int {
	switch {
	case a == b:
		return 0
	case b:
		return -1
	}
	return 1
}

// getServer returns a server by its id, or nil if it does not exist.
func (p *project) getServer(ctx context.Context, id string) (*servers.Server, error) {
	c, err := p.computeClient()
	if err != nil {
		return nil, err
	}

	s, err := servers.Get(ctx, c, id).Extract()
	if gophercloud.ResponseCodeIs(err, http.StatusNotFound) {
		return nil, nil
	}

	return s, err
}

// maxUserData is Nova's limit of 65535 base64 characters, in bytes before encoding.
const maxUserData = 65535 / 4 * 3

// creationsInProgress has the keys of the machines that this process is creating. Nova has no idempotency token, so two
// callers that find no server would otherwise both create one.
var creationsInProgress sync.Map

var errBusy = &target.Error{Class: target.Conflict, Retry: true, Err: i18n.Errorf("it is being created already")}

// Create requests a server, or returns the server that the machine already has.
func (h *Handler) Create(ctx context.Context, spec target.Spec) (target.Machine, error) {
	m, err := h.create(ctx, spec)
	return m, classifyError("create the machine", spec.Key.Scope, err)
}

// create returns the machine of spec if it has a server, and otherwise requests a new server. It returns errBusy if
// this process is already creating the machine. If another server of the machine appears in the meantime, it deletes
// its own server and also returns errBusy.
func (h *Handler) create(ctx context.Context, spec target.Spec) (target.Machine, error) {
	none := target.Machine{Key: spec.Key}

	s, r := h.readSettings(spec.Properties)
	if err := r.Err("create the machine", spec.Key.Scope); err != nil {
		return none, err
	}

	if strings.Count(spec.Key.Scope, "/") > 1 {
		return none, &target.Error{
			Class: target.Invalid,
			Err:   i18n.Errorf("a server cannot hold a machine inside another one"),
			Fix:   "use another target for it",
		}
	}

	if _, busy := creationsInProgress.LoadOrStore(spec.Key, true); busy {
		return none, errBusy
	}

	defer creationsInProgress.Delete(spec.Key)

	p, err := h.openProject(ctx, s.account)
	if err != nil {
		return none, err
	}

	ours, err := p.findServers(ctx, spec)
	if err != nil {
		return none, err
	}
	if len(ours) > 0 && !isDeleting(ours[0]) {
		return toMachine(spec.Key, ours[0]), nil
	}

	id, err := p.createServer(ctx, s, spec)
	if err != nil {
		return none, err
	}

	// The request of a process that died can arrive late. Its server is the one to keep, because that process may have
	// stored its id.
	if ours, err = p.findServers(ctx, spec); err != nil {
		return none, err
	}

	for _, other := range ours {
		if other.ID != id && !isDeleting(other) {
			return none, errors.Join(errBusy, p.deleteServer(ctx, servers.Server{ID: id}))
		}
	}

	return target.Machine{Key: spec.Key, ID: id, Phase: target.Creating}, nil
}

// createServer requests a server and returns its id.
func (p *project) createServer(ctx context.Context, s settings, spec target.Spec) (string, error) {
	c, err := p.computeClient()
	if err != nil {
		return "", err
	}

	source, err := p.resolveSource(ctx, s)
	if err != nil {
		return "", err
	}

	data, err := cloud.UserData(spec.UserData, maxUserData)
	if err != nil {
		return "", &target.Error{Class: target.Invalid, Err: err}
	}

	network, groups, err := p.prepareNetwork(ctx, s, spec)
	if err != nil {
		return "", err
	}

	o := servers.CreateOpts{
		Name:           spec.Key.Name(63),
		ImageRef:       source.image.ID,
		FlavorRef:      source.flavor.ID,
		SecurityGroups: groups,
		Metadata:       spec.Labels(),
		UserData:       []byte(base64.StdEncoding.EncodeToString(data)),
		Networks:       "auto",
	}

	if network != "" {
		o.Networks = []servers.Network{{UUID: network}}
	}

	if s.bootVolume > 0 {
		o.ImageRef = ""

		o.BlockDevice = []servers.BlockDevice{{
			SourceType:          servers.SourceImage,
			UUID:                source.image.ID,
			DestinationType:     servers.DestinationVolume,
			VolumeSize:          s.bootVolume,
			DeleteOnTermination: true,
		}}
	}

	made, err := servers.Create(ctx, c, keypairs.CreateOptsExt{
		CreateOptsBuilder: o,
		KeyName:           s.keyPair,
	}, servers.SchedulerHintOpts{Group: source.serverGroup}).Extract()
	if err != nil {
		return "", err
	}

	return made.ID, nil
}

// prepareNetwork returns the network and the security groups for a new server, and creates the ones that the deployment
// owns. If network is "", Nova chooses one.
func (p *project) prepareNetwork(
	ctx context.Context, s settings, spec target.Spec,
) (network string, groups []string, err error) {
	groups = []string{s.securityGroup}

	if !s.overSSH && s.network != "" {
		return s.network, groups, nil
	}

	unlock, err := lockDeployment(ctx, sharedKey(spec.Key))
	if err != nil {
		return "", nil, err
	}
	defer unlock()

	l, err := p.chooseLayout(ctx, s) // Nova would also choose the network of another deployment
	if err != nil && (s.overSSH || !isForbidden(err)) {
		return "", nil, err
	}

	network = l.network.ID
	if l.createsNetwork {
		if network, err = p.ensureNetwork(ctx, s, spec, l); err != nil {
			return "", nil, err
		}
	}

	if !s.ownsGroups() {
		return network, groups, nil
	}

	existing, err := p.listResources(ctx, collectionGroups)
	if err == nil {
		groups, err = p.ensureGroups(ctx, s, spec, existing)
	}

	return network, groups, err
}

// deleteServer deletes a server and the volumes that belong to it. It succeeds if the server does not exist.
func (p *project) deleteServer(ctx context.Context, s servers.Server) error {
	c, err := p.computeClient()
	if err != nil {
		return err
	}

	if s.Status == "SOFT_DELETED" {
		err = servers.ForceDelete(ctx, c, s.ID).ExtractErr()
	} else {
		err = servers.Delete(ctx, c, s.ID).ExtractErr()
	}

	if gophercloud.ResponseCodeIs(err, http.StatusNotFound) {
		return nil
	}

	return err
}
