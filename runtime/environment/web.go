package environment

import (
	"net"

	"github.com/roboconf/workbench/internal/config"
)

// Web says where the manager listens on TCP; see api.ListenSettings.
type Web struct {
	Listen, URL, Certificate, Key string
	Historical                    bool
}

// webOf reads the listen settings from the keys of an environment. If a manager on another host listens on all
// addresses, its URL defaults to the name of that host.
func webOf(keys map[string]string, manager Host) Web {
	w := Web{
		keys[config.KeyListen], keys[config.KeyURL], keys[config.KeyCertificate], keys[config.KeyTLSKey],
		keys[config.KeyHistorical] == "true",
	}

	host, port, err := net.SplitHostPort(w.Listen)
	if err == nil && w.URL == "" && manager != (Host{}) &&
		!manager.inCloud && (host == "" || net.ParseIP(host).IsUnspecified()) {
		w.URL = "https://" + net.JoinHostPort(manager.Name(), port)
	}

	return w
}

// addTo writes the settings into keys. It is the inverse of webOf.
func (w Web) addTo(keys map[string]string) {
	for key, value := range map[string]string{
		config.KeyListen: w.Listen, config.KeyURL: w.URL, config.KeyCertificate: w.Certificate, config.KeyTLSKey: w.Key,
	} {
		if value != "" {
			keys[key] = value
		}
	}

	if w.Historical {
		keys[config.KeyHistorical] = "true"
	}
}
