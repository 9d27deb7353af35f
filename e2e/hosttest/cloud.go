package hosttest

import (
	"archive/tar"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"testing"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"

	"github.com/roboconf/workbench/docker"
	"github.com/roboconf/workbench/e2e"
)

// Cloud has what the machines of a cloud need that are containers: they boot from their user data, as cloud-init of Debian does it.
type Cloud struct{ Engine, Image, Network string }

// boot does what happens at the first boot of a machine. cloud-init finds its data in the folder of the data source NoCloud. Modules
// that only a whole machine needs are left out.
const boot = `cat >/etc/cloud/cloud.cfg.d/99_test.cfg <<END
datasource_list: [NoCloud]
network: {config: disabled}
cloud_init_modules: [write-files]
cloud_config_modules: [runcmd]
cloud_final_modules: [scripts-user]
END
cloud-init init --local; cloud-init init; cloud-init modules --mode=config; cloud-init modules --mode=final
exec sleep infinity`

// NewCloud prepares machines that also have some Debian packages. It returns the address by which they reach this host.
func NewCloud(t testing.TB, packages ...string) (c Cloud, here string) {
	t.Helper()
	e2e.Docker.Require(t)
	engine, err := docker.Connect(t.Context(), docker.HostDiscovery(), "")
	if err != nil {
		t.Fatal(err)
	}
	defer engine.Close()
	c.Engine = engine.Host()
	if c.Image, err = engine.Prepare(t.Context(), CloudImage(packages...), nil); err != nil {
		t.Fatal(err)
	}
	own, err := engine.Network(t.Context(), fmt.Sprintf("cloudtest-%d-%s", os.Getpid(), t.Name()))
	if err != nil {
		t.Fatal(err)
	}
	c.Network = own.Name
	t.Cleanup(func() {
		if api, err := c.connect(context.WithoutCancel(t.Context())); err == nil {
			_, _ = api.NetworkRemove(context.WithoutCancel(t.Context()), c.Network, client.NetworkRemoveOptions{})
			_ = api.Close()
		}
	})
	return c, own.Gateway.String()
}

func (c Cloud) connect(ctx context.Context) (*client.Client, error) {
	api, err := client.New(client.WithHost(c.Engine))
	if err == nil {
		_, err = api.Ping(ctx, client.PingOptions{NegotiateAPIVersion: true})
	}
	return api, err
}

// Run runs a machine until ctx ends. It writes its address.
func (c Cloud) Run(ctx context.Context, userData io.Reader, address io.Writer) (err error) {
	api, err := c.connect(ctx)
	if err != nil {
		return err
	}
	defer api.Close()
	made, err := api.ContainerCreate(ctx, client.ContainerCreateOptions{
		Config:     &container.Config{Image: c.Image, Cmd: []string{"sh", "-c", boot}},
		HostConfig: &container.HostConfig{Init: new(true), NetworkMode: container.NetworkMode(c.Network)},
	})
	if err != nil {
		return err
	}
	defer func() {
		_, gone := api.ContainerRemove(context.WithoutCancel(ctx), made.ID, client.ContainerRemoveOptions{Force: true, RemoveVolumes: true})
		err = errors.Join(err, gone)
	}()
	seed, err := seedOf(userData, made.ID)
	if err != nil {
		return err
	}
	if _, err := api.CopyToContainer(ctx, made.ID, client.CopyToContainerOptions{DestinationPath: "/", Content: seed}); err != nil {
		return err
	}
	if _, err := api.ContainerStart(ctx, made.ID, client.ContainerStartOptions{}); err != nil {
		return err
	}
	seen, err := api.ContainerInspect(ctx, made.ID, client.ContainerInspectOptions{})
	if err != nil {
		return err
	}
	if _, err := fmt.Fprintln(address, seen.Container.NetworkSettings.Networks[c.Network].IPAddress); err != nil {
		return err
	}
	<-ctx.Done()
	return nil
}

// seedOf returns the files of the data source.
func seedOf(userData io.Reader, id string) (io.Reader, error) {
	text, err := io.ReadAll(userData)
	if err != nil {
		return nil, err
	}
	var files bytes.Buffer
	w := tar.NewWriter(&files)
	for name, text := range map[string][]byte{"user-data": text, "meta-data": []byte("instance-id: " + id + "\n")} {
		if err := w.WriteHeader(&tar.Header{Name: "var/lib/cloud/seed/nocloud/" + name, Mode: 0o600, Size: int64(len(text))}); err != nil {
			return nil, err
		}
		if _, err := w.Write(text); err != nil {
			return nil, err
		}
	}
	return &files, w.Close()
}
