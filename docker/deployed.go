package docker

import (
	"context"
	"os"
	"slices"

	"github.com/moby/moby/client"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
)

// Deployed is an application that has containers, as their labels describe it.
type Deployed struct {
	Domain, App string
	Owner       Owner
}

// DeployedBy returns the applications for which a user of this host has containers. owner is an Owner.ID.
func (e *Engine) DeployedBy(ctx context.Context, owner string) ([]Deployed, error) {
	filters := client.Filters{}.Add("label", target.LabelToken).Add("label", labelOwner+"="+owner)
	found, err := e.api.ContainerList(ctx, client.ContainerListOptions{All: true, Filters: filters})
	if err != nil {
		return nil, i18n.Errorf("list the containers: %w", err)
	}

	thisHost, _ := os.Hostname() // without a name, the label is missing too

	var list []Deployed
	for _, c := range found.Items {
		key, ours := target.KeyOf(c.Labels)
		deployed := Deployed{Domain: key.Domain, App: key.App, Owner: ownerOf(c.Labels)}
		manager := c.Labels[target.LabelManager] // empty in a lab
		isFromThisHost := manager == "" || manager == thisHost
		isOwn := ours && deployed.Owner.ID == owner && isFromThisHost

		if isOwn && !slices.Contains(list, deployed) {
			list = append(list, deployed)
		}
	}

	return list, nil
}
