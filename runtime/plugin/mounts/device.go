package mounts

import (
	"cmp"
	"context"
	"encoding/binary"
	"io"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/retry"
)

const (
	// fallbackDelay is the time during which only the first name of a device counts, because the kernel may give the
	// other names to any disk.
	fallbackDelay = 10 * time.Second
	pollInterval  = 250 * time.Millisecond
)

// waitForDevice returns the path of a volume's device, with links resolved. It waits until the device appears under one
// of names, and fails after timeout or fallbackDelay, whichever is longer.
func waitForDevice(ctx context.Context, names []string, timeout time.Duration) (string, error) {
	for begun := time.Now(); ; {
		waited := time.Since(begun)
		candidates := names[:1]
		if waited >= fallbackDelay {
			candidates = names
		}

		for _, name := range candidates {
			if device, err := filepath.EvalSymlinks(name); err == nil {
				return device, nil
			}
		}

		if waited >= max(timeout, fallbackDelay) {
			return "", i18n.Errorf("the machine has no device %s; see in its cloud that the volume is attached, "+
				"then deploy again", strings.Join(names, " or "))
		}

		if retry.Sleep(ctx, pollInterval) != nil {
			return "", context.Cause(ctx)
		}
	}
}

// blkidNothingFound is the exit code of blkid for a device without a signature, and for a device that it cannot read
// (blkid(8)).
const blkidNothingFound = 2

// isBlank decides from the result of "blkid -p -o export" whether a device has no signature. It returns an error unless
// the device is blank or holds exactly one file system.
func isBlank(exitCode int, output string) (bool, error) {
	output = strings.TrimSpace(output)
	if exitCode == blkidNothingFound && output == "" {
		return true, nil
	}

	if exitCode != 0 {
		return false, i18n.Errorf("what it holds is not known: blkid exited with code %d: %s", exitCode, output)
	}

	found := map[string]string{}
	for line := range strings.Lines(output) {
		key, value, _ := strings.Cut(strings.TrimSpace(line), "=")
		found[key] = value
	}

	switch {
	case found["USAGE"] == "filesystem":
		return false, nil
	case found["PTTYPE"] != "":
		return false, i18n.Errorf("it holds a partition table, not a file system")
	}

	return false, i18n.Errorf("it holds %s, not a file system", cmp.Or(found["TYPE"], "something unknown"))
}

// These constants locate the first backup of the ext4 superblock with blocks of 4 KiB, and its fields s_magic and
// s_block_group_nr (Linux, Documentation/filesystems/ext4/super.rst).
const (
	backupSuperblock         = 128 << 20
	magicOffset, groupOffset = 0x38, 0x5a
	ext4Magic                = 0xef53
)

// confirmBlank returns an error if blkid may have missed something: the device cannot be read, or its file system has
// lost its first block. A new volume need not consist of zeros, because an encrypted one reads as random data.
func confirmBlank(device io.ReaderAt, size int64) error {
	block := make([]byte, 1<<20)
	for _, offset := range []int64{0, max(0, size-int64(len(block)))} { // signatures are at both ends
		if _, err := device.ReadAt(block, offset); err != nil {
			return i18n.Errorf("it cannot be read: %w", err)
		}
	}

	if size < backupSuperblock+int64(len(block)) {
		return nil
	}

	if _, err := device.ReadAt(block, backupSuperblock); err != nil {
		return i18n.Errorf("it cannot be read: %w", err)
	}

	field := binary.LittleEndian.Uint16
	if field(block[magicOffset:]) == ext4Magic && field(block[groupOffset:]) == 1 {
		return i18n.Errorf("it holds a damaged file system; repair that with e2fsck, or remove the volume")
	}

	return nil
}

// confirmBlankFile is like confirmBlank for the device at a path.
func confirmBlankFile(device string) error {
	f, err := os.Open(device)
	if err != nil {
		return err
	}
	defer f.Close()

	size, err := f.Seek(0, io.SeekEnd)
	if err != nil {
		return err
	}

	return confirmBlank(f, size)
}
