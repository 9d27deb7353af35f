package deployment

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net"
	"net/netip"
	"net/url"
	"os"
	"regexp"
	"strings"
	"sync"

	"github.com/roboconf/workbench/internal/daemon"
	"github.com/roboconf/workbench/internal/secret"
	"github.com/roboconf/workbench/runtime/broker"
	"github.com/roboconf/workbench/runtime/broker/rabbit"
	"github.com/roboconf/workbench/runtime/bus"
)

// The brokers that a user can choose; anything else is an address.
const (
	Embedded = "embedded"
	// Sidecar is the embedded broker in a container beside the machines, for engines whose containers do not reach this host.
	Sidecar  = "beside"
	RabbitMQ = "rabbitmq"
	// Container is RabbitMQ in a container of the local engine.
	Container = "container"
)

// isOwn reports whether roboconf starts and ends a broker.
func isOwn(choice string) bool {
	return choice == Embedded || choice == Sidecar || choice == RabbitMQ || choice == Container
}

const secretsFile = "secrets.json"

// CheckBroker validates the choice of a broker.
func CheckBroker(choice string) error {
	if isOwn(choice) {
		return nil
	}
	_, err := parseBroker(choice)
	return err
}

// parseBroker reads the address of an existing broker, see bus.ParseURL. The credentials may come from the variables ROBOCONF_BROKER_USER and
// ROBOCONF_BROKER_PASSWORD instead.
func parseBroker(choice string) (bus.Settings, error) {
	if !strings.HasPrefix(choice, "amqp://") && !strings.HasPrefix(choice, "amqps://") {
		return bus.Settings{}, fmt.Errorf("use the broker %q: it is none of embedded, beside, rabbitmq, container, amqp://HOST, amqps://HOST", withoutSecrets(choice))
	}
	s, err := bus.ParseURL(withFilesOfCaller(choice))
	if err != nil {
		return bus.Settings{}, fmt.Errorf("use the broker %s: %w", withoutSecrets(choice), err)
	}
	s.User = cmp.Or(s.User, os.Getenv("ROBOCONF_BROKER_USER"))
	s.Password = cmp.Or(s.Password, os.Getenv("ROBOCONF_BROKER_PASSWORD"))
	if s.Cert == "" && (s.User == "" || s.Password == "") {
		return bus.Settings{}, fmt.Errorf("use the broker %s: no credentials; set ROBOCONF_BROKER_USER and ROBOCONF_BROKER_PASSWORD", withoutSecrets(choice))
	}
	return s, nil
}

// fileParameter matches a parameter of an address that names a file, such as ?cacertfile=ca.pem.
var fileParameter = regexp.MustCompile(`[?&](cacert|cert|key)file=[^&#]+`)

// withFilesOfCaller returns an address whose relative files are found after the manager has left its directory.
func withFilesOfCaller(address string) string {
	return fileParameter.ReplaceAllStringFunc(address, func(parameter string) string {
		name, escaped, _ := strings.Cut(parameter, "=")
		if file, err := url.QueryUnescape(escaped); err == nil && daemon.Path(file) != file {
			return name + "=" + url.QueryEscape(daemon.Path(file))
		}
		return parameter
	})
}

// resolveBroker returns the settings for an existing broker. It resolves references to secrets and converts a PKCS#12 file.
func resolveBroker(choice string, find func(name string) (string, error)) (bus.Settings, error) {
	s, err := parseBroker(choice)
	if err != nil {
		return s, err
	}
	if s.Password, _, err = secret.Resolve(s.Password, find); err != nil {
		return s, err
	}
	passphrase, _, err := secret.Resolve(os.Getenv("ROBOCONF_BROKER_KEY_PASSWORD"), find)
	if err != nil {
		return s, err
	}
	return s, convertPKCS12(&s, passphrase)
}

// withoutSecrets returns an address without its secrets, for messages and records.
func withoutSecrets(address string) string {
	if s, err := bus.ParseURL(address); err == nil {
		return s.String()
	}
	if _, rest, found := strings.Cut(address, "@"); found {
		return "...@" + rest
	}
	return address
}

// secrets are the credentials of a deployment.
type secrets struct {
	Manager string            `json:"manager"`           // password of the manager's user on an own broker
	Brokers map[string]string `json:"brokers,omitempty"` // addresses of existing brokers with their credentials, by their names in the record
}

func readSecrets(f Record) (secrets, error) {
	var s secrets
	text, err := os.ReadFile(f.path(secretsFile))
	if errors.Is(err, fs.ErrNotExist) {
		var b [24]byte
		_, _ = rand.Read(b[:]) // never fails
		s.Manager = hex.EncodeToString(b[:])
		if text, err = json.Marshal(s); err == nil {
			err = writePrivate(f.path(secretsFile), text)
		}
		return s, err
	}
	if err == nil {
		err = json.Unmarshal(text, &s)
	}
	if err != nil {
		return s, fmt.Errorf("read the credentials of the deployment: %w; roboconf down removes it", err)
	}
	return s, nil
}

// changeSecrets changes the stored credentials of a deployment.
func changeSecrets(f Record, change func(*secrets)) error {
	s, err := readSecrets(f)
	if err != nil {
		return err
	}
	change(&s)
	text, err := json.Marshal(s)
	if err != nil {
		return fmt.Errorf("keep the credentials of the deployment: %w", err)
	}
	return writePrivate(f.path(secretsFile), text)
}

// openBroker starts the broker of a deployment, or connects to an existing one: at the address that the user gave, otherwise at the stored
// one. An own broker listens on the address here.
func openBroker(ctx context.Context, f Record, here netip.Addr, o Options, log *slog.Logger) (*runningBroker, error) {
	s, err := readSecrets(f)
	if err != nil {
		return nil, err
	}
	switch f.Broker {
	case Embedded:
		return startOwnBroker(ctx, f, func(_ context.Context, f Record) (*brokerRun, error) { return startEmbedded(f, here, s, log) })
	case Sidecar:
		return startOwnBroker(ctx, f, func(ctx context.Context, f Record) (*brokerRun, error) { return startSidecar(ctx, f, s, o) })
	case RabbitMQ:
		return startOwnBroker(ctx, f, func(ctx context.Context, f Record) (*brokerRun, error) { return startRabbit(ctx, f, here, o.Progress) })
	case Container:
		return startOwnBroker(ctx, f, func(ctx context.Context, f Record) (*brokerRun, error) {
			return startRabbitContainer(ctx, f, here, s, o.Progress)
		})
	}
	address := s.Brokers[f.Broker]
	if withoutSecrets(o.Broker) == f.Broker {
		address = o.Broker
	}
	settings, err := resolveBroker(address, o.Secret)
	if err != nil {
		return nil, err
	}
	if u, err := url.Parse(address); err == nil && u.User != nil && s.Brokers[f.Broker] != address {
		if err := changeSecrets(f, func(all *secrets) { all.Brokers = withEntry(all.Brokers, f.Broker, address) }); err != nil {
			return nil, err
		}
	}
	return &runningBroker{kind: f.Broker, settings: settings, agents: settings}, nil
}

func withEntry(all map[string]string, name, value string) map[string]string {
	if all == nil {
		all = map[string]string{}
	}
	all[name] = value
	return all
}

// startEmbedded runs the embedded broker in this process.
func startEmbedded(f Record, here netip.Addr, s secrets, log *slog.Logger) (*brokerRun, error) {
	own := bus.ManagerAccount(f.Domain)
	own.Password = s.Manager
	b, err := broker.Open(broker.Config{Dir: f.path("broker"), Log: log, Users: []broker.User{broker.User(own)}})
	if err != nil {
		return nil, fmt.Errorf("start the broker: %w", err)
	}
	listener, err := net.Listen("tcp", cmp.Or(f.Address, netip.AddrPortFrom(here, 0).String()))
	if err != nil {
		return nil, errors.Join(fmt.Errorf("start the broker: %w; machines know this address: end what has it, or roboconf down first", err), b.Close())
	}
	var work sync.WaitGroup
	gone := make(chan struct{})
	work.Go(func() {
		defer close(gone)
		if err := b.Serve(listener); err != nil && !errors.Is(err, broker.ErrClosed) {
			log.Error("the broker ended", "error", err)
		}
	})
	return &brokerRun{
		settings: bus.Settings{Addresses: []string{listener.Addr().String()}, User: own.Name, Password: own.Password}, users: embeddedUsers{b}, ended: gone,
		stop: func(context.Context) error {
			err := b.Close()
			work.Wait()
			return err
		},
	}, nil
}

// embeddedUsers are the users of the embedded broker.
type embeddedUsers struct{ *broker.Broker }

func (o embeddedUsers) Ensure(ctx context.Context, a bus.Account) error {
	return o.Broker.Ensure(ctx, broker.User(a))
}

// startRabbit runs RabbitMQ as a private process.
func startRabbit(ctx context.Context, f Record, here netip.Addr, progress func(string)) (*brokerRun, error) {
	if progress != nil {
		progress("starting RabbitMQ as a private process, which takes some seconds")
	}
	server, err := rabbit.Start(ctx, rabbit.Options{Dir: f.path("rabbitmq"), IP: here.String()})
	if err != nil {
		return nil, fmt.Errorf("start RabbitMQ: %w", err)
	}
	at := server.Endpoint()
	return &brokerRun{
		settings: bus.Settings{Addresses: []string{at.Address}, User: at.User, Password: at.Password, CA: at.CA, TLS: at.CA != ""},
		users:    rabbitUsers{server.Accounts()}, stop: server.Stop, ended: server.Done(),
	}, nil
}

// rabbitUsers are the users of an own RabbitMQ.
type rabbitUsers struct{ rabbit.Accounts }

func (r rabbitUsers) Ensure(ctx context.Context, a bus.Account) error {
	return r.Accounts.Ensure(ctx, rabbit.Account(a))
}

// stopRabbit ends a RabbitMQ that a killed manager left.
func stopRabbit(ctx context.Context, f Record) error {
	return rabbit.End(ctx, f.path("rabbitmq"), nil)
}
