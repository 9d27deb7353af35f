package docker

import "testing"

func TestOpensHost(t *testing.T) {
	for _, tt := range []struct {
		key, value string
		opens      bool
	}{
		{"docker.option.run.binds", "/:/host", true},
		{"docker.option.run.Binds", "/var/run/docker.sock:/var/run/docker.sock", true},
		{"docker.option.run.privileged", "true", true},
		{"docker.option.run.privileged", "false", false},
		{"docker.option.run.devices", "/dev/sda", true},
		{"docker.option.run.pid-mode", "host", true},
		{"docker.option.run.ipc-mode", "host", true},
		{"docker.option.run.security-opt", "seccomp=unconfined", true},
		{"docker.option.run.security-opt", "no-new-privileges:true", false},
		{"docker.option.run.security-opt", "no-new-privileges, apparmor=unconfined", true},
		{"docker.option.run.volumes-from", "other", true},
		{"docker.option.run.cap-add", "NET_ADMIN, cap_chown", false},
		{"docker.option.run.cap-add", "NET_ADMIN,SYS_ADMIN", true},
		{"docker.option.run.cap-add", "ALL", true},
		{"docker.option.run.memory", "512m", false},
		{"docker.option.run.nano-cpus", "1", false},
		{"docker.option.env.binds", "/", false},
		{"docker.image", "nginx", false},
		{"docker.option.run.what-comes-next-year", "x", true},
	} {
		if OpensHost(tt.key, tt.value) != tt.opens {
			t.Errorf("%s = %s: %t", tt.key, tt.value, !tt.opens)
		}
	}
}

// A model names packages. It cannot pass options to the program that installs them.
func TestPackagesAreNames(t *testing.T) {
	for packages, fine := range map[string]bool{
		"python3, libstdc++6, g++":            true,
		"redis-server=5:7.0.15-1~deb12u1":     true,
		"libc6:amd64, vim/bookworm-backports": true,
		"-oDPkg::Pre-Invoke::=id":             false,
		"jq, --reinstall":                     false,
		"a b":                                 false,
		"$(id)":                               false,
	} {
		if found := new(Handler).Check(map[string]string{keyPackages: packages}); (len(found) == 0) != fine {
			t.Errorf("%s: %v", packages, found)
		}
	}
}
