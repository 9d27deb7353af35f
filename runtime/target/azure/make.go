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
func (az session) tags() map[string]*string { return toTags(az.spec.Labels()) }

// resolveID returns the id of a resource that a property names by name or id, or nil for "".
func (az session) resolveID(kind, nameOrID string) *string {
	switch {
	case nameOrID == "":
		return nil
	case strings.HasPrefix(nameOrID, "/"):
		return &nameOrID
	}
	return to.Ptr(az.resourceID(kind, nameOrID))
}

// createAddress creates the public address. An address of the Standard SKU allows no connection without a security
// group.
func (az session) createAddress(ctx context.Context) error {
	return dropPoller(az.network.NewPublicIPAddressesClient().BeginCreateOrUpdate(ctx, az.group, az.name, armnetwork.PublicIPAddress{
		Location: &az.location,
		Tags:     az.tags(),
		SKU:      &armnetwork.PublicIPAddressSKU{Name: to.Ptr(armnetwork.PublicIPAddressSKUNameStandard)},
		Properties: &armnetwork.PublicIPAddressPropertiesFormat{
			PublicIPAllocationMethod: to.Ptr(armnetwork.IPAllocationMethodStatic),
		},
	}, nil))
}

// createCard creates the network card.
func (az session) createCard(ctx context.Context, subnet string) error {
	ip := &armnetwork.InterfaceIPConfigurationPropertiesFormat{
		PrivateIPAllocationMethod: to.Ptr(armnetwork.IPAllocationMethodDynamic),
		Subnet:                    &armnetwork.Subnet{ID: &subnet},
	}

	if az.public {
		ip.PublicIPAddress = &armnetwork.PublicIPAddress{
			ID: to.Ptr(az.resourceID(typeAddress, az.name)),
			Properties: &armnetwork.PublicIPAddressPropertiesFormat{
				DeleteOption: to.Ptr(armnetwork.DeleteOptionsDelete),
			},
		}
	}

	card := armnetwork.Interface{
		Location: &az.location,
		Tags:     az.tags(),
		Properties: &armnetwork.InterfacePropertiesFormat{
			IPConfigurations: []*armnetwork.InterfaceIPConfiguration{{Name: to.Ptr("main"), Properties: ip}},
		},
	}

	if id := az.securityGroupID(); id != nil {
		card.Properties.NetworkSecurityGroup = &armnetwork.SecurityGroup{ID: id}
	}

	return dropPoller(az.network.NewInterfacesClient().BeginCreateOrUpdate(ctx, az.group, az.name, card, nil))
}

// maxCustomData is the size limit of custom data before encoding (OSProfile.CustomData of armcompute).
const maxCustomData = 65535

// customData returns the user data in the encoding that the service expects.
func (az session) customData() (*string, error) {
	data, err := cloud.UserData(az.spec.UserData, maxCustomData)
	if err != nil {
		return nil, &target.Error{
			Op:     i18n.Key("create the machine"),
			Target: Name,
			Scope:  az.spec.Key.Scope,
			Class:  target.Invalid,
			Err:    err,
		}
	}

	return to.Ptr(base64.StdEncoding.EncodeToString(data)), nil
}

// createVM creates the virtual machine, with everything that belongs to it.
func (az session) createVM(ctx context.Context, disks []*armcompute.DataDisk) error {
	data, err := az.customData()
	if err != nil {
		return err
	}

	var forAgent *string // the metadata service has user data, but no custom data
	if cloud.IsJoinUserData(az.spec.UserData) {
		forAgent = data
	}

	ends := to.Ptr(armcompute.DiskDeleteOptionTypesDelete)
	vm := armcompute.VirtualMachine{
		Location: &az.location,
		Tags:     az.tags(),
		Properties: &armcompute.VirtualMachineProperties{
			UserData:        forAgent,
			HardwareProfile: &armcompute.HardwareProfile{VMSize: to.Ptr(armcompute.VirtualMachineSizeTypes(az.size))},
			StorageProfile: &armcompute.StorageProfile{
				ImageReference: az.image,
				DataDisks:      disks,
				OSDisk: &armcompute.OSDisk{
					Name:         &az.name,
					CreateOption: to.Ptr(armcompute.DiskCreateOptionTypesFromImage),
					DeleteOption: ends,
					ManagedDisk: &armcompute.ManagedDiskParameters{
						StorageAccountType: to.Ptr(armcompute.StorageAccountTypesStandardSSDLRS),
					},
				},
			},
			OSProfile: &armcompute.OSProfile{
				ComputerName:  &az.name,
				AdminUsername: &az.user,
				CustomData:    data,
				LinuxConfiguration: &armcompute.LinuxConfiguration{
					DisablePasswordAuthentication: to.Ptr(true),
					SSH: &armcompute.SSHConfiguration{PublicKeys: []*armcompute.SSHPublicKey{{
						Path:    to.Ptr("/home/" + az.user + "/.ssh/authorized_keys"),
						KeyData: to.Ptr(az.publicKey()),
					}}},
				},
			},
			NetworkProfile: &armcompute.NetworkProfile{NetworkInterfaces: []*armcompute.NetworkInterfaceReference{{
				ID: to.Ptr(az.resourceID(typeCard, az.name)),
				Properties: &armcompute.NetworkInterfaceReferenceProperties{
					DeleteOption: to.Ptr(armcompute.DeleteOptionsDelete),
					Primary:      to.Ptr(true),
				},
			}}},
		},
	}

	console := &armcompute.BootDiagnostics{Enabled: to.Ptr(true)} // without a storage account, Azure uses its own
	vm.Properties.DiagnosticsProfile = &armcompute.DiagnosticsProfile{BootDiagnostics: console}

	if az.systemGB > 0 {
		vm.Properties.StorageProfile.OSDisk.DiskSizeGB = to.Ptr(int32(az.systemGB))
	}

	return dropPoller(az.compute.NewVirtualMachinesClient().BeginCreateOrUpdate(ctx, az.group, az.name, vm, nil))
}

// publicKey returns the user's SSH key, or else the manager's. Azure requires one for a machine without a password. If
// there is neither, it returns a random key whose private part does not exist.
func (az session) publicKey() string {
	if key := cmp.Or(az.sshKey, strings.TrimSpace(az.spec.PublicKey)); key != "" {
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
func sortedKeys(all map[target.Key]*machineResources) []target.Key {
	return slices.SortedFunc(maps.Keys(all), func(a, b target.Key) int {
		return strings.Compare(a.String(), b.String())
	})
}

// keyOf returns the key in the tags of a resource.
func keyOf(tags map[string]*string) (target.Key, bool) { return target.KeyOf(toLabels(tags)) }

func toLabels(tags map[string]*string) map[string]string {
	labels := make(map[string]string, len(tags))
	for key, value := range tags {
		if value != nil {
			labels[key] = *value
		}
	}
	return labels
}
