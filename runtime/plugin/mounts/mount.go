package mounts

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
)

// stagingDir is where a volume is mounted while it is being filled. It is outside of the agent's folder, because that
// folder is removed with everything in it.
const stagingDir = "/run/roboconf-volume"

// Mount mounts the volumes that are not mounted yet, in the order that Parse returns. timeout limits the wait for each
// device. Only blank devices are formatted. Mount may be repeated, even after an interruption.
func Mount(ctx context.Context, volumes []Volume, timeout time.Duration, progress func(string)) error {
	for i, v := range volumes {
		err := checkFolder(v, volumes[:i])
		if err == nil {
			err = mountVolume(ctx, v, volumes, timeout, progress)
		}

		if err != nil {
			return i18n.Errorf("mount the volume %s at %s: %w", v.Name, v.Folder, err)
		}
	}

	return nil
}

// checkFolder returns an error if a volume would hide an earlier volume with the same folder.
func checkFolder(v Volume, earlier []Volume) error {
	for _, other := range earlier {
		if other.Folder == v.Folder && other.Name != v.Name {
			return i18n.Errorf("the volume %s has that folder too", other.Name)
		}
	}
	return nil
}

// mountVolume mounts one volume at its folder, unless it is already mounted there. It first waits for the device,
// formats it if it is blank, and fills it if it is empty.
func mountVolume(ctx context.Context, v Volume, all []Volume, timeout time.Duration, progress func(string)) error {
	if _, err := os.Stat(v.Devices[0]); err != nil {
		progress("waiting for the device of the volume " + v.Name)
	}

	device, err := waitForDevice(ctx, v.Devices, timeout)
	if err != nil {
		return err
	}

	table, err := os.ReadFile("/proc/self/mounts")
	if err != nil {
		return err
	}

	mountPoints := findMountPoints(string(table), device, resolveLinks)
	if slices.Contains(mountPoints, resolveLinks(v.Folder)) {
		return nil
	}

	for _, folder := range mountPoints {
		own := func(other Volume) bool { return other.Name == v.Name && resolveLinks(other.Folder) == folder }
		if folder == resolveLinks(stagingDir) {
			err = run(ctx, "umount", stagingDir)
		} else if !slices.ContainsFunc(all, own) {
			err = i18n.Errorf("%s is in use at %s", device, folder)
		}

		if err != nil {
			return err
		}
	}

	if err := formatIfBlank(ctx, device, progress); err != nil {
		return err
	}

	if err := fillIfEmpty(ctx, device, v.Folder); err != nil {
		return err
	}

	progress(fmt.Sprintf("mounting the volume %s (%s) at %s", v.Name, device, v.Folder))
	return run(ctx, "mount", device, v.Folder)
}

// resolveLinks returns a path with its links resolved, or unchanged if it does not exist.
func resolveLinks(name string) string {
	if resolved, err := filepath.EvalSymlinks(name); err == nil {
		return resolved
	}
	return name
}

// findMountPoints returns the folders at which a device is mounted, according to a table in the format of fstab(5).
func findMountPoints(table, device string, resolve func(string) string) (folders []string) {
	unescape := strings.NewReplacer(`\040`, " ", `\011`, "\t", `\012`, "\n", `\134`, `\`).Replace
	for line := range strings.Lines(table) {
		fields := strings.Fields(line)
		if len(fields) > 1 && filepath.IsAbs(fields[0]) && resolve(unescape(fields[0])) == device {
			folders = append(folders, unescape(fields[1]))
		}
	}

	return folders
}

// formatIfBlank creates a file system on a blank device. It returns an error if the device holds anything but a file
// system.
func formatIfBlank(ctx context.Context, device string, progress func(string)) error {
	output, err := newCommand(ctx, "blkid", "-p", "-o", "export", device).CombinedOutput()
	exitCode := 0
	if exit, ran := errors.AsType[*exec.ExitError](err); ran {
		exitCode = exit.ExitCode()
	} else if err != nil {
		return err
	}

	blank, err := isBlank(exitCode, string(output))
	if blank {
		err = confirmBlankFile(device)
	}

	if err != nil {
		return i18n.Errorf("%s is left as it is, because %w", device, err)
	}
	if !blank {
		return nil
	}

	progress("formatting " + device + ", which is blank")

	// The command cannot be cancelled, because half a file system would look like a damaged one.
	return run(context.WithoutCancel(ctx), "mkfs.ext4", "-q", "-b", "4096", "-m", "0", device)
}

// fillIfEmpty gives an empty volume the content, the owner and the mode of its folder, as container engines do.
func fillIfEmpty(ctx context.Context, device, folder string) (err error) {
	if err := errors.Join(os.MkdirAll(folder, 0o755), os.MkdirAll(stagingDir, 0o700)); err != nil {
		return err
	}

	if err := run(ctx, "mount", device, stagingDir); err != nil {
		return err
	}

	defer func() { err = errors.Join(err, run(context.WithoutCancel(ctx), "umount", stagingDir)) }()

	return copyIfEmpty(ctx, folder, stagingDir)
}

// incompleteMarker is the file that marks a volume while it is being filled. No recipe has used such a volume.
const incompleteMarker = ".roboconf-incomplete"

// copyIfEmpty copies a folder to the root of a volume, unless the volume has data.
func copyIfEmpty(ctx context.Context, folder, root string) error {
	// Databases refuse a folder that is not empty. e2fsck creates this folder again when it needs it.
	if lost := filepath.Join(root, "lost+found"); isEmptyDir(lost) {
		if err := os.Remove(lost); err != nil {
			return err
		}
	}

	mark := filepath.Join(root, incompleteMarker)
	if _, err := os.Lstat(mark); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	} else if err != nil && !isEmptyDir(root) {
		return nil
	}

	if err := os.WriteFile(mark, nil, 0o600); err != nil {
		return err
	}

	for _, step := range [][]string{{"sync", "-f", root}, {"cp", "-afx", folder + "/.", root}, {"sync", "-f", root}} {
		if err := run(ctx, step[0], step[1:]...); err != nil {
			return err
		}
	}

	return os.Remove(mark)
}

func isEmptyDir(name string) bool {
	entries, err := os.ReadDir(name)
	return err == nil && len(entries) == 0
}

// newCommand returns a command whose environment has only PATH and the C locale.
func newCommand(ctx context.Context, program string, arguments ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, program, arguments...)
	cmd.Env = []string{"LC_ALL=C", "PATH=" + os.Getenv("PATH")}
	return cmd
}

// run runs a program. If it fails, the error includes its output.
func run(ctx context.Context, program string, arguments ...string) error {
	output, err := newCommand(ctx, program, arguments...).CombinedOutput()
	if text := strings.Join(strings.Fields(string(output)), " "); err != nil && text != "" {
		return i18n.Errorf("%s: %s", program, strings.TrimPrefix(text, program+": "))
	} else if err != nil {
		return i18n.Errorf("%s: %w", program, err)
	}
	return nil
}
