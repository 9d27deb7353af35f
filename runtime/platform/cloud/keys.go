package cloud

import (
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/hkdf"
	"crypto/sha256"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"

	"golang.org/x/crypto/ssh"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/sys/atomicfile"
	"github.com/roboconf/workbench/runtime/target"
)

// keyStore keeps the SSH key of a manager and the host keys of its machines, as files of OpenSSH. They are removed with
// the folder of the deployment.
type keyStore struct {
	dir string
	mu  sync.Mutex // serializes the creation of the key
}

// privateKeyFile returns the path of the private key of the manager.
func (k *keyStore) privateKeyFile() string { return filepath.Join(k.dir, "key") }

// privateKey returns the key of the manager. The first call creates it.
func (k *keyStore) privateKey() (ed25519.PrivateKey, error) {
	k.mu.Lock()
	defer k.mu.Unlock()

	text, err := os.ReadFile(k.privateKeyFile())
	if errors.Is(err, fs.ErrNotExist) {
		return k.createPrivateKey()
	}

	var parsed any
	if err == nil {
		parsed, err = ssh.ParseRawPrivateKey(text)
	}

	key, ok := parsed.(*ed25519.PrivateKey)
	if err == nil && !ok {
		err = i18n.Errorf("it is no ED25519 key")
	}

	if err != nil {
		return nil, i18n.Errorf("read the SSH key of the deployment, %s: %w", k.privateKeyFile(), err)
	}

	return *key, nil
}

func (k *keyStore) createPrivateKey() (ed25519.PrivateKey, error) {
	_, key, err := ed25519.GenerateKey(nil)
	var block *pem.Block
	if err == nil {
		block, err = ssh.MarshalPrivateKey(key, "roboconf")
	}
	if err == nil {
		err = k.writeFile(k.privateKeyFile(), pem.EncodeToMemory(block))
	}

	if err != nil {
		return nil, i18n.Errorf("create the SSH key of the deployment: %w", err)
	}

	return key, nil
}

func (k *keyStore) writeFile(file string, text []byte) error {
	if err := os.MkdirAll(k.dir, 0o700); err != nil {
		return err
	}
	return errors.Join(atomicfile.Write(file, text, 0o600), atomicfile.SyncFolder(filepath.Dir(k.dir)))
}

// machineKeys are the keys in the user data of one machine. Public keys are lines of authorized_keys.
type machineKeys struct {
	managerPublic           string
	hostPublic, hostPrivate string // for the first connection only
}

// keysFor returns the keys for a new machine. It creates the key of the manager if necessary.
func (k *keyStore) keysFor(machine target.Key) (machineKeys, error) {
	key, err := k.privateKey()
	if err != nil {
		return machineKeys{}, err
	}
	return deriveKeys(key, machine)
}

// deriveKeys derives the keys of a machine from the key of the manager. The result is deterministic, because a repeated
// request must have the same user data. The temporary host key has a different type than the key that replaces it, so
// the SSH server can offer both during the change.
func deriveKeys(manager ed25519.PrivateKey, machine target.Key) (machineKeys, error) {
	scalar, err := hkdf.Key(sha256.New, manager.Seed(), nil, "first host key "+machine.Token(), 32)
	if err != nil {
		return machineKeys{}, err
	}

	scalar[0] &= 0x7f // below the order of the curve
	host, err := ecdsa.ParseRawPrivateKey(elliptic.P256(), scalar)
	if err != nil {
		return machineKeys{}, err
	}

	der, errDER := x509.MarshalECPrivateKey(host) // the OpenSSH format contains random bytes; sshd also reads PEM
	own, errOwn := ssh.NewPublicKey(manager.Public())
	public, errPublic := ssh.NewPublicKey(host.Public())
	if err := errors.Join(errDER, errOwn, errPublic); err != nil {
		return machineKeys{}, err
	}

	private := pem.EncodeToMemory(&pem.Block{Type: "EC PRIVATE KEY", Bytes: der})
	return machineKeys{
		managerPublic: authorizedKeyLine(own),
		hostPublic:    authorizedKeyLine(public),
		hostPrivate:   string(private),
	}, nil
}

// authorizedKeyLine formats a public key as a line of authorized_keys.
func authorizedKeyLine(key ssh.PublicKey) string {
	return strings.TrimSpace(string(ssh.MarshalAuthorizedKey(key)))
}

// hostKeyFile returns the path of the file with the host key of a machine. The path includes the id, because a cloud
// may have created several machines for one target.Key, one after another.
func (k *keyStore) hostKeyFile(machine target.Key, id string) string {
	return filepath.Join(k.dir, fmt.Sprintf("%s-%.8x.pub", machine.Token(), sha256.Sum256([]byte(id))))
}

// readHostKey returns the stored host key of a machine, or "" before the first connection.
func (k *keyStore) readHostKey(machine target.Key, id string) (string, error) {
	text, err := os.ReadFile(k.hostKeyFile(machine, id))
	if errors.Is(err, fs.ErrNotExist) {
		return "", nil
	}
	return strings.TrimSpace(string(text)), err
}

// storeHostKey stores the host key that a machine printed.
func (k *keyStore) storeHostKey(machine target.Key, id, printed string) error {
	key, _, _, _, err := ssh.ParseAuthorizedKey([]byte(printed))
	if err == nil {
		err = k.writeFile(k.hostKeyFile(machine, id), ssh.MarshalAuthorizedKey(key))
	}

	if err != nil {
		return i18n.Errorf("keep the host key: %w", err)
	}

	return nil
}
