package launch

import (
	"context"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/runtime/target/userdata"
)

// joinManager exchanges the token in the user data of a cloud for the user data of this machine. The manager gives them
// only to the first machine that presents the token, and that machine can ask again.
func (s *userDataReader) joinManager(ctx context.Context, j userdata.Join, dir string) (string, error) {
	secret, err := loadOrCreateSecret(filepath.Join(dir, "join-secret"))
	if err != nil {
		return "", err
	}

	trusted := x509.NewCertPool()
	if !trusted.AppendCertsFromPEM([]byte(j.CA)) {
		return "", errors.New("join the manager: the user data have no certificate authority")
	}

	client := &http.Client{Timeout: s.client.Timeout, Transport: &http.Transport{
		Proxy:           http.ProxyFromEnvironment,
		TLSClientConfig: &tls.Config{MinVersion: tls.VersionTLS13, RootCAs: trusted},
	}}

	defer client.CloseIdleConnections()

	form := url.Values{"token": {j.Token}, "secret": {secret}}.Encode()
	for n := 1; ; n++ {
		text, err := s.postJoin(ctx, client, j.URL+"/join", form)
		if err == nil {
			return text, nil
		}
		if errors.Is(err, errRefused) || n >= s.tries || ctx.Err() != nil {
			return "", fmt.Errorf("join the manager: %w", err)
		}

		_ = retry.Sleep(ctx, s.pause)
	}
}

// keyAddress is the key of user data with the address that the agent announces.
const keyAddress = userdata.AgentSetting + "ip-address-of-the-agent"

// A running agent asks the manager for its address with pauses that double from firstRejoin to longestRejoin.
const firstRejoin, longestRejoin = time.Second, time.Minute

// refreshAddress asks the manager for the address to announce, and returns the stored user data with it. A public
// address changes when a machine stops. The agent starts without an answer too, because instances must come back after
// a reboot while the manager is away.
func (r *resolvedSettings) refreshAddress(ctx context.Context, from userDataReader, j userdata.Join) (string, error) {
	from.tries = 1

	answer, failure := from.joinManager(ctx, j, r.values["data"])
	// read only now, because a running agent stores a change of broker there
	stored, err := os.ReadFile(r.storedUserDataPath())
	if err != nil || failure != nil {
		r.addressUnconfirmed = !errors.Is(failure, errRefused)
		return string(stored), err
	}

	told, err := userdata.Keys(answer)
	if err != nil {
		return "", err
	}

	keys, err := userdata.Keys(string(stored))
	if err != nil || keys[keyAddress] == told[keyAddress] {
		return string(stored), err
	}

	var text strings.Builder
	for line := range strings.Lines(string(stored)) {
		if !strings.HasPrefix(line, keyAddress) {
			text.WriteString(line)
		}
	}

	for line := range strings.Lines(answer) {
		if strings.HasPrefix(line, keyAddress) {
			text.WriteString(line)
		}
	}

	return text.String(), writePrivateFile(r.storedUserDataPath(), text.String())
}

// errRefused means that the manager does not accept the token, and never will.
var errRefused = errors.New("403 Forbidden")

// postJoin sends one join request, and returns the body of the response.
func (s *userDataReader) postJoin(ctx context.Context, client *http.Client, address, form string) (string, error) {
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, address, strings.NewReader(form))
	if err != nil {
		return "", err
	}

	r.Header.Set("Content-Type", "application/x-www-form-urlencoded")

	answer, err := client.Do(r)
	if err != nil {
		return "", err
	}
	defer answer.Body.Close()

	text, err := readLimited(answer.Body)
	switch {
	case answer.StatusCode == http.StatusForbidden:
		return "", fmt.Errorf("%w: %s", errRefused, strings.TrimSpace(text))
	case err == nil && answer.StatusCode != http.StatusOK:
		return "", fmt.Errorf("%s: %s", answer.Status, strings.TrimSpace(text))
	}

	return text, err
}

// loadOrCreateSecret returns the secret by which the manager recognizes this machine. A new secret is stored before it
// is used.
func loadOrCreateSecret(file string) (string, error) {
	text, err := os.ReadFile(file)
	if errors.Is(err, fs.ErrNotExist) {
		text = []byte(rand.Text())
		err = writePrivateFile(file, string(text))
	}

	if err != nil {
		return "", fmt.Errorf("join the manager: %w", err)
	}

	return string(text), nil
}
