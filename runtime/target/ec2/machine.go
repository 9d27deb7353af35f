package ec2

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/ec2"
	"github.com/aws/aws-sdk-go-v2/service/ec2/types"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/runtime/target"
)

// pollInterval is the time after which an instance has probably reached its next state.
const pollInterval = 2 * time.Second

// phaseByState maps the states of an instance to phases (user guide, "Instance lifecycle"). A terminated instance is
// still listed for an hour.
var phaseByState = map[types.InstanceStateName]target.Phase{
	types.InstanceStateNamePending:      target.Creating,
	types.InstanceStateNameRunning:      target.Running,
	types.InstanceStateNameStopping:     target.Stopped,
	types.InstanceStateNameStopped:      target.Stopped,
	types.InstanceStateNameShuttingDown: target.Deleting,
	types.InstanceStateNameTerminated:   target.Absent,
}

func phaseOf(i types.Instance) target.Phase {
	if i.State == nil {
		return target.Unknown
	}
	return phaseByState[i.State.Name]
}

// Create launches the instance of a machine, or returns the instance that it already has.
func (h *Handler) Create(ctx context.Context, s target.Spec) (target.Machine, error) {
	none := target.Machine{Key: s.Key}
	c, err := h.openSession(ctx, "create the machine", s)
	if err == nil && strings.Count(s.Key.Scope, "/") > 1 {
		err = errNested
	}

	if err != nil {
		return none, c.classifyError(err)
	}

	found, terminated, err := c.findInstance(ctx)
	if err != nil {
		return none, c.classifyError(err)
	}

	if found == nil {
		if found, err = c.launch(ctx, terminated); err != nil {
			return none, c.classifyError(err)
		}
	}

	if phaseOf(*found) == target.Deleting {
		return none, c.classifyError(errDeleting)
	}

	return c.toMachine(*found), nil
}

// findInstance returns the live instance of the machine, or nil if there is none, and its terminated instances.
func (c *session) findInstance(ctx context.Context) (found *types.Instance, terminated []types.Instance, err error) {
	all, err := c.listInstances(ctx, newFilter("tag:"+target.LabelToken, c.spec.Key.Token()))
	if err == nil && len(all) == 0 && c.spec.ID != "" { // its labels may have been removed
		all, err = c.listInstances(ctx, newFilter("instance-id", c.spec.ID))
	}

	for _, i := range all {
		if k, labelled := target.KeyOf(labelsOf(i.Tags)); labelled && k != c.spec.Key {
			continue
		}

		if phaseOf(i) == target.Absent {
			terminated = append(terminated, i)
			continue
		}

		if found == nil || phaseOf(*found) == target.Deleting {
			found = &i
		}
	}

	return found, terminated, err
}

// awaitInstance is like findInstance, but retries for a while if the instance is missing. A new instance can be in one
// response and missing from the next (developer guide, "Eventual consistency").
func (c *session) awaitInstance(ctx context.Context) (found *types.Instance, terminated []types.Instance, err error) {
	const repeats = 4
	for n := 0; ; n++ {
		found, terminated, err = c.findInstance(ctx)
		known := slices.ContainsFunc(terminated, func(i types.Instance) bool { return *i.InstanceId == c.spec.ID })
		if err != nil || found != nil || known || n == repeats {
			return found, terminated, err
		}

		if err := retry.Sleep(ctx, c.handler.consistencyDelay/repeats); err != nil {
			return nil, nil, err
		}
	}
}

// launch requests the instance. Its client token makes sure that there is only one (developer guide, "Ensuring
// idempotency"). A token stays used for a day, long after its instance has left the lists. So each token belongs to one
// deployment, and when its instance has terminated, the next token of a fixed series is used.
func (c *session) launch(ctx context.Context, terminated []types.Instance) (*types.Instance, error) {
	in, err := c.launchRequest(ctx, false)
	if err != nil {
		return nil, err
	}

	series := c.spec.Key.Token()
	if began := c.spec.Origin.Began; !began.IsZero() {
		series += fmt.Sprintf("-%d", began.Unix())
	}

	for n := range 100 {
		token := fmt.Sprintf("%s-%d", series, n)
		if slices.ContainsFunc(terminated,
			func(i types.Instance) bool { return aws.ToString(i.ClientToken) == token }) {
			continue
		}

		in.ClientToken = aws.String(token)

		if found, err := c.launchWithToken(ctx, in); err != nil || found != nil {
			return found, err
		}
	}

	return nil, i18n.Errorf("too many instances of this machine ended")
}

// launchWithToken sends one request, and returns its instance. It returns nil if the instance of the request's token
// has terminated.
func (c *session) launchWithToken(ctx context.Context, in *ec2.RunInstancesInput) (*types.Instance, error) {
	var out *ec2.RunInstancesOutput
	run := func() (err error) {
		out, err = c.runInstance(ctx, in)
		return err
	}

	var err error
	if c.ownsFirewall() {
		err = c.retryUntilConsistent(ctx, run)
	} else {
		err = run()
	}

	switch {
	case codeOf(err) == tokenMismatch:
		return c.awaitEarlierLaunch(ctx)
	case codeOf(err) == "IdempotentInstanceTerminated":
		return nil, nil
	case err != nil || len(out.Instances) != 1 || phaseOf(out.Instances[0]) == target.Absent:
		return nil, err
	}

	return &out.Instances[0], nil
}

// awaitEarlierLaunch waits for the instance of an earlier request with different user data, and returns nil if it does
// not appear. That instance is either too new to be listed, or terminated long ago. The wait is long, because giving up
// too early would create the machine twice.
func (c *session) awaitEarlierLaunch(ctx context.Context) (found *types.Instance, err error) {
	const rounds = 12
	for n := 0; n < rounds && found == nil && err == nil; n++ {
		found, _, err = c.awaitInstance(ctx)
	}
	return found, err
}

// runInstance starts an instance. It falls back to on-demand if there is no spare capacity for a spot instance. Both
// attempts have the same token, because only a successful request uses it up.
func (c *session) runInstance(ctx context.Context, in *ec2.RunInstancesInput) (*ec2.RunInstancesOutput, error) {
	if c.spot != "false" {
		spot := *in
		spot.InstanceMarketOptions = &types.InstanceMarketOptionsRequest{MarketType: types.MarketTypeSpot}
		out, err := c.api.RunInstances(ctx, &spot)
		if c.spot == "only" || !slices.Contains(noSpotCodes, codeOf(err)) {
			return out, err
		}
	}

	return c.api.RunInstances(ctx, in)
}

// toMachine converts an instance to the state of a machine.
func (c *session) toMachine(i types.Instance) target.Machine {
	m := target.Machine{
		Key:     c.spec.Key,
		ID:      aws.ToString(i.InstanceId),
		Phase:   phaseOf(i),
		Address: cmp.Or(aws.ToString(i.PublicIpAddress), aws.ToString(i.PrivateIpAddress)),
	}

	if i.StateReason != nil && m.Phase != target.Running {
		m.Reason = aws.ToString(i.StateReason.Message)
	}

	return m
}

// Observe returns the state of a machine. If its instance is gone but has left a volume that should have been deleted,
// the machine is Failing.
func (h *Handler) Observe(ctx context.Context, s target.Spec) (target.Machine, error) {
	none := target.Machine{Key: s.Key, ID: s.ID}

	c, err := h.openSession(ctx, "look at the machine", s)
	if err != nil {
		return none, err
	}

	scan := c.findInstance
	if s.ID != "" { // retry, because a manager treats an absent machine as lost
		scan = c.awaitInstance
	}

	found, terminated, err := scan(ctx)
	left := ""
	if err == nil && found == nil && len(terminated) > 0 {
		left, err = c.findOrphanedVolume(ctx)
	}

	switch {
	case err != nil:
		return none, c.classifyError(err)
	case found != nil:
		return c.toMachine(*found), nil
	case left != "":
		none.Phase = target.Failing
		none.Reason = "its instance is gone, its volume " + left + " is not"
		return none, nil
	}

	none.Phase = target.Absent

	for _, i := range terminated {
		if *i.InstanceId == s.ID { // otherwise it is an earlier instance, and the next may not be visible yet
			none.Reason = cmp.Or(c.toMachine(i).Reason, "it was terminated")
		}
	}

	return none, nil
}

// Advance starts a stopped instance, or attaches the elastic address and the volumes to a running one. It returns
// whether the machine is ready, and otherwise when to observe it again.
func (h *Handler) Advance(
	ctx context.Context, s target.Spec, seen target.Machine,
) (done bool, again time.Duration, err error) {
	c, err := h.openSession(ctx, "set up the machine", s)
	if err != nil {
		return false, 0, err
	}

	i, _, err := c.findInstance(ctx)
	switch {
	case err != nil:
	case i == nil: // Observe decides whether it is not visible yet or gone
	case i.State != nil && i.State.Name == types.InstanceStateNameStopped:
		_, err = c.api.StartInstances(ctx, &ec2.StartInstancesInput{InstanceIds: []string{*i.InstanceId}})
	case phaseOf(*i) == target.Running:
		// The caller keeps the address that it saw, so that must be the final address.
		done, err = c.finishSetup(ctx, *i)
		done = done && seen.Address == c.toMachine(*i).Address
	}

	return done && err == nil, pollInterval, c.classifyError(err)
}

// finishSetup makes the next change that a running instance needs. It returns true if nothing was left to do.
func (c *session) finishSetup(ctx context.Context, i types.Instance) (bool, error) {
	if c.elasticIP != "" && aws.ToString(i.PublicIpAddress) != c.elasticIP {
		return false, c.associateAddress(ctx, *i.InstanceId)
	}

	for _, v := range c.volumes {
		if done, err := c.attachVolume(ctx, i, v); !done || err != nil {
			return false, err
		}
	}

	return true, nil
}

// associateAddress gives the elastic address to the instance. It never takes the address from another instance.
func (c *session) associateAddress(ctx context.Context, id string) error {
	out, err := c.api.DescribeAddresses(ctx, &ec2.DescribeAddressesInput{PublicIps: []string{c.elasticIP}})
	if err != nil || len(out.Addresses) == 0 || aws.ToString(out.Addresses[0].InstanceId) == id {
		return err
	}

	_, err = c.api.AssociateAddress(ctx, &ec2.AssociateAddressInput{
		AllocationId:       out.Addresses[0].AllocationId,
		InstanceId:         aws.String(id),
		AllowReassociation: aws.Bool(false),
	})

	return err
}

// Destroy terminates the instance, and deletes the volumes that are not kept. The elastic address stays in the account,
// because the user allocated it.
func (h *Handler) Destroy(ctx context.Context, s target.Spec) error {
	c, err := h.openSession(ctx, "destroy the machine", s)
	if err != nil {
		return err
	}

	found, _, err := c.awaitInstance(ctx) // a process may have died right after its request
	if err == nil {
		err = c.releaseVolumes(ctx) // first, because only a remaining instance causes a retry after a failure
	}
	if err == nil && found != nil && phaseOf(*found) != target.Deleting {
		_, err = c.api.TerminateInstances(ctx, &ec2.TerminateInstancesInput{InstanceIds: []string{*found.InstanceId}})
	}

	return c.classifyError(err)
}

// List returns the machines whose instances have the labels of a domain (TG-140).
func (h *Handler) List(ctx context.Context, properties map[string]string, domain string) ([]target.Machine, error) {
	c, err := h.openRetryingSession(ctx, "list the machines", target.Spec{Properties: properties})
	if err != nil {
		return nil, err
	}

	found, err := c.listInstances(ctx, domainFilter(domain))
	if err != nil {
		return nil, c.classifyError(err)
	}

	var all []target.Machine
	for _, i := range found {
		own := labelsOf(i.Tags)
		key, ours := target.KeyOf(own)
		if ours && phaseOf(i) != target.Absent {
			m := c.toMachine(i)
			m.Key = key
			m.Origin = target.OriginOf(own)
			all = append(all, m)
		}
	}

	return all, nil
}
