package session

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/roboconf/workbench/internal/execwire"
	"github.com/roboconf/workbench/internal/testing/wait"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/agentd/balancing"
	"github.com/roboconf/workbench/runtime/plugin/balancer"
	"github.com/roboconf/workbench/runtime/plugin/service"
)

// newMember starts a server that answers with its name. Its check answers 200 while primary holds that name.
func newMember(t *testing.T, name string, primary *atomic.Value) balancer.Member {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/primary" && primary.Load() != name {
			w.WriteHeader(http.StatusServiceUnavailable)
		}

		fmt.Fprint(w, name)
	}))
	t.Cleanup(server.Close)

	return balancer.Member{
		ID: name, Address: server.Listener.Addr().String(), Weight: 1, PrimaryCheck: server.URL + "/primary",
	}
}

// writePool replaces the pools in the folder of an agent.
func writePool(t *testing.T, agentDir string, pool balancer.Pool) {
	dir := filepath.Join(agentDir, balancing.Folder)
	if err := os.MkdirAll(dir, 0o700); err != nil {
		t.Fatal(err)
	}

	text := must(json.Marshal(map[string]any{"format": 1, "pools": []balancer.Pool{pool}}))
	if err := os.WriteFile(filepath.Join(dir, "pools.json"), text, 0o600); err != nil {
		t.Fatal(err)
	}
}

// openFollowingOneOff starts a one-off command that follows the pools in the folder of an agent.
func openFollowingOneOff(t *testing.T, agentDir string, instance service.ExecContext) *execwire.Session {
	var exported bytes.Buffer
	must(must(open(t, instance, execwire.Export)).Run(strings.NewReader(""), &exported, io.Discard))

	setup := execwire.OneOffSetup{Context: exported.Bytes()}
	if !setup.HasPools() {
		t.Fatal("the host is not told to follow the pools")
	}

	toMachine := func(_ context.Context, command []string, in io.Reader, out, _ io.Writer) error {
		q, _ := execwire.ParseRequest(command[1:])
		Serve(context.Background(), filepath.Dir(filepath.Join(agentDir, execwire.Link)), q, in, out)

		return nil
	}

	source := must(execwire.Open(t.Context(), toMachine, execwire.Request{Mode: execwire.FollowPools, Path: "/vm/web"}))
	follow := func(pools io.Writer) { _, _ = source.Run(strings.NewReader(""), pools, io.Discard) }

	toCopy := func(_ context.Context, command []string, in io.Reader, out, _ io.Writer) error {
		merged, to := io.Pipe()
		client := must(execwire.WithHeader(execwire.OneOffOptions{}, in))
		go func() { _ = to.CloseWithError(execwire.CopyWithPools(to, client, follow)) }()

		q, _ := execwire.ParseRequest(command[1:])
		Serve(context.Background(), "/no/agent", q, must(execwire.WithHeader(setup, merged)), out)

		return nil
	}

	return must(execwire.Open(t.Context(), toCopy, execwire.Request{Mode: execwire.OneOff, Path: "/"}))
}

func TestOneOffFollowsThePrimary(t *testing.T) {
	listener := must(net.Listen("tcp", "127.61.200.1:0"))
	pool := balancer.Pool{
		Name: "sql", Listen: netip.MustParseAddrPort(listener.Addr().String()), Balancing: model.BalanceTCP, HasPrimary: true,
	}
	listener.Close()

	var primary atomic.Value
	pool.Members = []balancer.Member{newMember(t, "standby", &primary)}

	agentDir := t.TempDir()
	s := openFollowingOneOff(t, agentDir, service.ExecContext{Args: []string{"cat"}, Pools: []balancer.Pool{pool}})
	client := http.Client{Transport: &http.Transport{DisableKeepAlives: true}}

	for _, name := range []string{"first", "second"} {
		primary.Store(name)
		pool.Members = append(pool.Members, newMember(t, name, &primary))
		writePool(t, agentDir, pool)

		wait.Until(t, "the command reaches the primary "+name, func() error {
			response, err := client.Get("http://" + pool.Listen.String())
			if err != nil {
				return err
			}
			defer response.Body.Close()

			if body, _ := io.ReadAll(response.Body); string(body) != name {
				return fmt.Errorf("the answer is %q", body)
			}

			return nil
		})
	}

	expect(t, s, large, large, 0)
}

func TestOneOffWithoutReplicasFollowsNoPools(t *testing.T) {
	text := must(json.Marshal(newLookupResponse(plain, nil)))
	if (execwire.OneOffSetup{Context: text}).HasPools() {
		t.Error("the host is told to follow the pools")
	}
}

func TestOnlyCompleteLinesChangeAPool(t *testing.T) {
	const line = `[{"name":"sql","listen":"127.61.0.1:5432","members":[{"id":"new"}]}]`

	h := helper{pools: make(chan string, 1)}
	pools := []balancer.Pool{
		{Name: "sql", Listen: netip.MustParseAddrPort("127.61.0.1:5432"), Members: []balancer.Member{{ID: "old"}}},
	}

	for _, step := range []struct{ what, payload, want string }{
		{"an interrupted line", line[:30] + "\n", "old"},
		{"a machine without pools", "[]\n", "old"},
		{"another pool", strings.Replace(line, "0.1:", "0.2:", 1) + "\n", "old"},
		{"the first part of a line", line[:30], "old"},
		{"the rest", line[30:] + "\n", "new"},
	} {
		h.receivePools([]byte(step.payload))
		if len(h.pools) > 0 {
			updateMembers(pools, <-h.pools)
		}

		if got := pools[0].Members; len(got) != 1 || got[0].ID != step.want {
			t.Errorf("after %s, the members are %v", step.what, got)
		}
	}
}
