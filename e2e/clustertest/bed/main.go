//go:build linux

// Command bed runs a test bed until it is interrupted.
//
// Its argument is swarm or kubernetes.
package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"time"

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

func run(ctx context.Context, kind string) error {
	switch kind {
	case "swarm":
		return runUntilInterrupted(ctx, clustertest.StartSwarm, clustertest.SwarmVariable, swarmHelp,
			clustertest.Registry)
	case "kubernetes":
		return runUntilInterrupted(ctx, clustertest.StartKubernetes, clustertest.KubernetesVariable, kubernetesHelp,
			clustertest.Registry, strings.TrimPrefix(clustertest.APIServer, "https://"),
			clustertest.IngressAddress+":80", clustertest.IngressAddress+":443")
	}

	return errors.New("usage: bed swarm|kubernetes")
}

const (
	commonHelp = `  $BED/bed.sh run bash        # a shell in the network of the bed
  $BED/bed.sh on node1 bash   # a shell on a node
`
	swarmHelp = `  $BED/bed.sh on node1 docker node ls
  $BED/bed.sh run ssh -i $BED/key -o UserKnownHostsFile=$BED/known_hosts root@` + clustertest.Gateway + "1"
	kubernetesHelp = `  $BED/bed.sh api /api/v1/nodes
  export KUBECONFIG=$BED/kubeconfig`
)

// runUntilInterrupted starts a bed, prints how to use it, and closes it when ctx is canceled. envVariable is the
// variable that makes tests use this bed. The addresses in relayed get a port on this host.
func runUntilInterrupted(
	ctx context.Context, start func(context.Context) (*clustertest.Bed, error), envVariable, extraHelp string,
	relayed ...string,
) error {
	startTime := time.Now()

	b, err := start(ctx)
	if err != nil {
		return err
	}

	fmt.Printf("Ready after %s. Ctrl-C or kill %d removes the bed.\n",
		time.Since(startTime).Round(time.Second), os.Getpid())
	fmt.Printf("  BED=%s\n  export %s=$BED   # tests use this bed\n%s\n", b.Dir, envVariable, commonHelp+extraHelp)

	for _, address := range relayed {
		relay, err := b.RelayIn(address)
		if err != nil {
			return errors.Join(err, b.Close())
		}
		defer relay.Close()

		fmt.Printf("  %s leads to %s\n", relay.Address, address)
	}

	<-ctx.Done()

	return b.Close()
}
