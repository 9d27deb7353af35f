package azure

import (
	"context"
	"encoding/json"
	"errors"
	"os/exec"
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
)

// subscription is a subscription that the user has logged in to with az.
type subscription struct {
	ID, Name, TenantID, State, CloudName string
	IsDefault                            bool
}

// runCLI runs az, the command of Azure, and decodes its output.
func runCLI(ctx context.Context, result any, arguments ...string) error {
	cmd := exec.CommandContext(ctx, "az", append(arguments, "--output", "json")...)
	cmd.WaitDelay = time.Second // az leaves a process behind for its telemetry

	out, err := cmd.Output()
	if exit, ok := errors.AsType[*exec.ExitError](err); ok && len(exit.Stderr) > 0 {
		return errors.New(strings.TrimSpace(string(exit.Stderr)))
	}

	if err != nil && !errors.Is(err, exec.ErrWaitDelay) {
		return err
	}

	return json.Unmarshal(out, result)
}

// listSubscriptions returns the subscriptions in the public cloud that az knows, starting with its default one.
func listSubscriptions(ctx context.Context) (list []subscription, err error) {
	err = runCLI(ctx, &list, "account", "list")
	list = slices.DeleteFunc(list, func(s subscription) bool {
		return s.CloudName != "AzureCloud" || s.State == "Disabled"
	})
	switch {
	case ctx.Err() != nil:
		return nil, ctx.Err()
	case errors.Is(err, exec.ErrNotFound):
		return nil, i18n.Errorf("%w: %w", errLogin, errNoCLI)
	case err != nil:
		return nil, i18n.Errorf("%w: %w", errLogin, err)
	case len(list) == 0:
		return nil, errLogin
	}

	if i := slices.IndexFunc(list, func(s subscription) bool { return s.IsDefault }); i > 0 {
		list[0], list[i] = list[i], list[0]
	}

	return list, nil
}

// configuredLocation returns the default location of az, or "" if it has none.
func configuredLocation(ctx context.Context) string {
	var setting struct{ Value string }
	_ = runCLI(ctx, &setting, "config", "get", "defaults.location") // it fails for a setting that is missing
	return regionName(setting.Value)
}
