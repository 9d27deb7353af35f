//go:build e2e

package agent

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/roboconf/workbench/internal/sys/freeport"
	"github.com/roboconf/workbench/internal/testing/wait"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/lifecycle"
)

const (
	benchClients = 16
	benchRound   = 250 * time.Millisecond
)

// BenchmarkAgainstHAProxy sends requests to two replicas through the load balancer of an agent and through HAProxy, in
// alternating rounds. It reports the rate of each, and the CPU time that each process needs for a request.
func BenchmarkAgainstHAProxy(b *testing.B) {
	for _, balancing := range []model.Balancing{model.BalanceHTTP, model.BalanceTCP} {
		b.Run(string(balancing), func(b *testing.B) {
			first, second := newReplica(b, "a"), newReplica(b, "b")
			theirs, theirPID := startHAProxy(b, balancing, first, second)

			c := newCaller(b)
			c.publish(first, balancing)
			c.publish(second, balancing)
			c.request(lifecycle.DeployedStarted)

			client := &http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: benchClients}}
			var ourRequests, theirRequests float64
			for b.Loop() {
				ourRequests += sendRound(b, client, c.url())
				theirRequests += sendRound(b, client, theirs)
			}

			seconds := float64(b.N) * benchRound.Seconds()
			b.ReportMetric(ourRequests/seconds, "ours/s")
			b.ReportMetric(theirRequests/seconds, "haproxy/s")
			b.ReportMetric(ourRequests/theirRequests, "ratio")

			ourPID := c.processIn("balancer/status.json").PID
			b.ReportMetric(cpuMicroseconds(b, ourPID)/ourRequests, "our-µs/request")
			b.ReportMetric(cpuMicroseconds(b, theirPID)/theirRequests, "haproxy-µs/request")
			b.ReportMetric(float64(resident(b, ourPID))/1024, "MiB")
		})
	}
}

// cpuMicroseconds returns the CPU time that the threads of a process have used.
func cpuMicroseconds(b *testing.B, pid int) (sum float64) {
	files, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/schedstat", pid))
	for _, file := range files {
		var nanoseconds float64
		text, _ := os.ReadFile(file)
		if _, err := fmt.Sscan(string(text), &nanoseconds); err != nil {
			b.Fatal(err)
		}

		sum += nanoseconds / 1000
	}

	return sum
}

// sendRound lets all clients send requests for one round, and returns the number of responses.
func sendRound(b *testing.B, client *http.Client, url string) float64 {
	var responses atomic.Int64
	var clients sync.WaitGroup

	end := time.Now().Add(benchRound)
	for range benchClients {
		clients.Go(func() {
			for time.Now().Before(end) {
				response, err := client.Get(url)
				if err != nil || response.StatusCode != http.StatusOK {
					b.Error(response, err)
					return
				}

				_, _ = io.Copy(io.Discard, response.Body)
				response.Body.Close()
				responses.Add(1)
			}
		})
	}

	clients.Wait()

	return float64(responses.Load())
}

// startHAProxy starts HAProxy in front of two replicas, and returns its URL and its process.
func startHAProxy(b *testing.B, balancing model.Balancing, first, second *replica) (url string, pid int) {
	program, err := exec.LookPath("haproxy")
	if err != nil {
		b.Skip("install haproxy")
	}

	listener, err := freeport.Listen("127.0.0.1")
	if err != nil {
		b.Fatal(err)
	}

	address := listener.Addr().String()
	listener.Close()

	file := filepath.Join(b.TempDir(), "haproxy.cfg")
	config := fmt.Sprintf("global\n maxconn 200\nlisten users\n mode %s\n bind %s\n balance roundrobin\n timeout connect 2s\n"+
		" timeout client 1m\n timeout server 1m\n server a %s\n server b %s\n",
		balancing, address, first.server.Listener.Addr(), second.server.Listener.Addr())
	if err := os.WriteFile(file, []byte(config), 0o600); err != nil {
		b.Fatal(err)
	}

	cmd := exec.CommandContext(b.Context(), program, "-db", "-f", file)
	cmd.Stderr = b.Output()
	if err := cmd.Start(); err != nil {
		b.Fatal(err)
	}

	b.Cleanup(func() { _ = cmd.Wait() })
	wait.Until(b, "HAProxy listens", func() error {
		conn, err := net.Dial("tcp", address)
		if err != nil {
			return err
		}
		return conn.Close()
	})

	return "http://" + address, cmd.Process.Pid
}
