package azuretest

import (
	"encoding/base64"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"

	"github.com/roboconf/workbench/runtime/target/cloud/cloudtest"
)

func invalidParameter(format string, a ...any) *refusal {
	return refuse(http.StatusBadRequest, "InvalidParameter", format, a...)
}

func customData(vm *resource) ([]byte, error) {
	return base64.StdEncoding.DecodeString(field[string](vm.body, "properties.osProfile.customData"))
}

// validateMachine returns a refusal if the custom data, user name, SSH keys, disks or hardware of a virtual machine are
// invalid. It also adds the network cards and data disks of the machine to r.references.
func (c *Cloud) validateMachine(r *resource) *refusal {
	p := field[object](r.body, "properties")

	if data, err := customData(r); err != nil || len(data) > 65535 {
		return invalidParameter("customData must be Base64 of at most 65535 bytes.")
	} else if c.Hypervisor == nil && cloudtest.IsDialed(data) {
		return invalidParameter("%s", cloudtest.NoHypervisor)
	}

	if slices.Contains([]string{"", "root", "admin", "user", "test"}, field[string](p, "osProfile.adminUsername")) {
		return invalidParameter("The adminUsername is not allowed.")
	}

	keys := field[[]any](p, "osProfile.linuxConfiguration.ssh.publicKeys")
	if len(keys) == 0 ||
		slices.ContainsFunc(keys, func(k any) bool { return !isPublicKey(field[string](k, "keyData")) }) {
		return invalidParameter("The value of linuxConfiguration.ssh.publicKeys.keyData is invalid.")
	}

	for _, card := range field[[]any](p, "networkProfile.networkInterfaces") {
		ends := field[string](card, "properties.deleteOption") == "Delete"
		r.references = append(r.references, reference{id: field[string](card, "id"), cascades: ends})
	}

	for _, disk := range field[[]any](p, "storageProfile.dataDisks") {
		u := reference{
			id:       field[string](disk, "managedDisk.id"),
			cascades: field[string](disk, "deleteOption") == "Delete",
		}
		if slices.Contains(r.references, u) {
			return invalidParameter("The disk %s is attached twice.", u.id)
		}
		r.references = append(r.references, u)
	}

	return c.validateHardware(r, p)
}

func isPublicKey(line string) bool {
	kind, rest, _ := strings.Cut(line, " ")
	text, _, _ := strings.Cut(rest, " ")
	key, err := base64.StdEncoding.DecodeString(text)
	return err == nil && ((kind == "ssh-ed25519" && len(key) == 51) || (kind == "ssh-rsa" && len(key) > 256))
}

// validateHardware refuses a size, an image and disks that do not fit each other.
func (c *Cloud) validateHardware(r *resource, p object) *refusal {
	s, known := findSize(field[string](p, "hardwareProfile.vmSize"))
	if !known || s.restricted {
		return refuse(http.StatusConflict, "SkuNotAvailable", "The size is not available in this location.")
	}

	i, known := c.imageOf(field[object](p, "storageProfile.imageReference"), locationOf(r.body))
	gb := field[float64](p, "storageProfile.osDisk.diskSizeGB")
	disks := field[[]any](p, "storageProfile.dataDisks")
	switch {
	case !known:
		return refuse(http.StatusNotFound, "PlatformImageNotFound", "The image is not available.")
	case i.architecture != s.architecture || !strings.Contains(s.generations, i.generation):
		return refuse(http.StatusBadRequest, "BadRequest", "The size %s cannot boot this image.", s.name)
	case i.needsPurchase:
		return refuse(http.StatusBadRequest, "VMMarketplaceInvalidInput", "The request needs plan information.")
	case gb != 0 && int(gb) < i.gb:
		return refuse(http.StatusConflict, "OperationNotAllowed", "The disk is smaller than that of the image.")
	case len(disks) > s.disks:
		return refuse(http.StatusConflict, "OperationNotAllowed", "The size has at most %d data disks.", s.disks)
	}

	for _, d := range disks {
		if disk := c.get(field[string](d, "managedDisk.id")); disk != nil {
			kind := field[string](disk.body, "sku.name")
			if kind == "UltraSSD_LRS" || (strings.HasPrefix(kind, "Premium") && !s.premium) {
				return invalidParameter("The machine does not support disks of the type %s.", kind)
			}
		}
	}

	return nil
}

// bootMachine creates the system disk, and starts the guest.
func (c *Cloud) bootMachine(vm *resource) {
	system := field[object](vm.body, "properties.storageProfile.osDisk")
	name := field[string](system, "name")
	disk := &resource{
		id:      ID(vm.group, Disk, name),
		group:   vm.group,
		kind:    Disk,
		name:    name,
		created: c.now,
		body:    object{"location": vm.body["location"]},
	}

	c.beginCreate(disk)
	vm.references = append(vm.references, reference{
		id:       disk.id,
		cascades: field[string](system, "deleteOption") == "Delete",
	})

	if c.Hypervisor == nil {
		return
	}

	data, _ := customData(vm) // they are valid
	vm.booting = true
	c.booting.Go(func() {
		guest, err := c.Hypervisor.Boot(data)

		c.mu.Lock()
		defer c.mu.Unlock()

		vm.booting = false

		if err != nil {
			c.recordFailure(err)
			return
		}

		vm.guest = guest
		c.adoptAddresses(vm)
		c.applyGuestRules()
	})
}

// recordFailure records an error from the hypervisor, unless err is nil.
func (c *Cloud) recordFailure(err error) {
	if err != nil {
		c.failures = append(c.failures, err)
	}
}

// instanceView returns the power state of a machine. A guest that powered off is stopped, not deallocated (Azure,
// "States and billing status of Azure Virtual Machines").
func (c *Cloud) instanceView(vm *resource) object {
	if vm.power == "running" && vm.guest != nil && !vm.guest.Running() {
		vm.power = "stopped"
	}

	statuses := []any{object{"code": "ProvisioningState/" + strings.ToLower(vm.state)}}
	if vm.power != "" {
		statuses = append(statuses, object{"code": "PowerState/" + vm.power})
	}

	return object{"statuses": statuses}
}

// runAction executes an action on a virtual machine.
func (c *Cloud) runAction(vm *resource, action string) (status int, body any, refused *refusal) {
	switch {
	case vm.state == stateDeleting:
		return 0, nil, refuse(http.StatusConflict, "OperationNotAllowed", "%s is being deleted.", vm.id)
	case action == "start":
		vm.state = stateUpdating
		vm.power = "starting"
		vm.busyUntil = c.now.Add(creationTime(Machine) / 2)
		if vm.guest != nil && !vm.guest.Running() {
			c.recordFailure(vm.guest.Start(false)) // the address is static
		}
		return http.StatusAccepted, nil, nil
	case action != "retrieveBootDiagnosticsData":
		return 0, nil, refuse(http.StatusNotFound, "NotFound", "There is no action %s.", action)
	case !field[bool](vm.body, "properties.diagnosticsProfile.bootDiagnostics.enabled"):
		return 0, nil, refuse(http.StatusConflict, "OperationNotAllowed", "Boot diagnostics are not enabled.")
	}

	link := url.URL{Scheme: "https", Host: blobHost, Path: vm.id, RawQuery: "sig=signature"}
	return http.StatusOK, object{"serialConsoleLogBlobUri": link.String()}, nil
}

// serveSerialLog answers requests to the storage of boot diagnostics. The log is a page blob, so zeros fill its last
// page.
func (c *Cloud) serveSerialLog(r *http.Request) *http.Response {
	const pageSize = 512
	vm := c.get(r.URL.Path)
	switch {
	case r.URL.Query().Get("sig") != "signature" || r.Header.Get("Authorization") != "":
		return respond(r, http.StatusForbidden, nil)
	case vm == nil || vm.guest == nil:
		return respond(r, http.StatusNotFound, nil)
	}

	log := []byte(vm.guest.Console())
	return respond(r, http.StatusOK, append(log, make([]byte, pageSize-len(log)%pageSize)...))
}

// Deallocate stops a virtual machine, as a user of the portal does.
func (c *Cloud) Deallocate(t testing.TB, id string) {
	t.Helper()

	c.mu.Lock()
	defer c.mu.Unlock()

	vm := c.get(id)
	vm.power = "deallocated"
	if vm.guest != nil {
		if err := vm.guest.Stop(); err != nil {
			t.Fatal(err)
		}
	}
}
