package balancer

import (
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/roboconf/workbench/model"
)

// simulateHTTP runs a test with a pool whose members are a and b. Only b is started.
func simulateHTTP(t *testing.T, test func(*testing.T, *network)) {
	simulate(t, model.BalanceHTTP, false, func(t *testing.T, n *network) {
		n.serveName("b")
		n.setMembers("a", "b")
		test(t, n)
	})
}

func TestRequestsOfOneConnectionAreShared(t *testing.T) {
	simulateHTTP(t, func(t *testing.T, n *network) {
		n.serveName("a")
		expect(t, "answers", n.connect().get(6), "a b a b a b")
	})
}

func TestADeadReplicaGetsNoRequestUntilItIsBack(t *testing.T) {
	simulateHTTP(t, func(t *testing.T, n *network) {
		c := n.connect()
		expect(t, "a refused request with a body", c.request(http.MethodPost, "+order"), "b+order")
		expect(t, "while it is dead", c.get(3), "b b b")

		n.serveName("a")
		time.Sleep(2 * probePause)
		expect(t, "its share afterwards", strings.Count(c.get(4), "a"), 2)
	})
}

func TestAnUnreachableReplicaDelaysOneRequest(t *testing.T) {
	simulateHTTP(t, func(t *testing.T, n *network) {
		n.unplug("a:80")

		began := time.Now()
		expect(t, "answers", n.connect().get(5), "b b b b b")
		expect(t, "time", time.Since(began), dialTimeout)
	})
}

func TestAFrozenReplicaIsLeftOut(t *testing.T) {
	simulateHTTP(t, func(t *testing.T, n *network) {
		thawed := make(chan struct{})
		n.serveHTTP("a:80", func(w http.ResponseWriter, _ *http.Request) {
			<-thawed
			fmt.Fprint(w, "a")
		})

		first := make(chan string)
		go func() { first <- n.connect().get(1) }()
		time.Sleep(stallTime + time.Millisecond)

		c := n.connect()
		expect(t, "while it is probed", c.get(4), "b b b b")

		time.Sleep(probeTimeout)
		expect(t, "while it is frozen", c.get(4), "b b b b")

		close(thawed)
		expect(t, "the request that it had", <-first, "a")
		time.Sleep(2 * probePause)
		expect(t, "its share afterwards", strings.Count(c.get(4), "a"), 2)
	})
}

func TestASlowRequestDoesNotTakeItsReplicaOut(t *testing.T) {
	simulateHTTP(t, func(t *testing.T, n *network) {
		n.serveHTTP("a:80", func(w http.ResponseWriter, r *http.Request) {
			if r.Method == http.MethodPost {
				time.Sleep(time.Minute)
			}
			fmt.Fprint(w, "a")
		})

		slow := make(chan string)
		go func() { slow <- n.connect().request(http.MethodPost, "") }()
		time.Sleep(30 * time.Second)

		expect(t, "meanwhile", n.connect().get(4), "b a b a")
		expect(t, "the slow request", <-slow, "a")
	})
}

func TestOnlySafeRequestsAreRepeated(t *testing.T) {
	for method, want := range map[string]string{"GET": "b", "POST": "502 Bad Gateway", "DELETE": "502 Bad Gateway"} {
		simulateHTTP(t, func(t *testing.T, n *network) {
			n.serveHTTP("a:80", func(http.ResponseWriter, *http.Request) { n.kill("a:80") })
			expect(t, method, n.connect().request(method, ""), want)
		})
	}
}

func TestAFatalRequestReachesTwoReplicasAtMost(t *testing.T) {
	simulate(t, model.BalanceHTTP, false, func(t *testing.T, n *network) {
		var crashes atomic.Int32
		for _, address := range []string{"a:80", "b:80", "c:80"} {
			n.serveHTTP(address, func(http.ResponseWriter, *http.Request) {
				crashes.Add(1)
				n.kill(address)
			})
		}

		n.setMembers("a", "b", "c")
		expect(t, "answer", n.connect().get(1), "502 Bad Gateway")
		expect(t, "crashes", crashes.Load(), 2)
	})
}

func TestAWithdrawnReplicaFinishesItsRequests(t *testing.T) {
	simulateHTTP(t, func(t *testing.T, n *network) {
		n.serveHTTP("a:80", func(w http.ResponseWriter, _ *http.Request) {
			time.Sleep(stallTime / 2)
			fmt.Fprint(w, "a")
		})

		open := make(chan string)
		go func() { open <- n.connect().request(http.MethodPost, "") }()
		synctest.Wait()

		n.setMembers("b", "a-")
		expect(t, "new requests", n.connect().get(2), "b b")
		expect(t, "the open request", <-open, "a")
	})
}

func TestRequestsWaitForAReplica(t *testing.T) {
	simulate(t, model.BalanceHTTP, false, func(t *testing.T, n *network) {
		c := n.connect()

		began := time.Now()
		expect(t, "without a replica", c.get(1), "503 Service Unavailable")
		expect(t, "time", time.Since(began), HoldTime)

		n.setMembers("a")
		time.AfterFunc(HoldTime/2, func() { n.serveName("a") })
		expect(t, "with a replica that starts late", c.request(http.MethodPost, "+order"), "a+order")
	})
}

func TestTheReplicaSeesTheRequestOfTheCaller(t *testing.T) {
	simulateHTTP(t, func(t *testing.T, n *network) {
		n.serveHTTP("a:80", func(w http.ResponseWriter, r *http.Request) {
			w.Header()["Content-Type"] = nil
			fmt.Fprint(w, r.Host, " ", r.RequestURI, " ", r.Header)
		})
		n.setMembers("a")

		for host, want := range map[string]string{poolAddress.String(): "a:80", "users.example": "users.example"} {
			c := n.connect()
			go fmt.Fprintf(c, "GET /a%%2Fb//c?d=1;e HTTP/1.1\r\nHost: %s\r\nX-Forwarded-For: 192.0.2.1\r\n\r\n", host)

			response, err := http.ReadResponse(c.in, nil)
			if err != nil {
				t.Fatal(err)
			}

			body, _ := io.ReadAll(response.Body)
			expect(t, "request", string(body), want+" /a%2Fb//c?d=1;e map[X-Forwarded-For:[192.0.2.1]]")
			expect(t, "added type", response.Header.Get("Content-Type"), "")
		}
	})
}

func TestStreamsAreNotBuffered(t *testing.T) {
	simulateHTTP(t, func(t *testing.T, n *network) {
		n.serveHTTP("a:80", func(w http.ResponseWriter, r *http.Request) {
			fmt.Fprint(w, "first")
			http.NewResponseController(w).Flush()
			<-r.Context().Done()
		})

		c := n.connect()
		go fmt.Fprint(c, "GET / HTTP/1.1\r\nHost: users\r\n\r\n")

		response, err := http.ReadResponse(c.in, nil)
		if err != nil {
			t.Fatal(err)
		}

		start, _ := io.ReadAll(io.LimitReader(response.Body, 5))
		expect(t, "start", string(start), "first")
	})
}

func TestWebSocketsPass(t *testing.T) {
	simulateHTTP(t, func(t *testing.T, n *network) {
		n.serveHTTP("a:80", func(w http.ResponseWriter, _ *http.Request) {
			conn, in, _ := http.NewResponseController(w).Hijack()
			defer conn.Close()

			fmt.Fprint(conn, "HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n")
			for line, err := in.ReadString('\n'); err == nil; line, err = in.ReadString('\n') {
				fmt.Fprint(conn, line)
			}
		})

		c := n.connect()
		go fmt.Fprint(c, "GET / HTTP/1.1\r\nHost: users\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n")

		if response, err := http.ReadResponse(c.in, nil); err != nil || response.StatusCode != 101 {
			t.Fatal(response, err)
		}

		time.Sleep(time.Hour)
		expect(t, "echo", c.ask("ping"), "ping")
	})
}

func TestOtherProtocolsAreSharedByConnection(t *testing.T) {
	simulate(t, model.BalanceHTTP, false, func(t *testing.T, n *network) {
		n.serveLines("a")
		n.serveLines("b")
		n.setMembers("a", "b")

		expect(t, "HTTP/2", n.connect().ask("PRI * HTTP/2.0"), "a")
		expect(t, "TLS", n.connect().ask("\x16\x03\x01"), "b")
	})
}

func FuzzClassify(f *testing.F) {
	f.Add([]byte("GET / HTTP/1.1"))
	f.Add([]byte("PRI * HTTP/2.0"))
	f.Add([]byte("\x16\x03\x01"))

	f.Fuzz(func(t *testing.T, start []byte) {
		whole := classify(start)
		if whole == undecided && len(start) > maxMethodLength {
			t.Errorf("%q is still undecided", start)
		}

		for n := range start {
			if part := classify(start[:n]); part != undecided && part != whole {
				t.Errorf("%q is %d, but its first %d bytes are %d", start, whole, n, part)
			}
		}
	})
}

// exchange sends raw text through a new connection, and returns everything that arrives until the connection is closed.
func (n *network) exchange(text string) string {
	c := n.connect()
	go io.WriteString(c, strings.ReplaceAll(text, "\n", "\r\n"))

	answer, _ := io.ReadAll(c.in)

	return strings.ReplaceAll(string(answer), "\r\n", "\n")
}

func TestFramingOfMessages(t *testing.T) {
	const last = "Host: users\nConnection: close\n"

	for name, c := range map[string]struct{ request, want string }{
		"HEAD has a length, but no body": {
			"HEAD /text HTTP/1.1\n" + last + "\n",
			"HTTP/1.1 200 OK\nConnection: close\nContent-Length: 4\n\n",
		},
		"204 has no body": {
			"GET /empty HTTP/1.1\n" + last + "\n",
			"HTTP/1.1 204 No Content\nConnection: close\n\n",
		},
		"a stream keeps its trailer": {
			"GET /stream HTTP/1.1\n" + last + "\n",
			"HTTP/1.1 200 OK\nConnection: close\nTrailer: Sum\nTransfer-Encoding: chunked\n\n4\ntext\n0\nSum: 1\n\n",
		},
		"HTTP/1.0 gets no chunks": {
			"GET /stream HTTP/1.0\nConnection: keep-alive\n\n",
			"HTTP/1.1 200 OK\nConnection: close\n\ntext",
		},
		"HTTP/1.0 can keep its connection": {
			"GET /empty HTTP/1.0\nConnection: keep-alive\n\nGET /empty HTTP/1.0\n\n",
			"HTTP/1.1 204 No Content\nConnection: keep-alive\n\nHTTP/1.1 204 No Content\nConnection: close\n\n",
		},
		"a client that asks before it sends its body": {
			"POST /echo HTTP/1.1\n" + last + "Expect: 100-continue\nContent-Length: 2\n\nhi",
			"HTTP/1.1 100 Continue\n\nHTTP/1.1 200 OK\nConnection: close\nContent-Length: 2\n\nhi",
		},
		"a request follows a body in chunks": {
			"POST /echo HTTP/1.1\nHost: users\nTransfer-Encoding: chunked\n\n1\nh\n1\ni\n0\n\nGET /empty HTTP/1.1\n" + last + "\n",
			"HTTP/1.1 200 OK\nContent-Length: 2\n\nhiHTTP/1.1 204 No Content\nConnection: close\n\n",
		},
		"a response before the end of the body": {
			"POST /refuse HTTP/1.1\nHost: users\nContent-Length: 1000000\n\nhi",
			"HTTP/1.1 403 Forbidden\nContent-Length: 0\n\n",
		},
		"a response that breaks off stays incomplete": {
			"GET /break HTTP/1.1\nHost: users\n\n",
			"HTTP/1.1 200 OK\nTransfer-Encoding: chunked\n\n4\ntext\n",
		},
		"an upgrade that the replica ignores": {
			"GET /empty HTTP/1.1\nHost: users\nConnection: Upgrade\nUpgrade: h2c\n\nGET /empty HTTP/1.1\n" + last + "\n",
			"HTTP/1.1 204 No Content\n\nHTTP/1.1 204 No Content\nConnection: close\n\n",
		},
	} {
		simulateHTTP(t, func(t *testing.T, n *network) {
			n.serveHTTP("a:80", serveFramings)
			n.setMembers("a")
			expect(t, name, n.exchange(c.request), c.want)
		})
	}
}

// serveFramings answers with another kind of response for each path.
func serveFramings(w http.ResponseWriter, r *http.Request) {
	w.Header()["Date"] = nil
	w.Header()["Content-Type"] = nil

	switch r.URL.Path {
	case "/text":
		fmt.Fprint(w, "text")
	case "/empty":
		w.WriteHeader(http.StatusNoContent)
	case "/echo":
		body, _ := io.ReadAll(r.Body)
		w.Write(body)
	case "/refuse":
		w.WriteHeader(http.StatusForbidden)
	case "/stream":
		w.Header().Set("Trailer", "Sum")
		fmt.Fprint(w, "text")
		w.Header().Set("Sum", "1")
	case "/break":
		fmt.Fprint(w, "text")
		http.NewResponseController(w).Flush()
		time.Sleep(time.Millisecond)
		panic(http.ErrAbortHandler)
	}
}

func TestInvalidRequestsReachNoReplica(t *testing.T) {
	for _, request := range []string{
		"GET /\n\n",
		"POST / HTTP/1.1\nContent-Length: 1\nContent-Length: 2\n\nab",
		"GET / HTTP/1.1\nCookie: " + strings.Repeat("a", 2*maxHeaderBytes) + "\n\n",
	} {
		simulateHTTP(t, func(t *testing.T, n *network) {
			status, _, _ := strings.Cut(n.exchange(request), "\n")
			expect(t, request[:7], status, "HTTP/1.1 400 Bad Request")
		})
	}
}

func TestTheReplicaNoticesAClientThatLeaves(t *testing.T) {
	simulateHTTP(t, func(t *testing.T, n *network) {
		var cancelled atomic.Bool
		n.serveHTTP("a:80", func(_ http.ResponseWriter, r *http.Request) {
			if r.Method == http.MethodGet {
				<-r.Context().Done()
				cancelled.Store(true)
			}
		})

		c := n.connect()
		fmt.Fprint(c, "GET / HTTP/1.1\r\nHost: users\r\n\r\n")
		synctest.Wait()

		c.Close()
		synctest.Wait()
		expect(t, "cancelled", cancelled.Load(), true)
	})
}
