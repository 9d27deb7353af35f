// Package aptconfig provides the apt settings with which a container downloads packages like this host.
//
// It collects mirrors, keys, proxies, certificates and credentials in one archive. The archive is unpacked into a
// folder of the container that does not become a part of its image.
package aptconfig

import (
	"archive/tar"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/codec/tarfile"
	"github.com/roboconf/workbench/internal/i18n"
)

// Config contains the settings for apt.
type Config struct {
	// Release is the distribution that the mirrors serve, for example "debian bookworm". It is "" if this host has no
	// apt.
	Release string
	// Env contains the proxy variables of this process.
	Env []string
	// files maps each path below the settings folder to the content of that file.
	files map[string]string

	// dir is the settings folder in the container. hostOptions contains the apt download options of this host.
	dir, hostOptions string
}

// FromHost returns the apt settings of this host. dir is the folder that will contain them in the container. On a host
// without apt, the settings contain only proxies.
func FromHost(ctx context.Context, dir string) (*Config, error) {
	settings, err := exec.CommandContext(ctx, "apt-config", "dump").Output()
	if err != nil && !errors.Is(err, exec.ErrNotFound) {
		return nil, i18n.Errorf("read the settings of apt: %w", err)
	}
	return readConfig("/", dir, string(settings), os.Environ())
}

// readConfig builds the settings from the apt files below root, the output of apt-config dump, and the environment
// variables in env.
func readConfig(root, dir, dump string, env []string) (*Config, error) {
	config := &Config{files: map[string]string{}, dir: dir}
	for _, e := range env {
		if name, _, _ := strings.Cut(strings.ToLower(e), "="); strings.HasSuffix(name, "_proxy") {
			config.Env = append(config.Env, e)
		}
	}

	c := collector{config: config, root: root, dir: dir}
	config.hostOptions = c.collectDownloadOptions(dump)
	for _, pattern := range []string{
		"sources.list", "sources.list.d/*.list", "sources.list.d/*.sources",
		"preferences", "preferences.d/*", "auth.conf", "auth.conf.d/*.conf",
		"trusted.gpg", "trusted.gpg.d/*",
	} {
		found, err := filepath.Glob(filepath.Join(root, "etc/apt", pattern))
		if err != nil {
			return nil, err
		}

		for _, file := range found {
			if err := c.collectFile(file); err != nil {
				return nil, i18n.Errorf("read the apt sources of this host: %w", err)
			}
		}
	}

	if len(config.files) > 0 {
		config.Release = readRelease(root)
	}

	config.files["apt.conf"] = fmt.Sprintf(containerOptions, dir) + c.collectCertificates(dump) + config.hostOptions
	return config, nil
}

// containerOptions is the start of apt.conf. It suits a short-lived container: apt asks no questions, keeps no
// permanent files and has short timeouts.
const containerOptions = `Dir::Etc "%[1]s/etc/apt";
Dir::State::lists "%[1]s/lists";
Dir::Cache "%[1]s/cache";
APT::Sandbox::User "root";
APT::Install-Recommends "false";
APT::Get::Assume-Yes "true";
Acquire::Languages "none";
Acquire::GzipIndexes "true";
Acquire::Retries "2";
Acquire::http::Timeout "20";
Acquire::https::Timeout "20";
DPkg::Options:: "--force-unsafe-io";
DPkg::Options:: "--force-confold";
DPkg::Options:: "--path-exclude=/usr/share/doc/*";
DPkg::Options:: "--path-include=/usr/share/doc/*/copyright";
DPkg::Options:: "--path-exclude=/usr/share/man/*";
DPkg::Options:: "--path-exclude=/usr/share/locale/*";
`

// collector copies files from the host into a Config, and rewrites the paths that refer to those files.
type collector struct {
	config    *Config
	root, dir string
}

// absolutePathPattern matches absolute paths in a text, such as the paths of keys or certificates.
var absolutePathPattern = regexp.MustCompile(`(^|[\s"=,\[])(/[^\s"\],;]+)`)

// collectDownloadOptions returns the download options in the output of apt-config dump, and adds the files that they
// refer to. It drops all other options, because the hooks and folders of this host have no meaning in a container.
func (c collector) collectDownloadOptions(dump string) string {
	var kept strings.Builder
	for line := range strings.Lines(dump) {
		if strings.HasPrefix(line, "Acquire::") && !strings.Contains(line, ` "";`) &&
			!strings.HasPrefix(line, "Acquire::IndexTargets") {
			kept.WriteString(c.collectReferencedFiles(line))
		}
	}

	return kept.String()
}

const caBundlePath = "/etc/ssl/certs/ca-certificates.crt"

// collectCertificates adds the CA bundle of this host, because an image may have none, and returns the apt option that
// selects the bundle. It returns "" if the settings already name a bundle, or if this host has none.
func (c collector) collectCertificates(settings string) string {
	if strings.Contains(settings, "CaInfo") || strings.Contains(settings, "CAInfo") {
		return ""
	}

	if to := c.collectReferencedFiles(" " + caBundlePath); to != " "+caBundlePath {
		return fmt.Sprintf("Acquire::https::CaInfo %q;\n", strings.TrimSpace(to))
	}

	return ""
}

// collectFile adds a file from apt's configuration folder. It skips a file that the current user cannot read, such as
// one with credentials.
func (c collector) collectFile(file string) error {
	text, err := os.ReadFile(file)
	if errors.Is(err, fs.ErrPermission) {
		return nil
	}
	if err != nil {
		return err
	}

	name, err := filepath.Rel(c.root, file)
	if err != nil {
		return err
	}

	if strings.Contains(name, "sources.list") {
		text = []byte(c.collectReferencedFiles(string(text)))
	}

	c.config.files[name] = string(text)
	return nil
}

// collectReferencedFiles adds the files that a text names by absolute path. It returns the text with those paths
// replaced by the paths in the container.
func (c collector) collectReferencedFiles(text string) string {
	return absolutePathPattern.ReplaceAllStringFunc(text, func(found string) string {
		at := strings.Index(found, "/")
		file := found[at:]
		info, err := os.Stat(filepath.Join(c.root, file))
		if err != nil || !info.Mode().IsRegular() {
			return found
		}

		content, err := os.ReadFile(filepath.Join(c.root, file))
		if err != nil {
			return found
		}

		c.config.files[strings.TrimPrefix(file, "/")] = string(content)
		return found[:at] + c.dir + file
	})
}

// readRelease returns the distribution and codename of the system below root, such as "debian bookworm". It returns ""
// if os-release cannot be read.
func readRelease(root string) string {
	text, err := os.ReadFile(filepath.Join(root, "etc/os-release"))
	if err != nil {
		return ""
	}

	f := map[string]string{}
	for line := range strings.Lines(string(text)) {
		key, value, _ := strings.Cut(strings.TrimSpace(line), "=")
		f[key] = strings.Trim(value, `"'`)
	}

	return f["ID"] + " " + f["VERSION_CODENAME"]
}

// Archive returns the settings as a tar archive, to be unpacked into the settings folder of the container.
func (c *Config) Archive() ([]byte, error) {
	var b bytes.Buffer
	archive := tar.NewWriter(&b)
	written := map[string]bool{".": true}
	var writeFolder func(dir string) error
	writeFolder = func(dir string) error {
		if written[dir] {
			return nil
		}

		written[dir] = true

		if err := writeFolder(path.Dir(dir)); err != nil {
			return err
		}

		return archive.WriteHeader(&tar.Header{Typeflag: tar.TypeDir, Name: dir + "/", Mode: 0o755})
	}

	for _, dir := range []string{"etc/apt/apt.conf.d", "lists/partial", "cache/archives/partial"} {
		if err := writeFolder(dir); err != nil {
			return nil, err
		}
	}

	for _, name := range slices.Sorted(maps.Keys(c.files)) {
		if err := writeFolder(path.Dir(name)); err != nil {
			return nil, err
		}

		header := tar.Header{Typeflag: tar.TypeReg, Name: name, Mode: 0o644}
		if err := tarfile.AddBytes(archive, header, []byte(c.files[name])); err != nil {
			return nil, err
		}
	}

	err := archive.Close() // Close writes the end of the archive.
	return b.Bytes(), err
}
