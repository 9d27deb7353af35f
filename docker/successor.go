package docker

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"slices"
	"strings"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/runtime/target"
)

// The container of a successor (model.DockerSuccessor) belongs to a temporary replica first, and to the original
// machine afterwards. An engine cannot change labels, host names or aliases, so the container has those of the original
// from the start. Only its name says which machine it is now.

// labelSuccessor holds the path of the temporary replica as which a container was created.
var labelSuccessor = strings.TrimPrefix(model.DockerSuccessor, model.DockerLabelPrefix)

// isSuccessor reports whether the container of spec will become the next container of its original.
func (s machineSettings) isSuccessor(spec target.Spec) bool {
	return spec.SurgeOf != "" && s.runsImage() && s.labels[labelSuccessor] == spec.Key.Scope
}

// asLabelled returns the machine that a new container is labelled as. For a successor, that is its original.
func (s machineSettings) asLabelled(spec target.Spec) target.Spec {
	if s.isSuccessor(spec) {
		spec.Key.Scope = spec.SurgeOf
		spec.SurgeOf = ""
	}

	return spec
}

// machineKeyOf returns the key of the machine that a container with the given labels and names belongs to. It returns
// false for other containers.
func machineKeyOf(labels map[string]string, names ...string) (target.Key, bool) {
	key, isMachine := target.KeyOf(labels)

	temporary := key
	temporary.Scope = labels[labelSuccessor]
	isTemporaryName := func(name string) bool { return strings.TrimPrefix(name, "/") == temporary.Name(maxNameLength) }
	if temporary.Scope != "" && slices.ContainsFunc(names, isTemporaryName) {
		return temporary, isMachine
	}

	return key, isMachine
}

// labelledKey returns the key in the labels of the container. It differs from c.key while a successor is temporary.
func (c machineContainer) labelledKey() target.Key {
	if key, isMachine := target.KeyOf(c.Config.Labels); isMachine {
		return key
	}

	return c.key
}

// takeOverSuccessor makes the container of spec.Successor the machine of spec, without stopping its program. found is
// false if the machine needs a new container after all.
//
// The new name comes last. If the process dies earlier, the next one repeats all steps.
func (h *Handler) takeOverSuccessor(
	ctx context.Context, e *Engine, spec target.Spec, cfg machineSettings,
) (m target.Machine, found bool, err error) {
	none := target.Machine{Key: spec.Key}
	temporary := spec.Key
	temporary.Scope = spec.Successor

	c, err := e.inspectMachine(ctx, temporary)
	if err != nil || c.labelledKey() != spec.Key {
		return none, false, ignoreNotFound(err)
	}

	if err := h.discardDependencies(ctx, e, spec.Key, cfg, ""); err != nil { // the successor has its own
		return none, true, err
	}

	if h.lacksInheritedVolume(c, spec.Key) {
		return none, false, h.destroy(ctx, cfg, temporary)
	}

	c.key = spec.Key
	if err := h.inheritFiles(ctx, c); err != nil {
		return none, true, i18n.Errorf("restore the data of the machine that it replaces: %w", err)
	}

	if err := h.moveAddress(c, temporary, cfg.networks); err != nil {
		return none, true, err
	}

	if err := h.openLink(ctx, e, spec.Key, cfg, spec.UserData); err != nil {
		return none, true, err
	}

	// The agent watches its user data. A signal would do too, but the engine then counts the container as stopped by
	// the user, and does not start it after a reboot (moby, daemon/kill.go).
	files, err := h.writeUserData(c, spec.UserData)
	if err == nil && files != nil {
		err = c.copyFiles(ctx, files)
	}
	if err != nil {
		return none, true, err
	}

	h.beforeChange("rename the container")

	rename := client.ContainerRenameOptions{NewName: spec.Key.Name(maxNameLength)}
	if _, err := e.api.ContainerRename(ctx, c.ID, rename); err != nil {
		return none, true, err
	}

	return c.toMachine(ctx, cfg), true, nil
}

// lacksInheritedVolume reports whether the previous machine at a path has left a volume that c does not mount.
func (h *Handler) lacksInheritedVolume(c machineContainer, k target.Key) bool {
	for _, inherited := range h.inheritedVolumes(k, nil) {
		isMounted := func(m container.MountPoint) bool { return m.Name == inherited.Source }
		if !slices.ContainsFunc(c.Mounts, isMounted) {
			return true
		}
	}

	return false
}

// inheritFiles copies what the previous machine has left into the running container of its successor.
func (h *Handler) inheritFiles(ctx context.Context, c machineContainer) error {
	defer h.lockWritten(c)()

	restored, err := h.restoreWritten(ctx, c)
	if err = errors.Join(err, h.restoreData(ctx, c)); err != nil {
		return err
	}

	h.forgetPredecessor(c.key)
	if restored {
		return c.engine.RemoveVolume(ctx, writtenVolume.volumeName(c.key))
	}

	return nil
}

// moveAddress makes the address of a container the fixed address of its machine, instead of that of the temporary
// replica. The next successor then gets another one.
func (h *Handler) moveAddress(c machineContainer, temporary target.Key, networks []image.Network) error {
	if h.sharedDir == "" {
		return nil
	}

	h.mu.Lock()
	defer h.mu.Unlock()

	h.beforeChange("move the address")

	for _, n := range networks {
		suffix := addressSuffixIn(n)

		// The file is missing if the address has been moved before, or if the engine has chosen it.
		err := os.Rename(h.keptFile(temporary, suffix), h.keptFile(c.key, suffix))
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}

	return nil
}
