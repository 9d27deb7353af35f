package docker

import (
	"encoding/json"
	"net/http"
	"testing"
)

// failedPullOf returns the error of a pull for which the engine sends a status and a message. With the status 200, the
// error follows some progress in the stream.
func failedPullOf(t *testing.T, status int, message string, progress ...map[string]string) error {
	t.Helper()
	e := engineThat(t, func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodPost {
			http.Error(w, `{"message":"No such image"}`, http.StatusNotFound)
			return
		}

		w.WriteHeader(status)
		out := json.NewEncoder(w)
		failure := map[string]string{"message": message}
		if status != http.StatusOK {
			_ = out.Encode(failure)
			return
		}
		for _, line := range progress {
			_ = out.Encode(line)
		}
		_ = out.Encode(map[string]any{"errorDetail": failure, "error": message})
	})

	err := e.Pull(t.Context(), "r.test/node:24", "", nil)
	if err == nil {
		t.Fatal("the pull succeeded")
	}
	return err
}

const (
	resolving = `failed to resolve reference "r.test/node:24": `
	headOf    = "unknown: " + resolving + "unexpected status from HEAD request to https://r.test/v2/node/manifests/24: "
)

func TestEachAnswerOfARegistryCounts(t *testing.T) {
	for _, c := range []struct {
		status  int
		message string
	}{
		// The classic store, and Podman.
		{404, "manifest for r.test/node:24 not found"},
		{500, "toomanyrequests: slow down"},
		{500, "denied: your token has expired"},
		{500, `Head "https://r.test/v2/node/manifests/24": unauthorized: wrong password`},
		{500, `Head "https://r.test/v2/node/manifests/24": no basic auth credentials`},
		{500, "received unexpected HTTP status: 503 Service Unavailable"},
		{500, "error parsing HTTP 429 response body: invalid character 'T'"},
		{200, "reading manifest 24 in r.test/node: manifest unknown"},
		// The store of containerd.
		{500, "error from registry: pull rate limit reached"},
		{200, "error from registry: pull rate limit reached"},
		{403, "error from registry: the project is archived"},
		{401, "login required"},
		{429, "slow down"},
		{500, headOf + "429 Too Many Requests"},
		{500, headOf + "403 Forbidden"},
		{500, headOf + "503 Service Unavailable"},
		{500, resolving + "pull access denied: authorization failed: no basic auth credentials"},
	} {
		if err := failedPullOf(t, c.status, c.message); !RegistryRefused(err) {
			t.Errorf("status %d is taken for silence: %v", c.status, err)
		}
	}

	begun := map[string]string{"status": "Pulling from node", "id": "24"}
	if err := failedPullOf(t, 200, "unexpected EOF", begun); !RegistryRefused(err) {
		t.Errorf("a download that breaks off is taken for silence: %v", err)
	}
}

func TestTheNetworkIsNoRegistry(t *testing.T) {
	const request = resolving + `failed to do request: Head "https://r.test/v2/node/manifests/24": `
	for _, message := range []string{
		`Get "https://r.test/v2/": dial tcp: lookup r.test: no such host`,
		`Get "https://r.test/v2/": Forbidden`,
		`Get "https://r.test/v2/": x509: certificate signed by unknown authority`,
		"error parsing HTTP 403 response body: invalid character '<'",
		request + "dial tcp 192.0.2.1:443: connect: connection refused",
		"unknown: " + request + "net/http: TLS handshake timeout",
		headOf + "502 Bad Gateway",
	} {
		if err := failedPullOf(t, 500, message); RegistryRefused(err) {
			t.Errorf("taken for an answer: %v", err)
		}
	}

	trying := map[string]string{"status": "Trying to pull r.test/node:24..."}
	if err := failedPullOf(t, 200, "dial tcp: i/o timeout", trying); RegistryRefused(err) {
		t.Errorf("the progress of Podman is taken for an answer: %v", err)
	}
}
