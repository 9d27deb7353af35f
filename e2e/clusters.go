package e2e

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/testing/testenv"
)

// The needs of the test beds in clustertest. Kubernetes is not in [Needs], because make e2e does not use it.
var (
	Swarm      = Need{"swarm", swarm}
	Kubernetes = Need{"kubernetes", kubernetes} // the program of tools/kubernetes
)

// ErrNotBuilt means that [Kubernetes] lacks only its program. It comes with the path where that is expected.
var ErrNotBuilt = errors.New("tools/kubernetes is not built: run make test-kubernetes")

// cache is found at the start because tests change HOME.
var cache, errCache = os.UserCacheDir()

// CacheDir returns the folder for what the tests of all clones share.
func CacheDir() (string, error) { return filepath.Join(cache, "roboconf-tests"), errCache }

func swarm() (string, error) {
	return "swarm", bed(map[string]string{
		"busybox-static": "/bin/busybox", "docker.io": "dockerd", "openssh-server": "/usr/sbin/sshd",
	})
}

func kubernetes() (string, error) {
	if err := bed(map[string]string{
		"busybox-static":              "/bin/busybox",
		"containerd":                  "containerd",
		"containernetworking-plugins": "/usr/lib/cni/bridge",
		"docker.io":                   "dockerd",
		"etcd-server":                 "etcd",
		"openssl":                     "openssl",
	}); err != nil {
		return "", err
	}

	clone, errClone := testenv.Root()
	sums, errSums := os.ReadFile(filepath.Join(clone, "tools", "kubernetes", "go.sum"))
	dir, err := CacheDir()
	if err := errors.Join(errClone, errSums, err); err != nil {
		return "", err
	}

	path := filepath.Join(dir, fmt.Sprintf("kubernetes-%.8x", sha256.Sum256(sums)))
	if _, err := os.Stat(path); err != nil {
		return path, ErrNotBuilt
	}

	return path, nil
}

// bed checks what every test bed needs, and more programs by their Debian package. It names all missing packages.
func bed(programs map[string]string) error {
	if _, err := root(); err != nil {
		return err
	}

	maps.Copy(programs, map[string]string{
		"curl": "curl", "dnsmasq-base": "dnsmasq", "docker-registry": "docker-registry", "iproute2": "ip",
		"iptables": "iptables", "tini": "tini", "util-linux": "nsenter",
	})

	missing := slices.DeleteFunc(slices.Sorted(maps.Keys(programs)), func(name string) bool {
		_, err := exec.LookPath(programs[name])
		return err == nil
	})
	if len(missing) > 0 {
		return fmt.Errorf("packages are not installed (Debian: %s)", strings.Join(missing, " "))
	}

	if output, err := exec.Command("unshare", "--net", "--mount",
		"--pid", "--fork", "true").CombinedOutput(); err != nil {
		return fmt.Errorf("create namespaces: %w: %s", err, output)
	}

	_, err := engine()
	return err
}
