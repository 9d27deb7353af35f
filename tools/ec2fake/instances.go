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
	id, token, zone, private, public string
	asked                            runInstances
	made, started                    time.Time
	stopped, ended                   time.Time // zero if the instance is not stopped or terminated
	code, reason                     string    // why the instance was stopped or terminated
	tags                             []tag
	run                              machine
	onShutdown                       string // what a shutdown from inside does: stop or terminate
	card
}

type runInstances struct {
	labelled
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

var errDryRun = &refusal{412, "DryRunOperation", "Request would have succeeded, but DryRun flag is set."}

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
func (a *account) state(i *instance) string {
	switch {
	case !i.ended.IsZero() && time.Since(i.ended) >= ms(a.Shutdown) && !i.run.busy():
		return "terminated"
	case !i.ended.IsZero():
		return "shutting-down"
	case !i.stopped.IsZero() && time.Since(i.stopped) >= ms(a.Shutdown) && !i.run.busy():
		return "stopped"
	case !i.stopped.IsZero():
		return "stopping"
	case time.Since(i.started) < ms(a.Boot) || i.run.busy():
		return "pending"
	}

	return "running"
}

// isAlive reports whether an instance is pending or running.
func (a *account) alive(i *instance) bool { return i.ended.IsZero() && i.stopped.IsZero() }

// runInstances starts one instance. A repeated request with the same client token returns the same instance, even if
// the lag still hides that instance from other requests.
func (a *account) runInstances(in runInstances) (object, error) {
	data, err := base64.StdEncoding.DecodeString(in.UserData)
	switch {
	case err != nil:
		return nil, refuse("InvalidUserData.Malformed", "Invalid BASE64 encoding of user data")
	case len(data) > 16384:
		return nil, refuse("InvalidParameterValue", "User data is limited to 16384 bytes")
	case a.launch == nil && isDialed(data):
		return nil, refuse("InvalidParameterValue", "this fake runs no machines, so a manager with connect = ssh "+
			"would dial addresses that are not its own; start the fake with -hypervisor or -machine")
	case in.MinCount != 1 || in.MaxCount != 1:
		return nil, refuse("InvalidParameterValue", "this fake starts one instance at a time")
	case len(in.ClientToken) > 64:
		return nil, refuse("InvalidClientToken", "the token has more than 64 characters")
	}

	for _, i := range a.instances {
		if i.token != in.ClientToken || in.ClientToken == "" {
			continue
		}

		if !reflect.DeepEqual(i.asked, in) {
			return nil, refuse("IdempotentParameterMismatch",
				"Arguments on this idempotent request are inconsistent with arguments used in previous request(s).")
		}

		if a.state(i) == "terminated" {
			return nil, refuse("IdempotentInstanceTerminated",
				"The client token you have provided is associated with a terminated instance. Please use a different client token.")
		}

		return a.reservation(i), nil
	}

	return a.newInstance(in, data)
}

// newInstance validates a request, adds the instance and its root volume to the account, and launches its machine. It
// returns the reservation.
func (a *account) newInstance(in runInstances, userData []byte) (object, error) {
	root, err := a.admits(in)
	if err != nil {
		return nil, err
	}

	network, err := a.cardOf(in)
	if err != nil {
		return nil, err
	}

	if in.DryRun {
		return nil, errDryRun
	}

	if err := a.room(in); err != nil {
		return nil, err
	}

	i := &instance{
		id:         a.id("i"),
		token:      in.ClientToken,
		asked:      in,
		made:       time.Now(),
		started:    time.Now(),
		tags:       in.of("instance"),
		card:       network,
		zone:       network.subnet.zone,
		onShutdown: cmp.Or(in.InstanceInitiatedShutdownBehavior, "stop"),
		private:    fmt.Sprintf("172.31.0.%d", len(a.instances)%250+4),
		public:     a.nextPublic(),
	}

	if i.spot() {
		i.onShutdown = "terminate" // An instance from a one-time spot request cannot be stopped.
	}

	a.instances = append(a.instances, i)
	root.AvailabilityZone = i.zone
	a.newVolume(root, in.of("volume")).attach(i, rootDevice, true)

	i.run = (noMachine{})
	if a.launch != nil {
		i.run = a.launch(a, i, userData)
	}

	return a.reservation(i), nil
}

func (i *instance) spot() bool { return i.asked.InstanceMarketOptions.MarketType == "spot" }

// allocatePublicAddress returns the next public address for an instance whose machine has no address of its own.
func (a *account) nextPublic() string {
	a.publics++
	return fmt.Sprintf("203.0.113.%d", a.publics%250+3)
}

// isForgotten reports whether an instance was terminated so long ago that it is no longer listed.
func (a *account) forgotten(i *instance) bool {
	return a.state(i) == "terminated" && time.Since(i.ended) >= ms(a.Shutdown+a.Forget)
}

// checkQuota returns an error if one more instance would exceed the account's quota of virtual CPUs. In this fake,
// every instance counts as two CPUs.
func (a *account) room(in runInstances) error {
	spot := in.InstanceMarketOptions.MarketType == "spot"
	used := 2
	for _, i := range a.instances {
		if a.alive(i) && i.spot() == spot {
			used += 2
		}
	}

	switch {
	case spot && used > a.Spot:
		return refuse("MaxSpotInstanceCountExceeded", "Max spot instance count exceeded")
	case !spot && used > a.VCPUs:
		return refuse("VcpuLimitExceeded", "You have requested more vCPU capacity than your current vCPU limit of %d "+
			"allows for the instance bucket that the specified instance type belongs to.", a.VCPUs)
	}

	return nil
}

// describeReservation returns a reservation with the single instance i, as it appears in a response.
func (a *account) reservation(i *instance) object {
	return object{"ReservationId": "r-" + i.id[2:], "OwnerId": "000000000000", "Instances": []object{a.describe(i)}}
}

// describeInstance returns an instance as it appears in a response.
func (a *account) describe(i *instance) object {
	state := a.state(i)
	o := object{
		"InstanceId":     i.id,
		"ImageId":        i.asked.ImageID,
		"InstanceType":   i.asked.InstanceType,
		"KeyName":        i.asked.KeyName,
		"ClientToken":    i.token,
		"LaunchTime":     i.started,
		"State":          object{"Name": state, "Code": stateCodes[state]},
		"Placement":      object{"AvailabilityZone": i.zone},
		"Tags":           tags(i.tags),
		"RootDeviceName": "/dev/xvda",
		"RootDeviceType": "ebs",
		"CpuOptions":     object{"CoreCount": 1, "ThreadsPerCore": 2},
		"MetadataOptions": object{
			"HttpTokens": cmp.Or(i.asked.MetadataOptions.HTTPTokens, "optional"),
			"State":      "applied",
		},
	}

	if i.asked.InstanceMarketOptions.MarketType != "" {
		o["InstanceLifecycle"] = "spot"
	}
	if i.code != "" {
		o["StateReason"] = object{"Code": i.code, "Message": i.code + ": " + i.reason}
	}

	if state == "terminated" {
		return o
	}

	private, public := i.run.addresses()
	o["PrivateIpAddress"] = cmp.Or(private, i.private)
	o["VpcId"] = i.subnet.vpc
	o["SubnetId"] = i.subnet.id
	if state == "running" && (i.hasPublic || a.elastic(i) != "") {
		o["PublicIpAddress"] = cmp.Or(a.elastic(i), public, i.public)
	}

	var groups, disks []object
	for _, g := range i.groups {
		groups = append(groups, object{"GroupId": g.id, "GroupName": g.name})
	}

	for _, v := range a.volumes {
		if v.at == i {
			disks = append(disks, object{"DeviceName": v.device, "Ebs": object{
				"VolumeId": v.id, "Status": a.attachment(v), "DeleteOnTermination": v.ends, "AttachTime": v.attached,
			}})
		}
	}

	o["SecurityGroups"] = groups
	o["BlockDeviceMappings"] = disks
	return o
}

type describeInstances struct {
	query
	InstanceIDs []string
}

// describeInstances lists the instances that match a request. It first updates the instances whose machines have shut
// down.
func (a *account) describeInstances(in describeInstances) (object, error) {
	for _, id := range in.InstanceIDs {
		if _, err := a.instance(id); err != nil {
			return nil, err
		}
	}

	var all []object
	a.noticePowerOffs()

	listed := a.nextList()
	for _, i := range a.instances {
		fits, err := in.match(i.tags, func(filter string) ([]string, bool) {
			value, known := map[string]string{
				"instance-id":         i.id,
				"instance-state-name": a.state(i),
				"client-token":        i.token,
				"availability-zone":   i.zone,
			}[filter]
			return []string{value}, known
		})
		if err != nil {
			return nil, err
		}

		if listed(i.made, fits) && !a.forgotten(i) && (in.InstanceIDs == nil || slices.Contains(in.InstanceIDs, i.id)) {
			all = append(all, a.reservation(i))
		}
	}

	all, next, err := a.page(in.query, all)
	return object{"Reservations": all, "NextToken": next}, err
}

// findInstance returns the instance with an ID, or an API error if it does not exist, is not visible yet or is no
// longer listed.
func (a *account) instance(id string) (*instance, error) {
	for _, i := range a.instances {
		if i.id == id && a.seen(i.made) && !a.forgotten(i) {
			return i, nil
		}
	}
	return nil, refuse("InvalidInstanceID.NotFound", "The instance ID '%s' does not exist", id)
}

type instanceIDs struct{ InstanceIDs []string }

func (a *account) terminateInstances(in instanceIDs) (object, error) {
	return a.change("TerminatingInstances", in, func(i *instance, _ string) error {
		a.end(i, "Client.UserInitiatedShutdown", "User initiated shutdown")
		return nil
	})
}

func (a *account) startInstances(in instanceIDs) (object, error) {
	return a.change("StartingInstances", in, func(i *instance, state string) error {
		switch state {
		case "pending", "running":
			return nil
		case "stopped":
			i.stopped = time.Time{}
			i.started = time.Now()
			i.code = ""
			i.public = a.nextPublic()
			i.run.start()
			return nil
		}

		return refuse("IncorrectInstanceState", "The instance '%s' is not in a state from which it can be started.",
			i.id)
	})
}

// changeInstances calls do for each instance of a request, with its current state, and stops at the first error. The
// response lists the previous and the new states under the member resultName.
func (a *account) change(set string, in instanceIDs, do func(i *instance, state string) error) (object, error) {
	var all []object
	for _, id := range in.InstanceIDs {
		i, err := a.instance(id)
		if err != nil {
			return nil, err
		}

		before := a.state(i)
		if err := do(i, before); err != nil {
			return nil, err
		}

		now := a.state(i)
		all = append(all, object{
			"InstanceId":    i.id,
			"PreviousState": object{"Name": before, "Code": stateCodes[before]},
			"CurrentState":  object{"Name": now, "Code": stateCodes[now]},
		})
	}

	return object{set: all}, nil
}

// terminate terminates an instance and removes its machine. Its elastic address is released immediately, and its
// volumes are released when it has shut down.
func (a *account) end(i *instance, code, reason string) {
	if !i.ended.IsZero() {
		return
	}

	i.ended = time.Now()
	i.code = code
	i.reason = reason
	i.run.remove()

	for _, x := range a.addresses {
		if x.at == i {
			x.at = nil
		}
	}
}

// stop stops an instance and its machine. The instance is stopped as soon as the machine is, without the delay
// a.Shutdown.
func (a *account) stop(i *instance, code, reason string) {
	i.stopped = time.Now().Add(-ms(a.Shutdown))
	i.code = code
	i.reason = reason
	i.run.stop()
}

// handlePowerOff stops or terminates an instance after a shutdown from inside, depending on its shutdown behavior (user
// guide, "Change instance initiated shutdown behavior").
func (a *account) powerOff(i *instance) {
	const code, reason = "Client.InstanceInitiatedShutdown", "Instance initiated shutdown"
	if i.onShutdown == "terminate" {
		a.end(i, code, reason)
		return
	}
	a.stop(i, code, reason)
}

// detectPowerOffs calls handlePowerOff for each live instance whose machine has shut down by itself.
func (a *account) noticePowerOffs() {
	for _, i := range a.instances {
		if a.alive(i) && i.run.poweredOff() {
			a.powerOff(i)
		}
	}
}

// getConsoleOutput returns the last 64 KB of an instance's console. For an instance without a machine, it returns a
// login prompt once the instance has booted.
func (a *account) getConsoleOutput(in struct{ InstanceID string }) (object, error) {
	i, err := a.instance(in.InstanceID)
	if err != nil {
		return nil, err
	}

	text := i.run.console()
	if _, isData := i.run.(noMachine); isData && a.state(i) != "pending" {
		text = i.id + " login:\r\n"
	}

	text = text[max(0, len(text)-64<<10):]
	return object{"InstanceId": i.id, "Output": base64.StdEncoding.EncodeToString([]byte(text))}, nil
}
