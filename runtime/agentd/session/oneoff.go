package session

import (
	"bufio"
	"context"
	"encoding/json"
	"io"
	"os"
	"slices"

	"github.com/roboconf/workbench/internal/execwire"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/plugin/relay"
	"github.com/roboconf/workbench/runtime/plugin/service"
)

// exportContext sends the context of an instance, for the helper of a one-off container.
func (h *helper) exportContext(dir, path string) (code int, err error) {
	instance, err := queryAgent(dir, path)
	if err != nil {
		return execwire.ExportFailed, err
	}

	text, err := json.Marshal(newLookupResponse(instance, nil))
	if err != nil {
		return execwire.ExportFailed, err
	}

	if err := h.Send(execwire.Ready, nil); err != nil {
		return execwire.ExportFailed, err
	}

	return 0, h.Send(execwire.Output, text)
}

// serveOneOff reads the context of a service and the options of the user from in, and then serves a command.
func serveOneOff(ctx context.Context, command []string, in io.Reader, out io.Writer) {
	buffered := bufio.NewReader(in)
	setup, options, err := execwire.ReadOneOff(buffered)

	serve(ctx, buffered, out, func(ctx context.Context, h *helper) (int, error) {
		if err != nil {
			return 0, err
		}
		return h.runOneOff(ctx, setup, options, command)
	})
}

// runOneOff prepares this container as the agent of the service would, and runs a command in it.
func (h *helper) runOneOff(
	ctx context.Context, setup execwire.OneOffSetup, options execwire.OneOffOptions, command []string,
) (code int, err error) {
	var exported lookupResponse
	if err := json.Unmarshal(setup.Context, &exported); err != nil {
		return 0, err
	}

	instance := exported.execContext()
	instance.Env = replaceImageEnv(instance.Env, setup.OldImageEnv, setup.ImageEnv)

	if err := instance.CreateFiles(); err != nil {
		return exitCannotRun, err
	}

	for port, to := range instance.Localhost {
		// The relay lasts as long as the container.
		if err := new(relay.Relay).Forward(port, to); err != nil {
			return exitCannotRun, i18n.Errorf("relay localhost:%d to %s: %w", port, to, err)
		}
	}

	stopBalancer, err := h.startBalancer(instance.Pools)
	if err != nil {
		return exitCannotRun, err
	}
	defer stopBalancer()

	if name, err := os.Hostname(); err == nil && slices.Contains(instance.Env, "HOSTNAME="+exported.Hostname) {
		instance.Env = withVariable(instance.Env, "HOSTNAME="+name)
	}

	instance, err = applyOptions(instance, options.Options)
	if err != nil {
		return exitCannotRun, err
	}

	entrypoint := instance.Args[:min(setup.EntrypointLength, len(instance.Args))]
	if options.OnlyWrapper && !isWrapper(instance, entrypoint) {
		options.Entrypoint = new("")
	}

	args := oneOffArguments(instance, setup.EntrypointLength, options.Entrypoint, command)
	if len(args) == 0 {
		return exitNotFound, i18n.Errorf("there is no command to run")
	}

	h.info, err = json.Marshal(execwire.Info{ReadOnly: setup.ReadOnly})
	if err != nil {
		return 0, err
	}

	return h.runCommand(ctx, instance, options.Size, args)
}

// replaceImageEnv returns the variables of a service as they would be with another image. Those that its recipe has set
// keep their values.
func replaceImageEnv(env, previous, next []string) []string {
	result := slices.Clone(next)
	for _, variable := range env {
		if !slices.Contains(previous, variable) {
			result = withVariable(result, variable)
		}
	}

	return result
}

// oneOffArguments returns the program and the arguments of a one-off command, by the rules of docker run: a command
// replaces the command of the service and follows its entry point, and another entry point also drops that command.
func oneOffArguments(
	instance service.ExecContext, entrypointLength int, entrypoint *string, command []string,
) []string {
	switch {
	case entrypoint != nil && *entrypoint == "":
		return command
	case entrypoint != nil:
		return slices.Concat([]string{*entrypoint}, command)
	case len(command) == 0:
		return instance.Args
	}

	return slices.Concat(instance.Args[:min(entrypointLength, len(instance.Args))], command)
}
