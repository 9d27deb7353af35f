package mirrors

import (
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/docker/aptconfig"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/shellword"
)

// These are the names of the files that a build step gets.
const (
	Script     = "env" // the script that the shell sources with "."
	pemFile    = "ca.pem"
	storeFile  = "ca.p12"
	aptArchive = "apt.tgz"
)

// Names returns the names of the files that Files returns. They are the same on every host, because a builder's cache
// depends on them.
func Names() []string { return []string{Script, pemFile, storeFile, aptArchive} }

// These are paths inside a build step. Each step has its own /dev/shm, which any user can write to, and which does not
// become part of an image.
const (
	memoryDir  = "/dev/shm/roboconf"
	aptDir     = memoryDir + "/apt"
	bundleFile = memoryDir + "/ca.pem"
)

// maxSecretSize is the size limit of a build secret (MaxSecretSize in session/secrets/secretsprovider of BuildKit).
const maxSecretSize = 500 << 10

// Files returns the files to mount at dir in a build step, by name. None of them is empty.
func (s *Settings) Files(dir string) (map[string][]byte, error) {
	store, err := s.certs.trustStore()
	apt, aptErr := s.compressAptSettings()
	files := map[string][]byte{
		Script:     []byte(s.renderScript(dir)),
		pemFile:    s.certs.encodePEM(),
		storeFile:  store,
		aptArchive: apt,
	}
	for name, what := range map[string]string{
		Script: "the settings of mirrors", aptArchive: "the settings of apt",
		pemFile: "the certificates", storeFile: "the certificates",
	} {
		if len(files[name]) > maxSecretSize {
			return nil, i18n.Errorf("%s of this host exceed the %d KiB that a builder takes", what, maxSecretSize>>10)
		}
	}

	return files, errors.Join(err, aptErr)
}

func (s *Settings) compressAptSettings() ([]byte, error) {
	var plain []byte
	var err error
	if s.apt != nil {
		plain, err = s.apt.Archive()
	}

	var packed bytes.Buffer
	w := gzip.NewWriter(&packed)
	_, _ = w.Write(plain) // Writing to a Buffer never fails.
	err = errors.Join(err, w.Close())

	return packed.Bytes(), err
}

var variableNamePattern = regexp.MustCompile(`^[A-Za-z_]\w*$`)

// renderScript returns the script for a step that has the files in dir. It works in any POSIX shell, also with set -eu.
// Credentials are only passed to built-in commands, so they never appear in a process list.
func (s *Settings) renderScript(dir string) string {
	lines := []string{"mkdir -p " + memoryDir}
	for _, name := range slices.Sorted(maps.Keys(s.files)) {
		if folder := path.Dir(name); folder != "." {
			lines = append(lines, "mkdir -p "+memoryDir+"/"+folder)
		}
		lines = append(lines, fmt.Sprintf("printf %%s %s >%s/%s", shellword.Join(s.files[name]), memoryDir, name))
	}

	for _, name := range slices.Sorted(maps.Keys(s.exports)) {
		if variableNamePattern.MatchString(name) {
			lines = append(lines, exportCommand(name, s.exports[name]))
		}
	}

	lines = append(lines, s.scriptLines...)
	lines = append(lines, fmt.Sprintf(bundleLine, dir+"/"+pemFile))
	if len(s.certs) > 0 {
		lines = append(lines, fmt.Sprintf(certificateLines, dir+"/"+storeFile))
	}

	if s.apt != nil {
		lines = append(lines, fmt.Sprintf(aptLines, dir+"/"+aptArchive, shellword.Join(s.apt.Release)))
	}

	return strings.Join(lines, "\n") + "\n"
}

// exportCommand returns a shell command that exports a variable, unless the Dockerfile has already set it.
func exportCommand(name, value string) string {
	return fmt.Sprintf(`[ "${%[1]s+set}" ] || export %[1]s=%s`, name, shellword.Join(value))
}

// bundleLine combines the CA certificates of the image and of the host, because the variables in certificateLines
// replace the bundle of the image.
const bundleLine = `cat "${SSL_CERT_FILE:-/etc/ssl/certs/ca-certificates.crt}" %s >` + bundleFile + ` 2>/dev/null || :`

const certificateLines = `for roboconf_name in SSL_CERT_FILE REQUESTS_CA_BUNDLE CURL_CA_BUNDLE \
	GIT_SSL_CAINFO PIP_CERT NODE_EXTRA_CA_CERTS; do
	export $roboconf_name=` + bundleFile + `
done
export JAVA_TOOL_OPTIONS="-Djavax.net.ssl.trustStore=%s -Djavax.net.ssl.trustStorePassword=` + storePassword +
	` ${JAVA_TOOL_OPTIONS-}"`

const aptLines = `if command -v apt-get >/dev/null && [ -z "${APT_CONFIG-}" ]; then
	mkdir -p ` + aptDir + ` && tar -xmzf %s -C ` + aptDir + `
	export APT_CONFIG=` + aptDir + "/" + aptconfig.AnyRelease + `
	if [ "$(. /etc/os-release && echo "$ID ${VERSION_CODENAME-}")" = %s ]; then
		APT_CONFIG=` + aptDir + "/" + aptconfig.SameRelease + `
	fi
fi`
