package pid1

import "os"

// readyFile exists while the service is ready. Its folder is emptied when the container restarts.
const readyFile = "/dev/roboconf-ready"

// SetReady records whether the service of this container is ready.
func SetReady(ready bool) error {
	if ready {
		return os.WriteFile(readyFile, nil, 0o600)
	}
	return os.RemoveAll(readyFile)
}

// IsReady returns what SetReady has recorded.
func IsReady() bool {
	_, err := os.Stat(readyFile)
	return err == nil
}
