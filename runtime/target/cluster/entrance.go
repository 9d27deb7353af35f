package cluster

import (
	"context"
	"crypto/x509"
	"encoding/pem"
	"net"
	"time"

	"github.com/roboconf/workbench/internal/config/webrules"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
)

// ProxyPort is the port at which a replica of the proxy gets plain HTTP from the ingress controller. It is open while
// the replica is ready.
const ProxyPort = 8080

// ProxyReplicas is the number of replicas of the proxy, so that one of them can be replaced or drained.
const ProxyReplicas = 2

// ProxyGrace is the time from SIGTERM to SIGKILL for a replica of the proxy, whose requests may wait for a minute.
const ProxyGrace = 90 * time.Second

// Entrance is the way of visitors into an application: the objects that tell the ingress controller of the cluster
// about its names, and the replicas of the proxy to which they lead (ADR 0065).
type Entrance struct {
	// App names the application. Its scope is not used.
	App target.Key
	// Properties are those of the target.
	Properties map[string]string
	Names      []string
	// Carried lists the names whose certificates a move brings along. It is only set in a plan.
	Carried []string
	// Proxy is the zero value in a plan.
	Proxy Proxy
}

// Key returns the key from which the objects of the entrance get their name.
func (e Entrance) Key() target.Key {
	return target.Key{Domain: e.App.Domain, App: e.App.App, Scope: "proxy"}
}

// Proxy describes a replica of the proxy. It needs no privilege, but a folder at AgentFolder that it can write to.
type Proxy struct {
	Command []string
	// Settings are a secret, which the replica reads from SettingsFile.
	Settings string
	// Architecture is the only GOARCH for which the manager has the program, or "" if there are several.
	Architecture string
}

// ProxyCommand returns the command that fetches roboconf from the manager, and runs it with some arguments. programs
// has the form of AgentsKey.
func ProxyCommand(managerAddress, programs string, arguments ...string) []string {
	const program = AgentFolder + "/roboconf"

	host, port, _ := net.SplitHostPort(managerAddress) // A plan may not know it yet.
	command := []string{"bash", "--norc", "-c", installScript(), "roboconf", host, port, programs, "", downloadFile}

	return append(append(command, program, program), arguments...)
}

// EntranceState is what a cluster says about an entrance.
type EntranceState struct {
	// Addresses are the IP addresses or host names at which visitors reach the ingress controller, if they are known.
	Addresses []string
	// Obstacle says why a replica of the proxy does not run, if the cluster knows a reason.
	Obstacle i18n.Text
}

// StoredCertificate is the certificate that a cluster has for a name.
type StoredCertificate struct {
	Name string
	// Chain and Key are in PEM. They are empty if the certificate is missing.
	Chain, Key []byte
	// IsRenewed is set if the cluster renews it.
	IsRenewed bool
	// Advice says what to do about a certificate that is missing or about to expire.
	Advice i18n.Text
}

// LeafFor returns the first certificate of a chain in PEM, or nil unless it is for a name.
func LeafFor(name string, chain []byte) *x509.Certificate {
	block, _ := pem.Decode(chain)
	if block == nil {
		return nil
	}

	leaf, err := x509.ParseCertificate(block.Bytes)
	if err != nil || leaf.VerifyHostname(webrules.Example(name)) != nil {
		return nil
	}

	return leaf
}

// EntranceKeeper is the part of Engine that can give an application an Entrance.
type EntranceKeeper interface {
	// ReviewEntrance says what the cluster has and lacks for an entrance, whose application may be unknown. It
	// changes nothing.
	ReviewEntrance(ctx context.Context, e Entrance) (Review, error)
	// ApplyEntrance creates or updates the objects of an entrance. It does not wait for its replicas.
	ApplyEntrance(ctx context.Context, e Entrance) error
	// ObserveEntrance returns the state of an entrance.
	ObserveEntrance(ctx context.Context, e Entrance) (EntranceState, error)
	// Certificates returns the certificates of the names that the cluster lets us read.
	Certificates(ctx context.Context, e Entrance) ([]StoredCertificate, error)
	// RemoveEntrances removes the entrance of an application, or those of a whole domain if the key names no
	// application. It returns when they are gone.
	RemoveEntrances(ctx context.Context, properties map[string]string, of target.Key) error
}
