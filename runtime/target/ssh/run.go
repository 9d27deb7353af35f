package ssh

import (
	"context"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
)

// Run runs a shell script on the first host of a target, as root if the account may become root. It returns the output.
func (h *Handler) Run(
	ctx context.Context, properties map[string]string, script string, arguments ...string,
) (string, error) {
	const op = "run a script on the host"
	s, r := h.readSettings(properties)
	if err := r.Err(i18n.Key(op), ""); err != nil {
		return "", err
	}

	c, err := h.connect(ctx, s, s.hosts[0])
	if err != nil {
		return "", classifyError(op, target.Spec{}, err)
	}

	text, err := c.runScript(ctx, s, nil, "shift 2\nprintf '"+outputMark+"'\n"+script, "run", arguments...)
	_, text, _ = strings.Cut(text, outputMark)
	return text, classifyError(op, target.Spec{}, err)
}
