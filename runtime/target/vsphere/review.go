package vsphere

import (
	"context"
	"net/netip"
	"slices"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/cloud"
)

var _ target.Reviewer = (*Handler)(nil)

// The properties of a template that say whether its clones can be reached.
const (
	propCards = "summary.config.numEthernetCards"
	propTools = "guest.toolsVersionStatus2"
)

// Review says that no firewall is created, and what would keep the clones of the template from getting an address.
func (h *Handler) Review(ctx context.Context, m target.Spec) (review target.Review, err error) {
	const op = "review the template"
	s, err := h.machineSettings(op, m)
	if err != nil {
		return review, err
	}

	firewall, err := cloud.FirewallOf(m.Properties)
	if err != nil {
		return review, classifyError(op, m, err)
	}

	open := i18n.Text("no firewall is made in vSphere: the machines are in the networks of their template, with its open ports")
	if !slices.ContainsFunc(firewall.Allow, func(from netip.Prefix) bool { return from.Bits() == 0 }) {
		open = i18n.Textf("%s; %s has no effect", open, target.AllowKey)
	}

	review.Cautions = []i18n.Text{open}
	var template object
	err = h.withSession(ctx, s, func(c *client) error {
		var p placement
		if err = c.resolveSource(ctx, s, &p); err == nil {
			template, err = c.getObject(ctx, p.template, propCards, propTools)
		}
		return err
	})

	if template.text(propCards) == "0" {
		review.Refusals = []i18n.Text{
			i18n.Textf("the template %s has no network card; add one in a network with DHCP", s.template),
		}
	}

	if template.text(propTools) == "guestToolsNotInstalled" { // also if it has not run since its import
		review.Cautions = append(review.Cautions, i18n.Textf("vSphere has seen no guest tools in the template "+
			"%s; without open-vm-tools, machines get no user data and report no address", s.template))
	}

	return review, classifyError(op, m, err)
}
