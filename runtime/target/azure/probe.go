package azure

import (
	"context"
	"strings"

	"github.com/Azure/azure-sdk-for-go/sdk/resourcemanager/compute/armcompute/v7"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
)

// Probe checks the account, the network, the size, the image and the quotas. It changes nothing. An account with
// permissions on only one resource group cannot read what belongs to the subscription, but it can still create
// machines.
func (h *Handler) Probe(ctx context.Context, properties map[string]string) error {
	const op = "probe Azure"
	ctx = withRetries(ctx)

	spec := target.Spec{Properties: properties}
	az, err := h.newSession(op, spec)
	if err == nil {
		_, err = az.candidateGroups(ctx)
	}

	// The quotas are checked last, because callers continue after an exhausted quota.
	for _, check := range []func(context.Context) error{az.probeServices, az.probeNetwork, az.probeMachine} {
		if err == nil {
			err = unlessForbidden(check(ctx))
		}
	}

	return classifyError(op, spec, err)
}

// probeServices checks that the subscription is registered for the services. A new subscription is not.
func (az session) probeServices(ctx context.Context) error {
	for _, namespace := range []string{"Microsoft.Compute", "Microsoft.Network"} {
		p, err := az.resources.NewProvidersClient().Get(ctx, namespace, nil)
		if err != nil {
			return err
		}
		if equalFold(p.RegistrationState, "NotRegistered") || equalFold(p.RegistrationState, "Unregistered") {
			return i18n.Errorf("%w %s", errUnregistered, namespace)
		}
	}

	return nil
}

// probeNetwork checks the network and the security group of the user. Names in the group of an application are left
// to Review, which knows the application.
func (az session) probeNetwork(ctx context.Context) error {
	for _, name := range []*string{&az.vnet, &az.securityGroup} {
		if az.settings.group == "" && !strings.HasPrefix(*name, "/") {
			*name = ""
		}
	}
	_, err := az.readUserNetwork(ctx)
	return err
}

// probeMachine checks that the size and the image exist and fit together, and that the quotas have room for one
// machine.
func (az session) probeMachine(ctx context.Context) error {
	s, err := az.readSize(ctx)
	if unlessForbidden(err) != nil {
		return err
	}

	image, err := az.readImage(ctx)
	if unlessForbidden(err) != nil {
		return err
	}

	if err := az.checkCompatible(s, image); err != nil {
		return err
	}

	quotas, err := az.listQuotas(ctx)
	if err != nil {
		return err
	}

	return checkRoom(quotas, s)
}

// checkCompatible returns an error if Azure would refuse the virtual machine. Otherwise that would only show when its
// address and volumes already cost money.
func (s settings) checkCompatible(z size, i imageFacts) error {
	unfit := func(format i18n.Text, a ...any) error {
		return i18n.Errorf("%w: %s", errIncompatible, i18n.Textf(format, a...))
	}
	switch {
	case z.processor != "" && i.processor != "" && z.processor != i.processor:
		return unfit("%s has the architecture %s, and %s is for %s", s.size, z.processor, keyImage, i.processor)
	case z.generations != "" && !strings.Contains(z.generations, i.generation):
		return unfit("%s boots images of the generation %s, and %s is of %s", s.size, z.generations, keyImage,
			i.generation)
	case i.needsPurchase:
		return unfit("%s needs a purchase plan, which is not supported", keyImage)
	case s.systemGB > 0 && s.systemGB < i.gb:
		return unfit("%s is %d, and the image needs %d GB", keySystemSize, s.systemGB, i.gb)
	case z.disks > 0 && len(s.volumes) > z.disks:
		return unfit("%s takes %d volumes, not %d", s.size, z.disks, len(s.volumes))
	}

	for _, v := range s.volumes {
		switch {
		case strings.EqualFold(v.kind, string(armcompute.DiskStorageAccountTypesUltraSSDLRS)):
			return unfit("the volume %s is of the type %s, which machines are not enabled for", v.key, v.kind)
		case z.noPremium && strings.HasPrefix(strings.ToLower(v.kind), "premium"):
			return unfit("%s takes no premium storage, and the volume %s is of the type %s", s.size, v.key, v.kind)
		}
	}

	return nil
}
