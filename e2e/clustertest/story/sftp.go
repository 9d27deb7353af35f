//go:build linux

package story

import (
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"golang.org/x/crypto/ssh"

	"github.com/roboconf/workbench/e2e"
	"github.com/roboconf/workbench/e2e/hosttest"
	"github.com/roboconf/workbench/internal/testing/clitest"
)

// sftpServer is an SSH server on the loopback address of this host that only serves SFTP, in a temporary folder.
type sftpServer struct {
	address, hostKey, userKeyFile string
}

// startSFTP starts sshd for each connection, until the end of the test.
func startSFTP(t *testing.T) sftpServer {
	sshd := e2e.SSH.Require(t)
	dir := t.TempDir()
	home := filepath.Join(dir, "home")
	s := sftpServer{userKeyFile: filepath.Join(dir, "user")}

	s.hostKey = string(ssh.MarshalAuthorizedKey(hosttest.WriteKey(t, filepath.Join(dir, "host")).PublicKey()))
	clitest.Write(t, filepath.Join(home, ".ssh", "authorized_keys"),
		string(ssh.MarshalAuthorizedKey(hosttest.WriteKey(t, s.userKeyFile).PublicKey())))
	clitest.Write(t, filepath.Join(dir, "config"), fmt.Sprintf("HostKey %s/host\nAuthorizedKeysFile "+
		"%s/.ssh/authorized_keys\nStrictModes no\nUsePAM no\nPasswordAuthentication no\nDisableForwarding yes\n"+
		"Subsystem sftp internal-sftp\nForceCommand internal-sftp -d %[2]s\n", dir, home))

	listener, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err = errors.Join(err, os.MkdirAll("/run/sshd", 0o755)); err != nil {
		t.Fatal(err)
	}
	s.address = listener.Addr().String()

	var work sync.WaitGroup
	work.Go(func() {
		for {
			conn, err := listener.AcceptTCP()
			if err != nil {
				return
			}
			work.Go(func() { serveSSH(t, conn, sshd, filepath.Join(dir, "config")) })
		}
	})

	t.Cleanup(func() {
		_ = listener.Close()
		work.Wait()
	})

	return s
}

// serveSSH passes a connection to sshd, as inetd does. The client reports any failure.
func serveSSH(t *testing.T, conn *net.TCPConn, sshd, config string) {
	defer conn.Close()

	socket, err := conn.File()
	if err != nil {
		return
	}
	defer socket.Close()

	cmd := exec.CommandContext(t.Context(), sshd, "-i", "-f", config)
	cmd.Stdin = socket
	cmd.Stdout = socket
	_ = cmd.Run()
}

// settings returns the lines of an environment that reaches the server at an address.
func (s sftpServer) settings(address string) string {
	return "backup = sftp://root@" + address + "/backups\nbackup.host-key = " + s.hostKey
}

// pathWithLogin returns the variable PATH of env with an ssh in front that can log in to the server.
func (s sftpServer) pathWithLogin(t *testing.T, env []string) string {
	path := ""
	for _, variable := range env {
		if value, found := strings.CutPrefix(variable, "PATH="); found {
			path = value
		}
	}

	dir := t.TempDir()
	script := fmt.Sprintf(`#!/bin/sh
case "$*" in *HostKeyAlias=backup*) PATH='%s' exec ssh -i '%s' "$@" ;; esac
PATH='%s' exec ssh "$@"
`, os.Getenv("PATH"), s.userKeyFile, path)
	if err := os.WriteFile(filepath.Join(dir, "ssh"), []byte(script), 0o755); err != nil {
		t.Fatal(err)
	}

	return "PATH=" + dir + ":" + path
}
