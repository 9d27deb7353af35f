package azure

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/base64"
	"encoding/binary"
	"maps"
	"slices"
	"strings"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore/to"
	"github.com/Azure/azure-sdk-for-go/sdk/resourcemanager/compute/armcompute/v7"
	"github.com/Azure/azure-sdk-for-go/sdk/resourcemanager/network/armnetwork/v7"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/cloud"
)

// tags returns the tags of a resource of the machine.
func (at site) tags() map[string]*string { return texts(at.spec.Labels()) }

// resolveID returns the id of a resource that a property names by name or id, or nil for "".
func (at site) refer(kind, nameOrID string) *string {
	switch {
	case nameOrID == "":
		return nil
	case strings.HasPrefix(nameOrID, "/"):
		return &nameOrID
	}
	return to.Ptr(at.id(kind, nameOrID))
}

// createAddress creates the public address. An address of the Standard SKU allows no connection without a security
// group.
func (at site) makeAddress(ctx context.Context) error {
	return begun(at.network.NewPublicIPAddressesClient().BeginCreateOrUpdate(ctx, at.group, at.name, armnetwork.PublicIPAddress{
		Location: &at.location,
		Tags:     at.tags(),
		SKU:      &armnetwork.PublicIPAddressSKU{Name: to.Ptr(armnetwork.PublicIPAddressSKUNameStandard)},
		Properties: &armnetwork.PublicIPAddressPropertiesFormat{
			PublicIPAllocationMethod: to.Ptr(armnetwork.IPAllocationMethodStatic),
		},
	}, nil))
}

// createCard creates the network card.
func (at site) makeCard(ctx context.Context, subnet string) error {
	ip := &armnetwork.InterfaceIPConfigurationPropertiesFormat{
		PrivateIPAllocationMethod: to.Ptr(armnetwork.IPAllocationMethodDynamic),
		Subnet:                    &armnetwork.Subnet{ID: &subnet},
	}

	if at.public {
		ip.PublicIPAddress = &armnetwork.PublicIPAddress{
			ID: to.Ptr(at.id(typeAddress, at.name)),
			Properties: &armnetwork.PublicIPAddressPropertiesFormat{
				DeleteOption: to.Ptr(armnetwork.DeleteOptionsDelete),
			},
		}
	}

	card := armnetwork.Interface{
		Location: &at.location,
		Tags:     at.tags(),
		Properties: &armnetwork.InterfacePropertiesFormat{
			IPConfigurations: []*armnetwork.InterfaceIPConfiguration{{Name: to.Ptr("main"), Properties: ip}},
		},
	}

	if id := at.securityGroupID(); id != nil {
		card.Properties.NetworkSecurityGroup = &armnetwork.SecurityGroup{ID: id}
	}

	return begun(at.network.NewInterfacesClient().BeginCreateOrUpdate(ctx, at.group, at.name, card, nil))
}

// maxCustomData is the size limit of custom data before encoding (OSProfile.CustomData of armcompute).
const maxData = 65535

// customData returns the user data in the encoding that the service expects.
func (at site) customData() (*string, error) {
	data, err := cloud.UserData(at.spec.UserData, maxData)
	if err != nil {
		return nil, &target.Error{
			Op:     i18n.Key("create the machine"),
			Target: Name,
			Scope:  at.spec.Key.Scope,
			Class:  target.Invalid,
			Err:    err,
		}
	}

	return to.Ptr(base64.StdEncoding.EncodeToString(data)), nil
}

// createVM creates the virtual machine, with everything that belongs to it.
func (at site) makeMachine(ctx context.Context, disks []*armcompute.DataDisk) error {
	data, err := at.customData()
	if err != nil {
		return err
	}

	var forAgent *string // the metadata service has user data, but no custom data
	if cloud.ForAgent(at.spec.UserData) {
		forAgent = data
	}

	ends := to.Ptr(armcompute.DiskDeleteOptionTypesDelete)
	vm := armcompute.VirtualMachine{
		Location: &at.location,
		Tags:     at.tags(),
		Properties: &armcompute.VirtualMachineProperties{
			UserData:        forAgent,
			HardwareProfile: &armcompute.HardwareProfile{VMSize: to.Ptr(armcompute.VirtualMachineSizeTypes(at.size))},
			StorageProfile: &armcompute.StorageProfile{
				ImageReference: at.image,
				DataDisks:      disks,
				OSDisk: &armcompute.OSDisk{
					Name:         &at.name,
					CreateOption: to.Ptr(armcompute.DiskCreateOptionTypesFromImage),
					DeleteOption: ends,
					ManagedDisk: &armcompute.ManagedDiskParameters{
						StorageAccountType: to.Ptr(armcompute.StorageAccountTypesStandardSSDLRS),
					},
				},
			},
			OSProfile: &armcompute.OSProfile{
				ComputerName:  &at.name,
				AdminUsername: &at.user,
				CustomData:    data,
				LinuxConfiguration: &armcompute.LinuxConfiguration{
					DisablePasswordAuthentication: to.Ptr(true),
					SSH: &armcompute.SSHConfiguration{PublicKeys: []*armcompute.SSHPublicKey{{
						Path:    to.Ptr("/home/" + at.user + "/.ssh/authorized_keys"),
						KeyData: to.Ptr(at.publicKey()),
					}}},
				},
			},
			NetworkProfile: &armcompute.NetworkProfile{NetworkInterfaces: []*armcompute.NetworkInterfaceReference{{
				ID: to.Ptr(at.id(typeCard, at.name)),
				Properties: &armcompute.NetworkInterfaceReferenceProperties{
					DeleteOption: to.Ptr(armcompute.DeleteOptionsDelete),
					Primary:      to.Ptr(true),
				},
			}}},
		},
	}

	console := &armcompute.BootDiagnostics{Enabled: to.Ptr(true)} // without a storage account, Azure uses its own
	vm.Properties.DiagnosticsProfile = &armcompute.DiagnosticsProfile{BootDiagnostics: console}

	if at.systemGB > 0 {
		vm.Properties.StorageProfile.OSDisk.DiskSizeGB = to.Ptr(int32(at.systemGB))
	}

	return begun(at.compute.NewVirtualMachinesClient().BeginCreateOrUpdate(ctx, at.group, at.name, vm, nil))
}

// publicKey returns the user's SSH key, or else the manager's. Azure requires one for a machine without a password. If
// there is neither, it returns a random key whose private part does not exist.
func (at site) publicKey() string {
	if key := cmp.Or(at.sshKey, strings.TrimSpace(at.spec.PublicKey)); key != "" {
		return key
	}

	const kind = "ssh-ed25519"
	point := make([]byte, 32)
	_, _ = rand.Read(point) // it never fails
	wire := binary.BigEndian.AppendUint32(nil, uint32(len(kind)))
	wire = binary.BigEndian.AppendUint32(append(wire, kind...), uint32(len(point)))

	return kind + " " + base64.StdEncoding.EncodeToString(append(wire, point...)) + " nobody"
}

// sortedKeys returns the keys of the machines in a fixed order.
func keysOf(all map[target.Key]*parts) []target.Key {
	return slices.SortedFunc(maps.Keys(all), func(a, b target.Key) int {
		return strings.Compare(a.String(), b.String())
	})
}

// keyOf returns the key in the tags of a resource.
func keyOf(tags map[string]*string) (target.Key, bool) { return target.KeyOf(labels(tags)) }

func labels(tags map[string]*string) map[string]string {
	labels := make(map[string]string, len(tags))
	for key, value := range tags {
		if value != nil {
			labels[key] = *value
		}
	}
	return labels
}
