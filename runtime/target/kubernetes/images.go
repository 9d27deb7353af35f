package kubernetes

import (
	"context"
	"strings"

	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/kubernetes/kubeapi"
)

// labelProcessor is the node label in which the kubelet reports the CPU architecture, as a GOARCH value.
const labelProcessor = "kubernetes.io/arch"

// fullImageName returns the name of an image with the registry that Docker implies (splitDockerDomain of
// distribution/reference). CRI-O 1.34 refuses a short name if it searches several registries.
func fullImageName(image string) string {
	switch first, _, nested := strings.Cut(image, "/"); {
	case !nested:
		return "docker.io/library/" + image
	case strings.ContainsAny(first, ".:") || first == "localhost" || first != strings.ToLower(first):
		return image
	}
	return "docker.io/" + image
}

// shortImageName is the inverse of fullImageName.
func shortImageName(image string) string {
	return strings.TrimPrefix(strings.TrimPrefix(image, "docker.io/"), "library/")
}

// SystemImage returns the name that a pod uses for the image that a target chooses. Only Debian gets its full name,
// because any other image may come from the registries that the nodes search.
func SystemImage(image string) string {
	if strings.HasPrefix(image, "debian:") {
		return fullImageName(image)
	}
	return image
}

// Processors returns the CPU architectures of the nodes that a target may use, or nil if the user may not read nodes.
func (h *Handler) Processors(ctx context.Context, properties map[string]string) (all []string, err error) {
	s := target.Spec{Properties: properties}
	err = h.withClient("check the cluster", s, func(c *kubeapi.Client) error {
		b, err := newBlueprint(s)
		if err != nil {
			return err
		}

		r := review{}
		r.nodes, err = listIfAllowed[kubeapi.Node](ctx, c)
		for _, n := range r.eligibleNodes(b.nodeSelector) {
			all = append(all, n.Labels[labelProcessor])
		}

		return err
	})

	return all, err
}
