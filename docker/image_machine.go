package docker

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"net/netip"
	"os"
	"path/filepath"
	"slices"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/mount"
	"github.com/moby/moby/api/types/network"
	"github.com/moby/moby/client"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/sys/atomicfile"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/runtime/agentd/pid1"
	"github.com/roboconf/workbench/runtime/target"
)

// imageAgentFolder holds the agent in a machine that runs an unmodified image. No image has a folder with this name.
const imageAgentFolder = "/.roboconf"

// addressSuffix ends the name of the file with the fixed address of a machine.
const addressSuffix = ".address"

// sharedScope stands for the machine in the names and labels of volumes that machines share.
const sharedScope = "/"

// runsImage reports whether the machine runs the image of a component.
func (s machineSettings) runsImage() bool { return s.imageID != "" }

// resolveImage returns the name of the image for a new machine, and prepares the image if necessary. The image of a
// component was built earlier and is never pulled here, because its name may refer to another image by now.
func (h *Handler) resolveImage(ctx context.Context, e *Engine, domain string, s machineSettings) (string, error) {
	if !s.runsImage() || s.image.On != nil {
		return e.Prepare(ctx, s.image, h.progress)
	}

	if named, err := e.api.ImageInspect(ctx, s.image.Tag); err == nil && named.ID == s.imageID {
		return s.image.Tag, nil
	}

	for _, name := range []string{s.imageID, receivedTag(domain, s.imageID)} {
		if exists, err := e.Has(ctx, name); err != nil || exists {
			return name, err
		}
	}

	return "", &target.Error{
		Op:     i18n.Key("create the machine"),
		Target: Name,
		Class:  target.NotFound,
		Err:    i18n.Errorf("the engine does not have the image %s any more", s.image.Tag),
		Fix:    "apply the files again, which builds it",
	}
}

// adaptToImage changes the request for a machine so that the agent needs nothing from the image. The agent then applies
// the settings of the image to the program, instead of the engine applying them to the agent.
func (s machineSettings) adaptToImage(o *client.ContainerCreateOptions, k target.Key) {
	c := o.Config
	host := o.HostConfig
	c.User = "0:0"
	c.StopSignal = "SIGTERM"
	c.Healthcheck = &container.HealthConfig{Test: []string{"NONE"}}
	c.Entrypoint = append([]string{s.agentPathInMachine()}, s.args...)
	c.Env = append(c.Env, pid1.Variable+"=1")
	c.Hostname = cmp.Or(s.hostname, networkAlias(k)) // programs such as RabbitMQ store their data under the host name
	host.Init = new(false)

	if host.ReadonlyRootfs {
		host.Mounts = append(slices.Clip(host.Mounts), mount.Mount{Type: mount.TypeVolume, Target: agentData})
	}
}

// parseMounts parses the properties that begin with model.DockerMountPrefix.
func parseMounts(r *target.Reader, properties map[string]string) (list []image.Volume) {
	for _, folder := range slices.Sorted(maps.Keys(r.Family(keyMount))) {
		key := model.DockerMountPrefix + folder
		v, err := image.MountIn(properties, key)
		if err != nil {
			r.Wrong(key, err.Error())
			continue
		}
		list = append(list, v)
	}

	return list
}

// fixedAddress returns the address that all machines at a path get in a network, because programs such as nginx remember
// addresses. It is stored in addressFile. The address is in the upper half of the network, which the engine assigns last.
// It is zero if the network allows no fixed addresses.
func (h *Handler) fixedAddress(ctx context.Context, e *Engine, networkName, addressFile string) (netip.Addr, error) {
	if h.sharedDir == "" {
		return netip.Addr{}, nil
	}

	found, err := e.api.NetworkInspect(ctx, networkName, client.NetworkInspectOptions{})
	index := slices.IndexFunc(found.Network.IPAM.Config, func(c network.IPAMConfig) bool { return c.Gateway.Is4() })
	if err != nil || index < 0 || found.Network.Labels[LabelDeployment] == "" {
		return netip.Addr{}, err
	}

	subnet := found.Network.IPAM.Config[index].Subnet

	h.mu.Lock()
	defer h.mu.Unlock()

	used := map[netip.Addr]bool{lastAddress(subnet): true}
	files, _ := filepath.Glob(filepath.Join(filepath.Dir(addressFile), "*"+addressSuffix)) // the pattern is valid
	for _, file := range files {
		text, _ := os.ReadFile(file) // on an error, the address is assigned again
		address, _ := netip.ParseAddr(string(text))
		used[address] = true
		if file == addressFile && subnet.Contains(address) {
			return address, nil
		}
	}

	lowerHalf := netip.PrefixFrom(subnet.Addr(), subnet.Bits()+1)
	for address := lastAddress(lowerHalf).Next().Next(); address.Less(lastAddress(subnet)); address = address.Next() {
		if !used[address] {
			return address, errors.Join(
				os.MkdirAll(filepath.Dir(addressFile), 0o700),
				atomicfile.Write(addressFile, []byte(address.String()), 0o600),
			)
		}
	}

	return netip.Addr{}, nil
}
