package docker

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"strconv"
	"strings"
	"time"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/network"
	"github.com/moby/moby/client"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/retry"
)

// RabbitImage returns the image for a RabbitMQ container.
func RabbitImage() Image {
	return Image{
		Tag:      "roboconf/rabbitmq:latest",
		Pull:     "rabbitmq:4-management",
		Packages: []string{"bash", "rabbitmq-server"},
	}
}

// RabbitOptions configures a RabbitMQ container.
type RabbitOptions struct {
	// Deployment is the deployment that the container belongs to. It is a part of the container's name.
	Deployment string
	// User and Password define the only account. The default account is not created.
	User, Password string
	// Image defaults to RabbitImage.
	Image Image
	// Bind is the address of this host to listen on. A zero address means loopback, and port 0 means any free port.
	Bind     netip.AddrPort
	Progress Progress
}

// Rabbit is a RabbitMQ server in a container.
type Rabbit struct {
	engine  *Engine
	id      string
	Address string // host:port
}

const (
	amqpPort        = 5672
	rabbitRunScript = `set -e
if [ -z "$(ls -d /usr/lib/rabbitmq/lib/rabbitmq_server-* 2>/dev/null)" ]; then exec docker-entrypoint.sh rabbitmq-server; fi
mkdir -p /var/lib/rabbitmq /var/log/rabbitmq /etc/rabbitmq
exec env HOME=/var/lib/rabbitmq RABBITMQ_CONF_ENV_FILE=/dev/null RABBITMQ_LOGS=- RABBITMQ_NODENAME=rabbit@localhost \
	RABBITMQ_CONFIG_FILE=/tmp/rabbitmq.conf /usr/lib/rabbitmq/lib/rabbitmq_server-*/sbin/rabbitmq-server`
	rabbitSettings = `listeners.tcp.default = 5672
default_user = %s
default_pass = %s
loopback_users = none
`
)

// RunRabbit starts a RabbitMQ server, or the deployment's existing one, and waits until it accepts connections. The
// data are stored in the container, so Destroy deletes them.
func (e *Engine) RunRabbit(ctx context.Context, o RabbitOptions) (*Rabbit, error) {
	if o.Image.Tag == "" {
		o.Image = RabbitImage()
	}

	if o.Bind.Port() == 0 {
		var err error
		o.Bind, err = freePort(ctx, o.Bind.Addr())
		if err != nil {
			return nil, err
		}
	}

	tag, err := e.Prepare(ctx, o.Image, o.Progress)
	if err != nil {
		return nil, err
	}

	name := o.containerName()
	r := &Rabbit{engine: e}
	isNew := false
	r.id, r.Address, isNew, err = e.createRabbit(ctx, name, tag, o)
	if err != nil {
		return nil, i18n.Errorf("create the container %s: %w", name, err)
	}

	undo := r.Stop // the data of an existing container are still needed
	if isNew {
		undo = r.Destroy
	}

	o.Progress.report("starting RabbitMQ in the container %s", name)

	if _, err := e.api.ContainerStart(ctx, r.id, client.ContainerStartOptions{}); err != nil {
		return nil, errors.Join(i18n.Errorf("start the container %s: %w", name, err), undo(context.WithoutCancel(ctx)))
	}

	if err := r.awaitReady(ctx); err != nil {
		return nil, errors.Join(i18n.Errorf("wait for RabbitMQ in the container %s: %w", name, err),
			undo(context.WithoutCancel(ctx)))
	}

	return r, nil
}

// createRabbit creates the container, or returns the existing one if it belongs to the deployment. isNew reports
// whether it was created.
func (e *Engine) createRabbit(
	ctx context.Context, name, tag string, o RabbitOptions,
) (id, address string, isNew bool, err error) {
	port, _ := network.PortFrom(amqpPort, network.TCP)

	if found, err := e.api.ContainerInspect(ctx, name, client.ContainerInspectOptions{}); err == nil {
		if found.Container.Config.Labels[LabelDeployment] != o.Deployment {
			return "", "", false, i18n.Errorf("a container with that name exists that does not belong to this " +
				"deployment; remove or rename it")
		}

		for _, bound := range found.Container.HostConfig.PortBindings {
			address = net.JoinHostPort(bound[0].HostIP.String(), bound[0].HostPort)
		}

		return found.Container.ID, address, false, nil
	}

	created, err := e.createContainer(ctx, client.ContainerCreateOptions{
		Name: name,
		Config: &container.Config{
			Image:    tag,
			Hostname: "localhost",
			User:     "root",
			Env: []string{
				"RABBITMQ_DEFAULT_USER=" + o.User, "RABBITMQ_DEFAULT_PASS=" + o.Password,
				"SETTINGS=" + fmt.Sprintf(rabbitSettings, o.User, o.Password),
			},
			Entrypoint:   []string{"bash", "-c", `printf %s "$SETTINGS" >/tmp/rabbitmq.conf; ` + rabbitRunScript},
			ExposedPorts: network.PortSet{port: {}},
			Labels:       map[string]string{LabelDeployment: o.Deployment, LabelRole: "broker"},
		},
		HostConfig: &container.HostConfig{
			// An explicit port stays the same after a restart.
			PortBindings: network.PortMap{port: {{HostIP: o.Bind.Addr(), HostPort: strconv.Itoa(int(o.Bind.Port()))}}},
			Init:         new(true),
		},
	})

	return created.ID, o.Bind.String(), true, err
}

// freePort returns a free port at the given address, or on loopback if the address is zero.
func freePort(ctx context.Context, addr netip.Addr) (netip.AddrPort, error) {
	if !addr.IsValid() {
		addr = netip.AddrFrom4([4]byte{127, 0, 0, 1})
	}

	l, err := (&net.ListenConfig{}).Listen(ctx, "tcp", netip.AddrPortFrom(addr, 0).String())
	if err != nil {
		return netip.AddrPort{}, i18n.Errorf("find a free port: %w", err)
	}

	return netip.MustParseAddrPort(l.Addr().String()), l.Close()
}

// awaitReady waits until the server answers.
func (r *Rabbit) awaitReady(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Minute)
	defer cancel()

	var err error
	finished := retry.Poll(ctx, 200*time.Millisecond, func() bool {
		err = r.checkReady(ctx)
		return err == nil || errors.Is(err, errStopped)
	})
	if err == nil {
		return nil
	}

	if !finished {
		ctx = context.WithoutCancel(ctx)
	}

	return i18n.Errorf("%w; its last output:\n%s", err, r.lastOutput(ctx))
}

var errStopped = i18n.Errorf("the container stopped")

// checkReady returns an error unless the container is running and the server answers.
func (r *Rabbit) checkReady(ctx context.Context) error {
	got, err := r.engine.api.ContainerInspect(ctx, r.id, client.ContainerInspectOptions{})
	if err != nil {
		return err
	}
	if !got.Container.State.Running {
		return errStopped
	}

	return checkGreeting(ctx, r.Address)
}

// checkGreeting sends the protocol header of a client. Only a running broker answers; a forwarded port alone would
// just accept the connection.
func checkGreeting(ctx context.Context, address string) error {
	conn, err := (&net.Dialer{Timeout: time.Second}).DialContext(ctx, "tcp", address)
	if err != nil {
		return err
	}
	defer conn.Close()

	if err := conn.SetDeadline(time.Now().Add(2 * time.Second)); err != nil {
		return err
	}

	if _, err := conn.Write([]byte("AMQP\x00\x00\x09\x01")); err != nil {
		return err
	}

	_, err = conn.Read(make([]byte, 1))
	return err
}

// lastOutput returns the last lines that the container printed.
func (r *Rabbit) lastOutput(ctx context.Context) string {
	logs, err := r.engine.api.ContainerLogs(ctx, r.id, client.ContainerLogsOptions{
		ShowStdout: true,
		ShowStderr: true,
		Tail:       "20",
	})
	if err != nil {
		return err.Error()
	}
	defer logs.Close()

	return readLogText(logs)
}

// Restart restarts the server with the same data and address.
func (r *Rabbit) Restart(ctx context.Context) error {
	if _, err := r.engine.api.ContainerRestart(ctx, r.id, client.ContainerRestartOptions{}); err != nil {
		return i18n.Errorf("restart RabbitMQ: %w", err)
	}
	return r.awaitReady(ctx)
}

// Stop stops the server. Its data stay; RunRabbit starts it again with the same address.
func (r *Rabbit) Stop(ctx context.Context) error {
	if _, err := r.engine.api.ContainerStop(ctx, r.id, client.ContainerStopOptions{}); err != nil && !isNotFound(err) {
		return i18n.Errorf("stop the container of RabbitMQ: %w", err)
	}
	return nil
}

// RemoveRabbit removes the RabbitMQ of a deployment with its data. It succeeds if there is none.
func (e *Engine) RemoveRabbit(ctx context.Context, deployment string) error {
	name := RabbitOptions{Deployment: deployment}.containerName()
	found, err := e.api.ContainerInspect(ctx, name, client.ContainerInspectOptions{})
	isForeign := err == nil && found.Container.Config.Labels[LabelDeployment] != deployment
	if isNotFound(err) || isForeign {
		return nil
	}
	if err != nil {
		return i18n.Errorf("look for the container %s: %w", name, err)
	}

	return (&Rabbit{engine: e, id: found.Container.ID}).Destroy(ctx)
}

// Destroy removes the server with its data. It succeeds if it does not exist.
func (r *Rabbit) Destroy(ctx context.Context) error {
	_, err := r.engine.api.ContainerRemove(ctx, r.id, client.ContainerRemoveOptions{Force: true, RemoveVolumes: true})
	if err != nil && !isNotFound(err) {
		return i18n.Errorf("remove the container of RabbitMQ: %w", err)
	}
	return nil
}

// containerName returns the name of the container.
func (o RabbitOptions) containerName() string {
	return "roboconf-" + strings.ToLower(o.Deployment) + "-broker"
}
