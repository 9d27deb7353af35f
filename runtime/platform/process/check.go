package process

import (
	"context"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/platform"
)

// Check always succeeds, because processes need nothing but this host.
func (p provider) Check(context.Context, platform.Check) (i18n.Text, []api.Requirement) {
	return "processes of this host", []api.Requirement{{Name: "this host", Found: "nothing else is needed"}}
}
