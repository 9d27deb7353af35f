package main

import (
	"cmp"
	"encoding/base64"
	"fmt"
	"reflect"
	"slices"
	"time"
)

// instance is an EC2 instance. Its state is not stored, but computed from its timestamps and its machine.
type instance struct {
	id, clientToken, zone, privateIP, publicIP string
	request                                    runInstancesRequest
	createdAt, startedAt                       time.Time
	stoppedAt, terminatedAt                    time.Time // zero if the instance is not stopped or terminated
	reasonCode, reason                         string    // why the instance was stopped or terminated
	tags                                       []tag
	machine                                    machine
	onShutdown                                 string // what a shutdown from inside does: stop or terminate
	networkInterface
}

type runInstancesRequest struct {
	taggedRequest
	ImageID, InstanceType, KeyName, SubnetID, UserData, ClientToken string
	MinCount, MaxCount                                              int
	SecurityGroupIDs, SecurityGroups                                []string
	DryRun                                                          bool
	Placement                                                       struct{ AvailabilityZone string }
	IAMInstanceProfile                                              struct{ Name, ARN string }
	MetadataOptions                                                 struct{ HTTPTokens string }
	InstanceMarketOptions                                           struct{ MarketType string }
	LaunchTemplate                                                  struct{ LaunchTemplateID, LaunchTemplateName, Version string }

	InstanceInitiatedShutdownBehavior string
	NetworkInterfaces                 []struct {
		DeviceIndex              *int
		SubnetID                 string
		Groups                   []string
		AssociatePublicIPAddress *bool
	}
	BlockDeviceMappings []struct {
		DeviceName string
		EBS        struct{ VolumeSize int }
	}
}

var errDryRun = &apiError{412, "DryRunOperation", "Request would have succeeded, but DryRun flag is set."}

// stateCodes are the numbers of the states (API reference, InstanceState).
var stateCodes = map[string]int{
	"pending":       0,
	"running":       16,
	"shutting-down": 32,
	"terminated":    48,
	"stopping":      64,
	"stopped":       80,
}

// instanceState returns the name of the current state of an instance.
func (a *account) instanceState(i *instance) string {
	switch {
	case !i.terminatedAt.IsZero() && time.Since(i.terminatedAt) >= milliseconds(a.Shutdown) && !i.machine.isBusy():
		return "terminated"
	case !i.terminatedAt.IsZero():
		return "shutting-down"
	case !i.stoppedAt.IsZero() && time.Since(i.stoppedAt) >= milliseconds(a.Shutdown) && !i.machine.isBusy():
		return "stopped"
	case !i.stoppedAt.IsZero():
		return "stopping"
	case time.Since(i.startedAt) < milliseconds(a.Boot) || i.machine.isBusy():
		return "pending"
	}

	return "running"
}

// isAlive reports whether an instance is pending or running.
func (a *account) isAlive(i *instance) bool { return i.terminatedAt.IsZero() && i.stoppedAt.IsZero() }

// runInstances starts one instance. A repeated request with the same client token returns the same instance, even if
// the lag still hides that instance from other requests.
func (a *account) runInstances(in runInstancesRequest) (object, error) {
	data, err := base64.StdEncoding.DecodeString(in.UserData)
	switch {
	case err != nil:
		return nil, badRequest("InvalidUserData.Malformed", "Invalid BASE64 encoding of user data")
	case len(data) > 16384:
		return nil, badRequest("InvalidParameterValue", "User data is limited to 16384 bytes")
	case a.launch == nil && isDialedByManager(data):
		return nil, badRequest("InvalidParameterValue", "this fake runs no machines, so a manager with connect = ssh "+
			"would dial addresses that are not its own; start the fake with -hypervisor or -machine")
	case in.MinCount != 1 || in.MaxCount != 1:
		return nil, badRequest("InvalidParameterValue", "this fake starts one instance at a time")
	case len(in.ClientToken) > 64:
		return nil, badRequest("InvalidClientToken", "the token has more than 64 characters")
	}

	for _, i := range a.instances {
		if i.clientToken != in.ClientToken || in.ClientToken == "" {
			continue
		}

		if !reflect.DeepEqual(i.request, in) {
			return nil, badRequest("IdempotentParameterMismatch",
				"Arguments on this idempotent request are inconsistent with arguments used in previous request(s).")
		}

		if a.instanceState(i) == "terminated" {
			return nil, badRequest("IdempotentInstanceTerminated",
				"The client token you have provided is associated with a terminated instance. Please use a different client token.")
		}

		return a.describeReservation(i), nil
	}

	return a.newInstance(in, data)
}

// newInstance validates a request, adds the instance and its root volume to the account, and launches its machine. It
// returns the reservation.
func (a *account) newInstance(in runInstancesRequest, userData []byte) (object, error) {
	root, err := a.validateLaunch(in)
	if err != nil {
		return nil, err
	}

	network, err := a.resolveNetwork(in)
	if err != nil {
		return nil, err
	}

	if in.DryRun {
		return nil, errDryRun
	}

	if err := a.checkQuota(in); err != nil {
		return nil, err
	}

	i := &instance{
		id:               a.newID("i"),
		clientToken:      in.ClientToken,
		request:          in,
		createdAt:        time.Now(),
		startedAt:        time.Now(),
		tags:             in.tagsFor("instance"),
		networkInterface: network,
		zone:             network.subnet.zone,
		onShutdown:       cmp.Or(in.InstanceInitiatedShutdownBehavior, "stop"),
		privateIP:        fmt.Sprintf("172.31.0.%d", len(a.instances)%250+4),
		publicIP:         a.allocatePublicAddress(),
	}

	if i.isSpot() {
		i.onShutdown = "terminate" // An instance from a one-time spot request cannot be stopped.
	}

	a.instances = append(a.instances, i)
	root.AvailabilityZone = i.zone
	a.addVolume(root, in.tagsFor("volume")).attach(i, rootDevice, true)

	i.machine = (noMachine{})
	if a.launch != nil {
		i.machine = a.launch(a, i, userData)
	}

	return a.describeReservation(i), nil
}

func (i *instance) isSpot() bool { return i.request.InstanceMarketOptions.MarketType == "spot" }

// allocatePublicAddress returns the next public address for an instance whose machine has no address of its own.
func (a *account) allocatePublicAddress() string {
	a.publicAddressCount++
	return fmt.Sprintf("203.0.113.%d", a.publicAddressCount%250+3)
}

// isForgotten reports whether an instance was terminated so long ago that it is no longer listed.
func (a *account) isForgotten(i *instance) bool {
	return a.instanceState(i) == "terminated" && time.Since(i.terminatedAt) >= milliseconds(a.Shutdown+a.Forget)
}

// checkQuota returns an error if one more instance would exceed the account's quota of virtual CPUs. In this fake,
// every instance counts as two CPUs.
func (a *account) checkQuota(in runInstancesRequest) error {
	spot := in.InstanceMarketOptions.MarketType == "spot"
	used := 2
	for _, i := range a.instances {
		if a.isAlive(i) && i.isSpot() == spot {
			used += 2
		}
	}

	switch {
	case spot && used > a.Spot:
		return badRequest("MaxSpotInstanceCountExceeded", "Max spot instance count exceeded")
	case !spot && used > a.VCPUs:
		return badRequest("VcpuLimitExceeded",
			"You have requested more vCPU capacity than your current vCPU limit of %d "+
				"allows for the instance bucket that the specified instance type belongs to.", a.VCPUs)
	}

	return nil
}

// describeReservation returns a reservation with the single instance i, as it appears in a response.
func (a *account) describeReservation(i *instance) object {
	return object{
		"ReservationId": "r-" + i.id[2:],
		"OwnerId":       "000000000000",
		"Instances":     []object{a.describeInstance(i)},
	}
}

// describeInstance returns an instance as it appears in a response.
func (a *account) describeInstance(i *instance) object {
	state := a.instanceState(i)
	o := object{
		"InstanceId":     i.id,
		"ImageId":        i.request.ImageID,
		"InstanceType":   i.request.InstanceType,
		"KeyName":        i.request.KeyName,
		"ClientToken":    i.clientToken,
		"LaunchTime":     i.startedAt,
		"State":          object{"Name": state, "Code": stateCodes[state]},
		"Placement":      object{"AvailabilityZone": i.zone},
		"Tags":           describeTags(i.tags),
		"RootDeviceName": "/dev/xvda",
		"RootDeviceType": "ebs",
		"CpuOptions":     object{"CoreCount": 1, "ThreadsPerCore": 2},
		"MetadataOptions": object{
			"HttpTokens": cmp.Or(i.request.MetadataOptions.HTTPTokens, "optional"),
			"State":      "applied",
		},
	}

	if i.request.InstanceMarketOptions.MarketType != "" {
		o["InstanceLifecycle"] = "spot"
	}
	if i.reasonCode != "" {
		o["StateReason"] = object{"Code": i.reasonCode, "Message": i.reasonCode + ": " + i.reason}
	}

	if state == "terminated" {
		return o
	}

	private, public := i.machine.addresses()
	o["PrivateIpAddress"] = cmp.Or(private, i.privateIP)
	o["VpcId"] = i.subnet.vpc
	o["SubnetId"] = i.subnet.id
	if state == "running" && (i.hasPublicIP || a.elasticIPOf(i) != "") {
		o["PublicIpAddress"] = cmp.Or(a.elasticIPOf(i), public, i.publicIP)
	}

	var groups, disks []object
	for _, g := range i.groups {
		groups = append(groups, object{"GroupId": g.id, "GroupName": g.name})
	}

	for _, v := range a.volumes {
		if v.attachedTo == i {
			disks = append(disks, object{"DeviceName": v.device, "Ebs": object{
				"VolumeId":            v.id,
				"Status":              a.attachmentState(v),
				"DeleteOnTermination": v.deleteOnTermination,
				"AttachTime":          v.attachedAt,
			}})
		}
	}

	o["SecurityGroups"] = groups
	o["BlockDeviceMappings"] = disks
	return o
}

type describeInstancesRequest struct {
	listRequest
	InstanceIDs []string
}

// describeInstances lists the instances that match a request. It first updates the instances whose machines have shut
// down.
func (a *account) describeInstances(in describeInstancesRequest) (object, error) {
	for _, id := range in.InstanceIDs {
		if _, err := a.findInstance(id); err != nil {
			return nil, err
		}
	}

	var all []object
	a.detectPowerOffs()

	listed := a.nextListFilter()
	for _, i := range a.instances {
		matches, err := in.matchFilters(i.tags, func(filter string) ([]string, bool) {
			value, known := map[string]string{
				"instance-id":         i.id,
				"instance-state-name": a.instanceState(i),
				"client-token":        i.clientToken,
				"availability-zone":   i.zone,
			}[filter]
			return []string{value}, known
		})
		if err != nil {
			return nil, err
		}

		if listed(i.createdAt, matches) && !a.isForgotten(i) &&
			(in.InstanceIDs == nil || slices.Contains(in.InstanceIDs, i.id)) {
			all = append(all, a.describeReservation(i))
		}
	}

	all, next, err := a.paginate(in.listRequest, all)
	return object{"Reservations": all, "NextToken": next}, err
}

// findInstance returns the instance with an ID, or an API error if it does not exist, is not visible yet or is no
// longer listed.
func (a *account) findInstance(id string) (*instance, error) {
	for _, i := range a.instances {
		if i.id == id && a.isVisible(i.createdAt) && !a.isForgotten(i) {
			return i, nil
		}
	}
	return nil, badRequest("InvalidInstanceID.NotFound", "The instance ID '%s' does not exist", id)
}

type instanceIDsRequest struct{ InstanceIDs []string }

func (a *account) terminateInstances(in instanceIDsRequest) (object, error) {
	return a.changeInstances("TerminatingInstances", in, func(i *instance, _ string) error {
		a.terminate(i, "Client.UserInitiatedShutdown", "User initiated shutdown")
		return nil
	})
}

// startInstances starts the stopped instances of a request, each with a new public address. It leaves pending and
// running instances unchanged, and fails for any other state.
func (a *account) startInstances(in instanceIDsRequest) (object, error) {
	return a.changeInstances("StartingInstances", in, func(i *instance, state string) error {
		switch state {
		case "pending", "running":
			return nil
		case "stopped":
			i.stoppedAt = time.Time{}
			i.startedAt = time.Now()
			i.reasonCode = ""
			i.publicIP = a.allocatePublicAddress()
			i.machine.start()
			return nil
		}

		return badRequest("IncorrectInstanceState", "The instance '%s' is not in a state from which it can be started.",
			i.id)
	})
}

// changeInstances calls do for each instance of a request, with its current state, and stops at the first error. The
// response lists the previous and the new states under the member resultName.
func (a *account) changeInstances(
	resultName string, in instanceIDsRequest, do func(i *instance, state string) error,
) (object, error) {
	var all []object
	for _, id := range in.InstanceIDs {
		i, err := a.findInstance(id)
		if err != nil {
			return nil, err
		}

		before := a.instanceState(i)
		if err := do(i, before); err != nil {
			return nil, err
		}

		after := a.instanceState(i)
		all = append(all, object{
			"InstanceId":    i.id,
			"PreviousState": object{"Name": before, "Code": stateCodes[before]},
			"CurrentState":  object{"Name": after, "Code": stateCodes[after]},
		})
	}

	return object{resultName: all}, nil
}

// terminate terminates an instance and removes its machine. Its elastic address is released immediately, and its
// volumes are released when it has shut down.
func (a *account) terminate(i *instance, code, reason string) {
	if !i.terminatedAt.IsZero() {
		return
	}

	i.terminatedAt = time.Now()
	i.reasonCode = code
	i.reason = reason
	i.machine.remove()

	for _, x := range a.addresses {
		if x.associatedWith == i {
			x.associatedWith = nil
		}
	}
}

// stop stops an instance and its machine. The instance is stopped as soon as the machine is, without the delay
// a.Shutdown.
func (a *account) stop(i *instance, code, reason string) {
	i.stoppedAt = time.Now().Add(-milliseconds(a.Shutdown))
	i.reasonCode = code
	i.reason = reason
	i.machine.stop()
}

// handlePowerOff stops or terminates an instance after a shutdown from inside, depending on its shutdown behavior (user
// guide, "Change instance initiated shutdown behavior").
func (a *account) handlePowerOff(i *instance) {
	const code, reason = "Client.InstanceInitiatedShutdown", "Instance initiated shutdown"
	if i.onShutdown == "terminate" {
		a.terminate(i, code, reason)
		return
	}
	a.stop(i, code, reason)
}

// detectPowerOffs calls handlePowerOff for each live instance whose machine has shut down by itself.
func (a *account) detectPowerOffs() {
	for _, i := range a.instances {
		if a.isAlive(i) && i.machine.isPoweredOff() {
			a.handlePowerOff(i)
		}
	}
}

// getConsoleOutput returns the last 64 KB of an instance's console. For an instance without a machine, it returns a
// login prompt once the instance has booted.
func (a *account) getConsoleOutput(in struct{ InstanceID string }) (object, error) {
	i, err := a.findInstance(in.InstanceID)
	if err != nil {
		return nil, err
	}

	text := i.machine.consoleOutput()
	if _, isData := i.machine.(noMachine); isData && a.instanceState(i) != "pending" {
		text = i.id + " login:\r\n"
	}

	text = text[max(0, len(text)-64<<10):]
	return object{"InstanceId": i.id, "Output": base64.StdEncoding.EncodeToString([]byte(text))}, nil
}
