package ssh

import (
	"context"
	"strings"

	"github.com/roboconf/workbench/internal/shellword"
)

// listOffered is a script that prints each argument that is an installed package, or in the lists of apt (apt-cache(8),
// show).
const listOffered = `for name; do ! apt-cache show -- "$name" 2>/dev/null | grep -q '^Version:' || echo " $name"; done`

// OfferedPackages filters Debian packages down to the ones that apt knows on a host. It returns all of them if the host
// cannot be asked. It changes nothing.
func (h *Handler) OfferedPackages(
	ctx context.Context, properties map[string]string, id string, packages []string,
) []string {
	s, _ := h.readSettings(properties) // Inspect reports errors
	for _, on := range s.hosts {
		if on.ID() != id {
			continue
		}

		c, err := h.connect(ctx, s, on)
		if err != nil {
			break
		}

		command := shellword.Remote(append([]string{"sh", "-c", listOffered, "sh"}, packages...)...)
		if text, err := c.run(ctx, command, nil); err == nil {
			return strings.Fields(text)
		}
	}

	return packages
}
