package e2e

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
)

// These are the needs of the test beds in clustertest.
var (
	Swarm      = Need{"swarm", findSwarm}
	Kubernetes = Need{"kubernetes", findKubernetes} // Find returns the folder of its programs.
	Traefik    = Need{"traefik", findTraefik}
)

// kubernetesPrograms is the folder into which tools/install-kubernetes.sh installs the programs of Kubernetes. The
// nodes of a test bed see the host's /usr/local, but not its /opt or home folders.
const kubernetesPrograms = "/usr/local/lib/roboconf-kubernetes/bin"

// userCacheDir is looked up when the program starts, because tests change HOME.
var userCacheDir, errUserCacheDir = os.UserCacheDir()

// CacheDir returns the folder for the files that the tests of all clones of this repository share.
func CacheDir() (string, error) {
	return filepath.Join(userCacheDir, "roboconf-tests"), errUserCacheDir
}

// findSwarm checks that this host can run a Swarm test bed.
func findSwarm() (string, error) {
	return "swarm", checkBedNeeds(map[string]string{
		"busybox-static": "/bin/busybox", "docker.io": "dockerd", "openssh-server": "/usr/sbin/sshd",
	})
}

// findKubernetes checks that this host can run a Kubernetes test bed, and returns the folder of the Kubernetes
// programs.
func findKubernetes() (string, error) {
	if err := checkBedNeeds(map[string]string{
		"busybox-static":              "/bin/busybox",
		"containerd":                  "containerd",
		"containernetworking-plugins": "/usr/lib/cni/bridge",
		"docker.io":                   "dockerd",
		"etcd-server":                 "etcd",
		"openssl":                     "openssl",
	}); err != nil {
		return "", err
	}

	if _, err := findTraefik(); err != nil {
		return "", err
	}

	return kubernetesPrograms, nil
}

// findTraefik returns the path of Traefik, which is installed together with Kubernetes.
func findTraefik() (string, error) {
	program := filepath.Join(kubernetesPrograms, "traefik")
	if _, err := os.Stat(program); err != nil {
		return "", errors.New("the programs of Kubernetes are not installed: run tools/install-kubernetes.sh")
	}

	return program, nil
}

// checkBedNeeds checks what every test bed needs (root, namespaces, a Docker engine and some programs), and that the
// given programs are installed. programs maps each Debian package to its program, and checkBedNeeds adds the common
// programs to that map. The error names all missing packages.
func checkBedNeeds(programs map[string]string) error {
	if _, err := findRoot(); err != nil {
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

	_, err := findDockerEngine()
	return err
}
