package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"sync"
	"time"

	"github.com/roboconf/workbench/docker"
	"github.com/roboconf/workbench/docker/hostimage"
	"github.com/roboconf/workbench/e2e"
	"github.com/roboconf/workbench/e2e/hosttest"
	"github.com/roboconf/workbench/model/debian"
	"github.com/roboconf/workbench/samples"
)

// requiredImages returns the images that the tests use, without duplicates. It omits the images of tests that are
// skipped because their need is in missingNeeds. Tests of image building build their own images, and each deployment
// builds the image of its broker sidecar.
func requiredImages(ctx context.Context, missingNeeds []string) ([]docker.Image, error) {
	list := []docker.Image{docker.Base(), docker.BaseOf(debian.Newest), hosttest.HostImage()}
	packages := map[string][]string{}
	for _, s := range samples.All() {
		if _, err := fs.Stat(s.FS, "Dockerfile"); err == nil {
			continue // The test of this sample builds its image.
		}

		var err error
		packages[s.Name], err = hosttest.SamplePackages(s.Name)
		if err != nil {
			return nil, err
		}

		list = append(list, docker.MachineImage("", packages[s.Name]))
	}

	for _, name := range testedPackages {
		more, err := packageImages(ctx, name)
		if err != nil {
			return nil, err
		}
		list = append(list, more...)
	}

	for _, added := range djangoImagePackages {
		list = append(list, docker.BaseOf(debian.Newest).With(added))
	}

	list = append(list, hosttest.HostImage(packages["lamp"]...), hosttest.HostImage(packages["iot"]...))
	list = append(list, docker.MachineImage("", []string{"nginx"})) // for TestMarketLosesNoRequest
	list = append(list, hosttest.CloudImage(packages["lamp"]...), docker.ServerImage())
	if !slices.Contains(missingNeeds, e2e.Cgroups.Name) {
		list = append(list, hosttest.HostImage("systemd", "sudo"), hosttest.HostImage(hosttest.ShopPackages()...))
	}

	if !slices.Contains(missingNeeds, e2e.Debian.Name) {
		list = append(list, hosttest.LocalImage())
	}
	if !slices.Contains(missingNeeds, e2e.RabbitMQ.Name) {
		list = append(list, docker.RabbitImage())
	}

	seen := map[string]bool{}
	return slices.DeleteFunc(list, func(i docker.Image) (again bool) {
		again = seen[i.Tag]
		seen[i.Tag] = true
		return again
	}), nil
}

// maxParallelBuilds is how many images are built or checked at the same time.
const maxParallelBuilds = 3

// prepareImages builds the images that the engine lacks, and checks that all images are complete.
func prepareImages(ctx context.Context, out io.Writer, missingNeeds []string) error {
	list, err := requiredImages(ctx, missingNeeds)
	if err != nil {
		return err
	}

	engine, err := docker.Connect(ctx, docker.HostDiscovery(), "")
	if err != nil {
		return err
	}
	defer engine.Close()

	startTime := time.Now()

	slots := make(chan struct{}, maxParallelBuilds)
	errs := make([]error, len(list))
	var all sync.WaitGroup
	for n, i := range list {
		slots <- struct{}{}
		all.Go(func() {
			errs[n] = prepareImage(ctx, out, engine, i)
			<-slots
		})
	}

	all.Wait()

	if err := errors.Join(errs...); err != nil {
		return err
	}

	fmt.Fprintf(out, "%d images are ready after %s\n", len(list), time.Since(startTime).Round(time.Second))
	return nil
}

// prepareImage builds and checks an image, unless the engine already has it and it is complete.
func prepareImage(ctx context.Context, out io.Writer, engine *docker.Engine, i docker.Image) error {
	exists, err := engine.Has(ctx, i.Tag)
	if err != nil {
		return err
	}

	build := engine.Prepare
	if exists {
		if err := engine.Check(ctx, i.Tag); !errors.Is(err, hostimage.ErrIncomplete) {
			return err
		}
		build = engine.Renew
	}

	fmt.Fprintln(out, "building", i.Tag)

	tag, err := build(ctx, i, nil)
	if err != nil {
		return err
	}

	return engine.Check(ctx, tag)
}
