// Package rabbit runs RabbitMQ as a private process of this host.
//
// All its files are in one folder. It uses its own ports, credentials and cookie, so it does not affect a RabbitMQ
// installed as a system service. It exits with its parent process. Tests use it as the reference for the embedded
// broker.
package rabbit

import (
	"errors"
	"log/slog"
)

// Options configures a RabbitMQ.
type Options struct {
	// Dir is the folder for settings, data, logs and credentials. It is created if it is missing. Only one Server at
	// a time can use it; the next one continues with the same data, ports and credentials.
	Dir string
	// Program is the path of rabbitmq-server. It defaults to the result of Find.
	Program string
	// IP is the address to listen on. It defaults to 127.0.0.1.
	IP string
	// Port is the port for clients. When it is zero, the port that Dir had before is used, or else a free port.
	Port int
	// TLS, when not nil, is required for every client.
	TLS *TLS
	// MemoryLimit is the size of the process in bytes above which publishers are blocked. Zero means 2 GiB. RabbitMQ
	// itself needs 150 MiB, and 600 MiB with a thousand agents.
	MemoryLimit int64
	// Progress, when not nil, is called with a short text for each step of Start.
	Progress func(string)
	Log      *slog.Logger // nil disables logging
}

// TLS contains the certificates of a listener as PEM.
type TLS struct {
	CA        string // certificate authority of Cert and of the clients
	Cert, Key string
	// Demand refuses clients without a certificate. Otherwise a password is sufficient. For the mechanism EXTERNAL,
	// the common name of the certificate is the user name.
	Demand bool
}

// Endpoint contains the address and credentials of the administrator. Password must not be printed.
type Endpoint struct {
	Address        string // host:port
	User, Password string
	CA             string // PEM, when the listener requires TLS
}

// ErrBusy means that another running Server uses the folder.
var ErrBusy = errors.New("the folder is used by a running broker")

// ErrPort means that another program uses the port.
var ErrPort = errors.New("another program uses the port")

// Account is a user with its permissions. Each permission is a regular expression for whole names of queues and
// exchanges, and "" permits nothing.
type Account struct {
	Name, Password         string
	Configure, Write, Read string
	// Keys limits the routing keys that the user may bind on the topic exchange Topic. It is a regular expression for
	// whole keys. Without Topic there is no limit.
	Topic, Keys string
}
