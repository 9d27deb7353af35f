//go:build unix

package rabbit

import (
	"encoding/pem"
	"io"
	"log"
	"net/http/httptest"
	"testing"
)

// Another program that has taken the port is not taken for a RabbitMQ with TLS.
func TestSpeaksWithTLS(t *testing.T) {
	plain := httptest.NewServer(nil)
	secure := httptest.NewUnstartedServer(nil)
	defer plain.Close()

	secure.Config.ErrorLog = log.New(io.Discard, "", 0)
	secure.StartTLS()
	defer secure.Close()

	with := func(der []byte) *TLS {
		return &TLS{Cert: string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}))}
	}
	own := with(secure.Certificate().Raw)
	if isAnswering(t.Context(), plain.Listener.Addr().String(), own) {
		t.Error("a server without TLS counts")
	}
	if isAnswering(t.Context(), secure.Listener.Addr().String(), with([]byte("another one"))) {
		t.Error("a server with another certificate counts")
	}

	for range 10 { // a busy host may need longer than one try
		if isAnswering(t.Context(), secure.Listener.Addr().String(), own) {
			return
		}
	}

	t.Error("the server with the certificate does not count")
}
