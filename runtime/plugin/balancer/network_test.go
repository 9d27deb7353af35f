package balancer

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"

	"github.com/roboconf/workbench/model"
)

var poolAddress = netip.MustParseAddrPort("127.61.0.1:61000")

// network connects a pool, its clients and its members through pipes, so that tests run in virtual time.
type network struct {
	t    *testing.T
	pool *pool

	mu        sync.Mutex
	listeners map[string]*pipeListener
	silent    map[string]bool // the addresses at which a connection is neither accepted nor refused
}

// pipeListener is a net.Listener that remembers its connections.
type pipeListener struct {
	clients chan net.Conn
	closed  <-chan struct{}
	close   func()
	conns   []net.Conn // guarded by network.mu
}

func (l *pipeListener) Accept() (net.Conn, error) {
	select {
	case client := <-l.clients:
		return client, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

func (l *pipeListener) Addr() net.Addr { return &net.TCPAddr{} }

func (l *pipeListener) Close() error {
	l.close()
	return nil
}

// simulate runs a test with a pool that has no members yet.
func simulate(t *testing.T, balancing model.Balancing, hasPrimary bool, test func(*testing.T, *network)) {
	synctest.Test(t, func(t *testing.T) {
		n := &network{t: t, listeners: map[string]*pipeListener{}, silent: map[string]bool{}}

		config := Pool{Name: "Users", Listen: poolAddress, Balancing: balancing, HasPrimary: hasPrimary}
		n.pool = newPool(config, slog.New(slog.NewTextHandler(t.Output(), nil)))
		n.pool.dial = n.dial
		n.pool.start(n.listen(poolAddress.String()))
		defer n.pool.close()

		test(t, n)
	})
}

func (n *network) listen(address string) net.Listener {
	ctx, cancel := context.WithCancel(context.Background())
	l := &pipeListener{clients: make(chan net.Conn), closed: ctx.Done(), close: cancel}
	n.t.Cleanup(func() { n.kill(address) })

	n.mu.Lock()
	defer n.mu.Unlock()
	n.listeners[address] = l
	delete(n.silent, address)

	return l
}

// kill ends the program at an address, whose port then refuses connections.
func (n *network) kill(address string) {
	n.mu.Lock()
	defer n.mu.Unlock()

	if l := n.listeners[address]; l != nil {
		l.close()
		for _, conn := range l.conns {
			conn.Close()
		}
		delete(n.listeners, address)
	}
}

// unplug makes new connections to an address wait.
func (n *network) unplug(address string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.silent[address] = true
}

func (n *network) dial(ctx context.Context, address string) (net.Conn, error) {
	client, server := net.Pipe()

	n.mu.Lock()
	l, isSilent := n.listeners[address], n.silent[address]
	if l != nil {
		l.conns = append(l.conns, server)
	}
	n.mu.Unlock()

	switch {
	case isSilent:
		<-ctx.Done()
		return nil, ctx.Err()
	case l == nil:
		return nil, syscall.ECONNREFUSED
	}

	select {
	case l.clients <- server:
		return client, nil
	case <-l.closed:
		return nil, syscall.ECONNREFUSED
	}
}

// setMembers gives the pool the members with some names. A name that ends with a minus sign is withdrawn.
func (n *network) setMembers(names ...string) {
	var members []Member
	for _, name := range names {
		name, withdrawn := strings.CutSuffix(name, "-")
		m := Member{ID: name, Address: name + ":80", Weight: 1, Withdrawn: withdrawn}
		if n.pool.config.HasPrimary {
			m.PrimaryCheck = "http://" + name + ":8008/primary"
		}
		members = append(members, m)
	}

	n.pool.setMembers(members)
	synctest.Wait()
}

// serveHTTP starts a server at an address.
func (n *network) serveHTTP(address string, handler http.HandlerFunc) {
	server := &http.Server{Handler: handler, DisableGeneralOptionsHandler: true}
	go server.Serve(n.listen(address))
}

// serveName starts a member that answers each request with its name and the body of the request.
func (n *network) serveName(name string) {
	n.serveHTTP(name+":80", func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		fmt.Fprint(w, name, string(body))
	})
}

// serveLines starts a member that answers each line with its name.
func (n *network) serveLines(name string) {
	listener := n.listen(name + ":80")
	go func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			go func(conn net.Conn) {
				defer conn.Close()
				for lines := bufio.NewScanner(conn); lines.Scan(); {
					fmt.Fprintln(conn, name)
				}
			}(conn)
		}
	}()
}

// serveRole starts the check of a member. It answers with the status in the result, or not at all while that is 0.
func (n *network) serveRole(name string, status int32) *atomic.Int32 {
	current := new(atomic.Int32)
	current.Store(status)

	n.serveHTTP(name+":8008", func(w http.ResponseWriter, r *http.Request) {
		if status := current.Load(); status != 0 {
			w.WriteHeader(int(status))
			return
		}
		<-r.Context().Done()
	})

	return current
}

// caller is a client with one connection to the pool.
type caller struct {
	net.Conn
	in *bufio.Reader
}

func (n *network) connect() caller {
	conn, err := n.dial(n.t.Context(), poolAddress.String())
	if err != nil {
		n.t.Fatal(err)
	}

	n.t.Cleanup(func() { conn.Close() })

	return caller{conn, bufio.NewReader(conn)}
}

// ask sends a line, and returns the line of the answer, or "closed".
func (c caller) ask(line string) string {
	go fmt.Fprintln(c, line)

	answer, err := c.in.ReadString('\n')
	if err != nil {
		return "closed"
	}

	return strings.TrimSpace(answer)
}

// request sends a request, and returns the body of the response, or its status unless that is 200.
func (c caller) request(method, body string) string {
	request, _ := http.NewRequest(method, "http://"+poolAddress.String()+"/", strings.NewReader(body))
	go request.Write(c)

	response, err := http.ReadResponse(c.in, request)
	if err != nil {
		return err.Error()
	}
	defer response.Body.Close()

	text, _ := io.ReadAll(response.Body)
	if response.StatusCode != http.StatusOK {
		return response.Status
	}

	return string(text)
}

// get sends some requests, and returns the result of each, separated by spaces.
func (c caller) get(count int) string {
	var results []string
	for range count {
		results = append(results, c.request(http.MethodGet, ""))
	}

	return strings.Join(results, " ")
}

func expect[T comparable](t *testing.T, what string, got, want T) {
	t.Helper()

	if got != want {
		t.Errorf("%s: got %v, want %v", what, got, want)
	}
}
