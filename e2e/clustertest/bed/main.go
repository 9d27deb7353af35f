//go:build linux

// Command bed holds a test bed until it is interrupted.
//
// Its argument is swarm or kubernetes. With build, it only builds the program of Kubernetes, unless that exists.
package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"strings"
	"syscall"
	"time"

	"github.com/roboconf/workbench/e2e"
	"github.com/roboconf/workbench/e2e/clustertest"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := run(ctx, strings.Join(os.Args[1:], " "))
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, "bed:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, verb string) error {
	switch verb {
	case "build":
		return build(ctx)
	case "swarm":
		return hold(ctx, clustertest.StartSwarm, clustertest.SwarmVariable, swarmHelp)
	case "kubernetes":
		if err := build(ctx); err != nil {
			return err
		}
		return hold(ctx, clustertest.StartKubernetes, clustertest.KubernetesVariable, kubernetesHelp)
	}

	return errors.New("usage: bed swarm|kubernetes|build")
}

const (
	help = `  $BED/bed.sh run bash        # a shell in the network of the bed
  $BED/bed.sh on node1 bash   # a shell on a node
`
	swarmHelp = `  $BED/bed.sh on node1 docker node ls
  $BED/bed.sh run ssh -i $BED/key -o UserKnownHostsFile=$BED/known_hosts root@` + clustertest.Gateway + "1"
	kubernetesHelp = `  $BED/bed.sh api /api/v1/nodes
  export KUBECONFIG=$BED/kubeconfig`
)

func hold(ctx context.Context, start func(context.Context) (*clustertest.Bed, error), variable, more string) error {
	began := time.Now()

	b, err := start(ctx)
	if err != nil {
		return err
	}

	fmt.Printf("Ready after %s. Ctrl-C or kill %d removes the bed.\n",
		time.Since(began).Round(time.Second), os.Getpid())
	fmt.Printf("  BED=%s\n  export %s=$BED   # tests use this bed\n%s\n", b.Dir, variable, help+more)
	<-ctx.Done()

	return b.Close()
}

// build builds the program of Kubernetes if nothing else is missing. It runs in the root of the clone.
func build(ctx context.Context) error {
	program, err := e2e.Kubernetes.Find()
	if !errors.Is(err, e2e.ErrNotBuilt) {
		return err
	}

	fmt.Println("building", program+"; this takes a quarter of an hour, once")

	// The file gets its name last, so that it is complete if it exists.
	cmd := exec.CommandContext(ctx, "sh", "-ec", `version=$(go list -m -f '{{.Version}}' k8s.io/kubernetes)
		CGO_ENABLED=0 go build -trimpath -gcflags=all=-dwarf=false -o "$0.$$" \
			-ldflags "-s -w -X k8s.io/component-base/version.gitVersion=$version" .
		mv "$0.$$" "$0"`, program)

	cmd.Dir = "tools/kubernetes"
	cmd.Stderr = os.Stderr
	return cmd.Run()
}
