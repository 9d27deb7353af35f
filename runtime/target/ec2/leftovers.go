package ec2

import (
	"context"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/ec2/types"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
)

// Leftovers returns the detached volumes and the security groups that no machine uses (TG-143).
func (h *Handler) Leftovers(
	ctx context.Context, properties map[string]string, domain string,
) ([]target.Leftover, error) {
	c, err := h.openRetryingSession(ctx, "look for leftovers", target.Spec{Properties: properties})
	if err != nil {
		return nil, err
	}

	disks, err := c.listVolumes(ctx, domainFilter(domain), newFilter("status", string(types.VolumeStateAvailable)))
	if err != nil {
		return nil, c.classifyError(err)
	}

	machines, err := h.List(ctx, properties, domain)
	if err != nil {
		return nil, err
	}

	used := map[target.Key]bool{}
	for _, m := range machines {
		used[m.Key] = true
	}

	var all []target.Leftover
	for _, d := range disks {
		own := labelsOf(d.Tags)
		if key, ours := target.KeyOf(own); ours && !used[key] {
			all = append(all, target.Leftover{
				Key:     key,
				Origin:  target.OriginOf(own),
				Kind:    "volume",
				ID:      aws.ToString(d.VolumeId),
				Created: aws.ToTime(d.CreateTime),
				Kept:    own[labelKeep] == "true",
			})
		}
	}

	groups, err := c.unusedGroups(ctx, domain, machines)
	return append(all, groups...), c.classifyError(err)
}

// Remove deletes a leftover. It does not touch a resource that lacks the labels of the leftover's key.
func (h *Handler) Remove(ctx context.Context, properties map[string]string, l target.Leftover) error {
	op := i18n.Textf("remove the %s %s", i18n.FromKey(l.Kind), l.ID)
	c, err := h.openSession(ctx, op, target.Spec{Key: l.Key, Properties: properties})
	if err != nil {
		return err
	}

	if l.Kind == kindGroup {
		return c.classifyError(c.removeGroup(ctx, l.ID))
	}

	found, err := c.listVolumes(ctx, newFilter("volume-id", l.ID), newFilter("tag:"+target.LabelToken, l.Key.Token()))
	if err == nil && len(found) > 0 {
		err = c.deleteVolume(ctx, l.ID)
	}

	return c.classifyError(err)
}
