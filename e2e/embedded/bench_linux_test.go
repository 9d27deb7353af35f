//go:build e2e

package embedded_test

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/roboconf/workbench/internal/testing/seed"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/ssh"
)

// BenchmarkHosts measures how long it takes until agents run on n hosts, compared with the programs ssh and scp that
// copy the same files and start the same program.
func BenchmarkHosts(b *testing.B) {
	agent := bigAgent(b)
	for _, n := range []int{1, 10, 30} {
		b.Run(fmt.Sprintf("n=%d", n), func(b *testing.B) {
			const limit = 15 // addresses of one SSH server; OpenSSH listens on 16 (MAX_LISTEN_SOCKS)
			var farms []*farm
			for i := 0; i < n; i += limit {
				farms = append(farms, newFarm(b, min(n-i, limit)))
			}

			properties := joined(b, agent, farms...)
			key := farms[0].path("client_key")
			var ours, bare time.Duration
			for b.Loop() {
				bare += eachHost(b, n, func(i int) error {
					return farms[i/limit].bare(b.Context(), i%limit+1, key, agent)
				})

				h := ssh.New()
				specs := make([]target.Spec, n)
				ours += eachHost(b, n, func(i int) error {
					specs[i] = target.Spec{
						Key:        target.Key{Domain: "bench", App: "many", Scope: fmt.Sprintf("/vm%d", i), Gen: 1},
						Properties: properties,
						UserData:   "x",
					}

					m, err := target.Converge(b.Context(), h, specs[i], target.Up, target.Options{})
					specs[i].ID = m.ID
					return err
				})

				eachHost(b, n, func(i int) error {
					_, err := target.Converge(b.Context(), h, specs[i], target.Gone, target.Options{})
					return err
				})

				h.Close()
			}

			b.ReportMetric(ours.Seconds()/float64(b.N), "s")
			b.ReportMetric(ours.Seconds()/bare.Seconds(), "ours/bare")
		})
	}
}

// bigAgent is a program that waits, and is nearly as large as the real agent.
func bigAgent(b *testing.B) string {
	path := filepath.Join(b.TempDir(), "agent")

	text := append([]byte("#!/bin/sh\nexec sleep 300\n"), make([]byte, 9<<20)...)
	chance := seed.Rand(b)
	for i := 26; i < len(text); i++ {
		text[i] = byte(chance.Uint32()) // ssh does not compress, but networks may
	}

	if err := os.WriteFile(path, text, 0o700); err != nil {
		b.Fatal(err)
	}

	return path
}

// eachHost does something for n hosts, eight at a time, as the manager does.
func eachHost(b *testing.B, n int, do func(i int) error) time.Duration {
	begun := time.Now()

	slots := make(chan struct{}, 8)
	var work sync.WaitGroup
	for i := range n {
		work.Go(func() {
			slots <- struct{}{}
			defer func() { <-slots }()
			if err := do(i); err != nil {
				b.Error(err)
			}
		})
	}

	work.Wait()
	return time.Since(begun)
}

func (f *farm) bare(ctx context.Context, n int, key, agent string) error {
	address := fmt.Sprintf("root@127.0.1.%d", n)
	options := []string{
		"-i", key, "-o", "StrictHostKeyChecking=no", "-o", "UserKnownHostsFile=/dev/null", "-o", "LogLevel=ERROR",
	}
	copied := append(append([]string{"-P", f.port}, options...), agent, address+":"+f.home(n)+"/agent")
	if said, err := exec.CommandContext(ctx, "scp", copied...).CombinedOutput(); err != nil {
		return fmt.Errorf("scp: %w: %s", err, said)
	}

	started := append(append([]string{"-p", f.port}, options...),
		address, "setsid ~/agent >/dev/null 2>&1 </dev/null &")
	if said, err := exec.CommandContext(ctx, "ssh", started...).CombinedOutput(); err != nil {
		return fmt.Errorf("ssh: %w: %s", err, said)
	}

	return nil
}
