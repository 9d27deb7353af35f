package pid1

import (
	"errors"
	"io/fs"
	"os"
	"time"
)

// These files are in memory, and last as long as the container.
const (
	// settingsLink is where the agent reads its user data. It leads to the file of SettingsVariable until
	// ReplaceSettings replaces it, because Kubernetes takes up to a minute to update the files of a Secret.
	settingsLink = "/dev/roboconf-settings"
	// startMarker has the time at which the container started.
	startMarker = "/dev/roboconf-started"
)

// linkSettings creates settingsLink and startMarker, and returns the file from which the agent reads its user data.
func linkSettings(file string) string {
	if marker, err := os.OpenFile(startMarker, os.O_CREATE|os.O_EXCL, 0o600); err == nil {
		_ = marker.Close() // Nothing was written.
	}

	if err := os.Symlink(file, settingsLink); err != nil && !errors.Is(err, fs.ErrExist) {
		return file
	}

	return settingsLink
}

// ReplaceSettings gives the agent of this container other user data.
func ReplaceSettings(text []byte) error {
	next := settingsLink + ".next"
	if err := os.WriteFile(next, text, 0o600); err != nil {
		return err
	}

	return os.Rename(next, settingsLink)
}

// DescribeContainer returns the variables in the settings of this container of a cluster, and when it started.
func DescribeContainer() (variables map[string]string, started time.Time, err error) {
	marker, err := os.Stat(startMarker)
	if err != nil {
		return nil, started, err
	}

	settings, err := os.ReadFile(os.Getenv(SettingsVariable))
	if err != nil {
		return nil, started, err
	}

	variables, err = parseVariables(string(settings))
	return variables, marker.ModTime(), err
}
