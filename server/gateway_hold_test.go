package server

import (
	"net/http"
	"strings"
	"testing"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/testing/wait"
	"github.com/roboconf/workbench/runtime/api"
)

// A manager without instances and clients removes its deployment. It must not do so while a slow push is busy
// elsewhere.
func TestGatewayHoldsItsManager(t *testing.T) {
	t.Parallel()
	d := prepare(t, onThisHost)
	d.Open()

	socket, err := d.Current().MakeSocket()
	d.Must(err)

	var streams wait.Log[string]
	manager := Handler(d.Running, "test")
	l, err := listenUnix(socket, http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		if strings.HasSuffix(req.URL.Path, "/events") {
			streams.Add("open")
			defer streams.Add("closed")
		}
		manager.ServeHTTP(w, req)
	}))
	d.Must(err)
	defer func() {
		l.Close()
		d.Must(d.Current().RemoveSocket())
	}()

	c, disconnect := d.gateway().Connect()
	_, err = c.Manage(soon(t), api.ManagerRequest{}, func(i18n.Text) {})
	d.Must(err)

	streams.For(t, 0, "a connection that lasts", func(event string) bool { return event == "open" })
	_, err = c.Status(soon(t))
	d.Must(err)
	if events := streams.Since(0); len(events) != 1 {
		t.Errorf("while the client is connected: %v", events)
	}

	d.Must(disconnect())
	streams.For(t, 0, "its end with the gateway", func(event string) bool { return event == "closed" })
}
