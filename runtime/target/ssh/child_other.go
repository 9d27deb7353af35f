//go:build !unix

package ssh

// canUseOpenSSH is true on systems where the ssh program can share its connection. On Windows, it cannot.
const canUseOpenSSH = false
