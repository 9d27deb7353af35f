package hostimage

import (
	"archive/tar"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
)

// topLevelDirs lists the top-level folders for programs and libraries besides usr. On current systems they are links
// into usr.
var topLevelDirs = []string{"bin", "sbin", "lib", "lib32", "lib64", "libx32"}

// publicEtcFiles lists files in /etc that programs need and that contain no secrets, on any distribution.
var publicEtcFiles = []string{
	"alternatives", "bash.bashrc", "crypto-policies", "ld.so.cache", "ld.so.conf",
	"ld.so.conf.d", "localtime", "mime.types", "nsswitch.conf", "os-release",
	"pki/ca-trust/extracted", "pki/tls/certs", "pki/tls/openssl.cnf", "profile",
	"protocols", "services", "ssl/certs", "ssl/openssl.cnf", "timezone",
}

// HostFoldersToMount returns the host folders that must be mounted read-only into an image from WriteFrame. These are
// usr, and the top-level program folders that older systems keep outside of usr.
func HostFoldersToMount(root string) []string {
	list := []string{"usr"}
	for _, top := range topLevelDirs {
		if info, err := os.Lstat(filepath.Join(root, top)); err == nil && info.IsDir() {
			list = append(list, top)
		}
	}
	return list
}

// WriteFrame writes the basic structure of a system as a tar archive: folders, links, system accounts, and settings
// without secrets. With the folders from Lent mounted, the image runs the programs of this host, on any distribution.
func WriteFrame(w io.Writer, root string) error {
	h := &Host{root: root, mergedUsr: readMergedUsrLinks(root)}
	a := &archive{host: h, tar: tar.NewWriter(w), written: map[string]bool{}}
	err := a.writeFrame()
	if err == nil {
		err = a.tar.Close()
	}

	if err != nil {
		return i18n.Errorf("write the basic structure of a system: %w", err)
	}

	return nil
}

// writeFrame writes all entries of the archive for WriteFrame.
func (a *archive) writeFrame() error {
	if err := a.writeSkeleton(); err != nil {
		return err
	}

	for _, dir := range HostFoldersToMount(a.host.root) {
		if err := a.writeFolder(dir, 0o755); err != nil {
			return err
		}
	}

	for _, name := range publicEtcFiles {
		if err := a.copyTree(filepath.Join("etc", name)); err != nil {
			return err
		}
	}

	if err := a.writeAccounts(); err != nil {
		return err
	}

	if err := a.writeBaseFiles(); err != nil {
		return err
	}

	if err := a.writeRuntimeFolders(); err != nil {
		return err
	}

	return a.writeLoginConfig()
}

// copyTree copies a file of the host, or a folder with its content, into the archive.
func (a *archive) copyTree(name string) error {
	return filepath.WalkDir(filepath.Join(a.host.root, name), func(path string, _ fs.DirEntry, err error) error {
		if errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrPermission) {
			return nil // Distributions differ, and files that are not public are skipped.
		}
		if err != nil {
			return err
		}

		below, err := filepath.Rel(a.host.root, path)
		if err != nil || a.written[below] {
			return err
		}

		return a.copyFile(below)
	})
}

// readMergedUsrLinks maps each top-level folder that is a link to its target, such as "bin" to "usr/bin".
func readMergedUsrLinks(root string) map[string]string {
	links := map[string]string{}
	for _, top := range topLevelDirs {
		if to, err := os.Readlink(filepath.Join(root, top)); err == nil {
			links[top] = strings.TrimPrefix(to, "/")
		}
	}
	return links
}
