package proxylink

import (
	"context"
	"encoding/json"
	"fmt"
	"log"
	"net"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/roboconf/workbench/internal/sys/resident"
	"github.com/roboconf/workbench/runtime/platform/join"
	"github.com/roboconf/workbench/runtime/target/cluster"
)

// Argument is the first argument that makes roboconf a replica of the proxy. The second one is a file with its
// join.Pass.
const Argument = "__cluster-proxy"

// endpointDelay is how long a replica that has to stop still gets new requests from the ingress controller. Traefik
// polls a swarm every 15 seconds by default, and hears from Kubernetes within a few seconds.
const endpointDelay = 20 * time.Second

// Main runs a replica until it gets SIGTERM, and returns its exit code.
func Main(args []string) int {
	logger := log.New(os.Stderr, "", log.LstdFlags)
	if len(args) != 1 {
		logger.Printf("usage: roboconf %s FILE", Argument)
		return 2
	}

	if err := run(args[0], logger); err != nil {
		logger.Print(err)
		return 1
	}

	return 0
}

func run(passFile string, logger *log.Logger) error {
	leaving, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()

	text, err := os.ReadFile(passFile)
	if err != nil {
		return err
	}

	var pass join.Pass
	if err := json.Unmarshal(text, &pass); err != nil {
		return fmt.Errorf("%s: %w", passFile, err)
	}

	resident.Release()

	// The requests that wait in a leaving replica still need new routes.
	following, cancel := context.WithCancel(context.Background())
	defer cancel()

	replica := newReplica(logger)
	go replica.follow(following, pass.Dial, logger)

	// The open port tells the cluster that the replica is ready.
	select {
	case <-replica.configured:
	case <-leaving.Done():
		return nil
	}

	listener, err := net.Listen("tcp", fmt.Sprint(":", cluster.ProxyPort))
	if err != nil {
		return err
	}

	return replica.inner.Serve(leaving, listener, endpointDelay)
}
