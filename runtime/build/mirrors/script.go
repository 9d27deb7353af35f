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

// The names of the files of a step.
const (
	Script     = "env" // for the command "." of a shell
	pemFile    = "ca.pem"
	storeFile  = "ca.p12"
	aptArchive = "apt.tgz"
)

// Names returns the names of Files. They are the same on each host, because a builder's cache depends on them.
func Names() []string { return []string{Script, pemFile, storeFile, aptArchive} }

// Paths in a step. Each step has its own /dev/shm, which any user can write, and which is no part of an image.
const (
	memory     = "/dev/shm/roboconf"
	aptDir     = memory + "/apt"
	bundleFile = memory + "/ca.pem"
)

// largestFile is MaxSecretSize in session/secrets/secretsprovider of BuildKit.
const largestFile = 500 << 10

// Files returns the files for a folder of a step, by name. None is empty.
func (s *Settings) Files(dir string) (map[string][]byte, error) {
	store, err := s.certs.trustStore()
	apt, aptErr := s.aptArchive()
	files := map[string][]byte{Script: []byte(s.script(dir)), pemFile: s.certs.pem(), storeFile: store, aptArchive: apt}
	for name, what := range map[string]string{
		Script: "the settings of mirrors", aptArchive: "the settings of apt",
		pemFile: "the certificates", storeFile: "the certificates",
	} {
		if len(files[name]) > largestFile {
			return nil, i18n.Errorf("%s of this host exceed the %d KiB that a builder takes", what, largestFile>>10)
		}
	}

	return files, errors.Join(err, aptErr)
}

func (s *Settings) aptArchive() ([]byte, error) {
	var plain []byte
	var err error
	if s.apt != nil {
		plain, err = s.apt.Archive()
	}

	var packed bytes.Buffer
	w := gzip.NewWriter(&packed)
	_, _ = w.Write(plain) // a Buffer takes everything
	err = errors.Join(err, w.Close())

	return packed.Bytes(), err
}

var variableName = regexp.MustCompile(`^[A-Za-z_]\w*$`)

// script returns commands for any POSIX shell, also with set -eu. Credentials are only arguments of its built-in
// commands, so no list of processes shows them.
func (s *Settings) script(dir string) string {
	lines := []string{"mkdir -p " + memory}
	for _, name := range slices.Sorted(maps.Keys(s.files)) {
		if folder := path.Dir(name); folder != "." {
			lines = append(lines, "mkdir -p "+memory+"/"+folder)
		}
		lines = append(lines, fmt.Sprintf("printf %%s %s >%s/%s", shellword.Join(s.files[name]), memory, name))
	}

	for _, name := range slices.Sorted(maps.Keys(s.vars)) {
		if variableName.MatchString(name) {
			lines = append(lines, export(name, s.vars[name]))
		}
	}

	lines = append(lines, s.lines...)
	lines = append(lines, fmt.Sprintf(bundleLine, dir+"/"+pemFile))
	if len(s.certs) > 0 {
		lines = append(lines, fmt.Sprintf(certificateLines, dir+"/"+storeFile))
	}

	if s.apt != nil {
		lines = append(lines, fmt.Sprintf(aptLines, dir+"/"+aptArchive, shellword.Join(s.apt.Release)))
	}

	return strings.Join(lines, "\n") + "\n"
}

// export returns a command that sets a variable, unless the Dockerfile has set it.
func export(name, value string) string {
	return fmt.Sprintf(`[ "${%[1]s+set}" ] || export %[1]s=%s`, name, shellword.Join(value))
}

// bundleLine adds the authorities of the image to those of the host, because the variables below replace them.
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
