package aptconfig

import (
	"archive/tar"
	"bytes"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// A host with a private package mirror and its key, an account, a proxy, and hooks that have no meaning on other
// hosts.
func TestTheWayOfAHost(t *testing.T) {
	root := t.TempDir()
	for name, text := range map[string]string{
		"etc/os-release": "NAME=\"Debian\"\nID=debian\nVERSION_CODENAME=bookworm\n",
		"etc/apt/sources.list": "" +
			"deb [arch=amd64 signed-by=/usr/share/keyrings/own.gpg] https://mirror.example/debian bookworm main\n",
		"etc/apt/sources.list.d/more.sources": "URIs: http://more.example/debian\nSigned-By: /etc/apt/keyrings/more.asc\n",
		"etc/apt/sources.list.d/old.disabled": "deb http://old.example/ x y\n",
		"etc/apt/auth.conf.d/own.conf":        "machine mirror.example login ann password secret\n",
		"etc/apt/keyrings/more.asc":           "more's key",
		"usr/share/keyrings/own.gpg":          "own's key",
		"etc/ssl/certs/ca-certificates.crt":   "certificates",
		"etc/ssl/client.pem":                  "a client",
	} {
		file := filepath.Join(root, name)
		if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
			t.Fatal(err)
		}

		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}

	const settings = `Acquire::http::Proxy "http://proxy.example:3142";
Acquire::https::SslCert "/etc/ssl/client.pem";
Acquire::CompressionTypes "";
DPkg::Post-Invoke:: "/usr/bin/etckeeper post-install";
Dir::Cache "var/cache/apt";
`

	c, err := readConfig(root, "/scratch", settings, []string{
		"HOME=/root", "http_proxy=http://proxy.example:1", "HTTPS_PROXY=http://proxy.example:2",
	})
	if err != nil {
		t.Fatal(err)
	}

	if c.Release != "debian bookworm" ||
		!slices.Equal(c.Env, []string{"http_proxy=http://proxy.example:1", "HTTPS_PROXY=http://proxy.example:2"}) {
		t.Errorf("%q, %q", c.Release, c.Env)
	}

	packed, err := c.Archive()
	if err != nil {
		t.Fatal(err)
	}

	files := unpack(t, packed)
	for name, want := range map[string]string{
		"etc/apt/sources.list": "" +
			"deb [arch=amd64 signed-by=/scratch/usr/share/keyrings/own.gpg] https://mirror.example/debian bookworm main\n",
		"etc/apt/sources.list.d/more.sources": "URIs: http://more.example/debian\nSigned-By: /scratch/etc/apt/keyrings/more.asc\n",
		"etc/apt/auth.conf.d/own.conf":        "machine mirror.example login ann password secret\n",
		"etc/apt/keyrings/more.asc":           "more's key",
		"usr/share/keyrings/own.gpg":          "own's key",
		"etc/ssl/client.pem":                  "a client",
		"etc/apt/sources.list.d/old.disabled": "",
	} {
		if files[name] != want {
			t.Errorf("%s holds %q, want %q", name, files[name], want)
		}
	}

	for text, want := range map[string]bool{
		`Dir::Etc "/scratch/etc/apt";`:                                         true,
		`Acquire::http::Proxy "http://proxy.example:3142";`:                    true,
		`Acquire::https::SslCert "/scratch/etc/ssl/client.pem";`:               true,
		`Acquire::https::CaInfo "/scratch/etc/ssl/certs/ca-certificates.crt";`: true,
		"etckeeper": false, `"var/cache/apt"`: false, "CompressionTypes": false,
	} {
		if strings.Contains(files["apt.conf"], text) != want {
			t.Errorf("%s in the settings: want %t\n%s", text, want, files["apt.conf"])
		}
	}
}

func TestAHostWithoutApt(t *testing.T) {
	c, err := readConfig(t.TempDir(), "/scratch", "", nil)
	if err != nil || c.Release != "" {
		t.Errorf("%q, %v", c.Release, err)
	}
}

func unpack(t *testing.T, packed []byte) map[string]string {
	t.Helper()

	files := map[string]string{}
	for archive := tar.NewReader(bytes.NewReader(packed)); ; {
		h, err := archive.Next()
		if errors.Is(err, io.EOF) {
			return files
		}
		if err != nil {
			t.Fatal(err)
		}

		text, err := io.ReadAll(archive)
		if err != nil {
			t.Fatal(err)
		}

		files[h.Name] = string(text)
	}
}
