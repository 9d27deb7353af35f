package hostimage

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// A frame has the files that programs look up, no personal data, and no program.
func TestAFrame(t *testing.T) {
	root := tiny(t)
	for name, text := range map[string]string{
		"etc/ssl/certs/one.pem": "a certificate", "etc/ssl/private/key.pem": "a secret", "etc/os-release": "ID=other\n",
		"etc/shadow": "root:hash:::::::\n", "lib64/ld.so": "a loader",
	} {
		where := filepath.Join(root, name)
		if err := os.MkdirAll(filepath.Dir(where), 0o755); err != nil {
			t.Fatal(err)
		}

		if err := os.WriteFile(where, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}

	if got := HostFoldersToMount(root); !slices.Equal(got, []string{"usr", "lib64"}) { // bin is a link into usr
		t.Errorf("%q are lent", got)
	}

	var b bytes.Buffer
	if err := WriteFrame(&b, root); err != nil {
		t.Fatal(err)
	}

	names, content := unpack(t, &b)
	for name, want := range map[string]string{
		"bin":                   "-> usr/bin",
		"lib64":                 "",
		"tmp":                   "",
		"etc/alternatives/do":   "-> /usr/bin/tool",
		"etc/ssl/certs/one.pem": "a certificate",
		"etc/os-release":        "ID=other\n",
		"etc/passwd":            "root:x:0:0:root:/root:/bin/sh\nnobody:x:65534:65534::/:/bin/false\n",
		"etc/shadow":            "root:*:19000:0:99999:7:::\nnobody:*:19000:0:99999:7:::\n",
	} {
		if !slices.Contains(names, name) || content[name] != want {
			t.Errorf("%s holds %q, want %q", name, content[name], want)
		}
	}

	for _, name := range names {
		if strings.HasPrefix(name, "usr/bin/") || strings.HasPrefix(name, "etc/ssl/private") || name == "lib64/ld.so" {
			t.Errorf("%s is in it", name)
		}
	}
}
