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

	"github.com/roboconf/workbench/runtime/target/userdata"
)

// join exchanges the token in the user data of a cloud for the user data of this machine. The manager gives them only to
// whoever came first, who can ask again.
func (s *source) join(ctx context.Context, j userdata.Join, dir string) (string, error) {
	secret, err := ownSecret(filepath.Join(dir, "join-secret"))
	if err != nil {
		return "", err
	}
	trusted := x509.NewCertPool()
	if !trusted.AppendCertsFromPEM([]byte(j.CA)) {
		return "", errors.New("join the manager: the user data have no certificate authority")
	}
	client := &http.Client{Timeout: s.client.Timeout, Transport: &http.Transport{
		Proxy: http.ProxyFromEnvironment, TLSClientConfig: &tls.Config{MinVersion: tls.VersionTLS13, RootCAs: trusted},
	}}
	defer client.CloseIdleConnections()
	form := url.Values{"token": {j.Token}, "secret": {secret}}.Encode()
	for n := 1; ; n++ {
		text, refused, err := s.ask(ctx, client, j.URL+"/join", form)
		if err == nil {
			return text, nil
		}
		if refused || n >= s.tries || ctx.Err() != nil {
			return "", fmt.Errorf("join the manager: %w", err)
		}
		select {
		case <-ctx.Done():
		case <-time.After(s.pause):
		}
	}
}

// ask sends one request. refused is true if another one would have the same answer.
func (s *source) ask(ctx context.Context, client *http.Client, address, form string) (text string, refused bool, err error) {
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, address, strings.NewReader(form))
	if err != nil {
		return "", true, err
	}
	r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	answer, err := client.Do(r)
	if err != nil {
		return "", false, err
	}
	defer answer.Body.Close()
	text, err = limited(answer.Body)
	if err == nil && answer.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s: %s", answer.Status, strings.TrimSpace(text))
	}
	return text, answer.StatusCode == http.StatusForbidden, err
}

// ownSecret returns the secret by which the manager knows this machine again. It is stored before it is used.
func ownSecret(file string) (string, error) {
	text, err := os.ReadFile(file)
	if errors.Is(err, fs.ErrNotExist) {
		text = []byte(rand.Text())
		err = keepPrivate(file, string(text))
	}
	if err != nil {
		return "", fmt.Errorf("join the manager: %w", err)
	}
	return string(text), nil
}
