package bus

import "context"

// Account is a broker account with its permissions. Configure, Write and Read are anchored regular expressions for the
// names of queues and exchanges.
type Account struct {
	Name, Password         string
	Configure, Write, Read string
	// Keys limits the routing keys that the account may bind on the topic exchange Topic. It is a regular expression
	// for whole keys. Without Topic there is no limit.
	Topic, Keys string
}

// Accounts manages the accounts of a broker. Both methods are idempotent and wait for the broker as long as ctx
// allows.
type Accounts interface {
	Ensure(ctx context.Context, a Account) error
	Remove(ctx context.Context, name string) error
}

// TunnelAddress is where an agent reaches its broker through the SSH connection of its manager.
const TunnelAddress = "127.0.0.1:28567"

// Settings describes how to connect to a broker. Agents receive the settings in their user data (MS-43). Password and
// Key must not be printed.
type Settings struct {
	Addresses  []string // host:port, tried in random order
	VHost      string   // virtual host; "" for "/"
	User       string
	Password   string
	TLS        bool
	CA         string // PEM; "" for the system's certificate authorities
	ServerName string // the name expected in the certificate; "" for the host of the address
	Cert, Key  string // PEM of the client certificate; "" for none
	// Insecure accepts any certificate of the server. The client then shows a warning.
	Insecure bool
	// Quorum requests quorum queues (MS-70), which RabbitMQ supports. The embedded broker and single-node simulations
	// use classic queues.
	Quorum bool
}
