package proxy

import (
	"bytes"
	"context"
	"errors"
	"io"
	"math/rand/v2"
	"net"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/roboconf/workbench/internal/testing/seed"
)

// wire is a listener for connections in memory.
type wire struct {
	clients chan net.Conn
	once    sync.Once
	closed  chan struct{}
}

func (w *wire) Accept() (net.Conn, error) {
	select {
	case c := <-w.clients:
		return c, nil
	case <-w.closed:
		return nil, net.ErrClosed
	}
}

func (w *wire) Close() error {
	w.once.Do(func() { close(w.closed) })
	return nil
}
func (w *wire) Addr() net.Addr { return &net.UnixAddr{Name: "wire"} }

// join returns a client and its server, with the link between them.
func join(t *testing.T) (k *Link, client, server net.Conn) {
	t.Helper()

	w := &wire{clients: make(chan net.Conn), closed: make(chan struct{})}
	reached := make(chan net.Conn)
	k = New(w, func(context.Context) (net.Conn, error) {
		near, far := net.Pipe()
		reached <- far
		return near, nil
	})

	client, behind := net.Pipe()
	w.clients <- behind

	server = <-reached
	t.Cleanup(func() {
		if err := k.Close(); err != nil {
			t.Error(err)
		}
		_ = client.Close()
		_ = server.Close()
	})

	return k, client, server
}

// took returns the time that a message of some bytes takes.
func took(t *testing.T, from, to net.Conn, size int) time.Duration {
	t.Helper()

	sent := make([]byte, size)
	began := time.Now()
	for i := range sent {
		sent[i] = byte(i)
	}

	go func() {
		if _, err := from.Write(sent); err != nil {
			t.Error(err)
		}
	}()

	got := make([]byte, size)
	if _, err := io.ReadFull(to, got); err != nil || !bytes.Equal(got, sent) {
		t.Errorf("what was sent does not arrive: %v", err)
	}

	return time.Since(began)
}

func TestTroublesOfALink(t *testing.T) {
	for _, c := range []struct {
		name           string
		trouble        Trouble
		minimum, limit time.Duration // for 1000 bytes
	}{
		{"whole", Trouble{}, 0, 0},
		{"delay", Trouble{Delay: 2 * time.Second}, 2 * time.Second, 2 * time.Second},
		{"jitter", Trouble{Delay: time.Second, Jitter: time.Second}, time.Second, 2 * time.Second},
		{"rate", Trouble{Rate: 500}, 2 * time.Second, 2 * time.Second},
		{"loss", Trouble{Loss: 0.99}, ResendDelay, 24 * time.Hour},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				k, client, server := join(t)
				k.Set(c.trouble)
				for _, way := range [][2]net.Conn{{client, server}, {server, client}} {
					d := took(t, way[0], way[1], 1000)
					for range 20 { // a piece may pass at once, but not each of them
						if c.trouble.Loss > 0 {
							d += took(t, way[0], way[1], 1000)
						}
					}

					if d < c.minimum || d > c.limit {
						t.Errorf("it took %s, want %s to %s", d, c.minimum, c.limit)
					}
				}

				k.Set(Trouble{})
				if d := took(t, client, server, 100_000); d != 0 {
					t.Errorf("healed, it takes %s", d)
				}
			})
		})
	}
}

// A delay does not limit the rate: data sent without a pause arrives without a pause.
func TestDelayedMessagesTravelTogether(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		k, client, server := join(t)
		k.Set(Trouble{Delay: time.Second})
		began := time.Now()

		go func() {
			for i := range byte(10) {
				_, _ = client.Write([]byte{i})
				time.Sleep(100 * time.Millisecond)
			}
		}()

		got := make([]byte, 1)
		for i := range byte(10) {
			_, err := io.ReadFull(server, got)
			d := time.Since(began)
			want := time.Second + time.Duration(i)*100*time.Millisecond
			if err != nil ||
				got[0] != i || d != want {
				t.Errorf("%d arrives as %d after %s, want %s: %v", i, got[0], d, want, err)
			}
		}
	})
}

func TestSilenceKeepsEverythingWaiting(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		k, client, server := join(t)
		k.Set(Trouble{Silent: true})
		time.AfterFunc(time.Hour, func() { k.Set(Trouble{}) })
		if d := took(t, client, server, 10); d != time.Hour {
			t.Errorf("it passes after %s", d)
		}

		k.Set(Trouble{Silent: true})
		if err := client.Close(); err != nil {
			t.Fatal(err)
		}

		time.AfterFunc(time.Hour, func() { k.Set(Trouble{}) })
		began := time.Now()
		if _, err := server.Read(make([]byte, 1)); !errors.Is(err, io.EOF) || time.Since(began) != time.Hour {
			t.Errorf("the end is heard of after %s: %v", time.Since(began), err)
		}
	})
}

func TestHealedAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		k, client, server := join(t)
		k.Set(Trouble{Delay: time.Hour, Rate: 1})
		time.AfterFunc(time.Minute, func() { k.Set(Trouble{}) })
		if d := took(t, client, server, 100); d != time.Minute {
			t.Errorf("what was delayed arrives after %s", d)
		}
	})
}

// With any faults, the data arrives complete and in order.
func TestNothingIsLostWhateverChanges(t *testing.T) {
	first := seed.First(t)
	for n := range uint64(50) {
		synctest.Test(t, func(t *testing.T) {
			luck := rand.New(rand.NewPCG(first, n))
			k, client, server := join(t)

			sent := make([]byte, 100_000)
			for i := range sent {
				sent[i] = byte(luck.Uint32())
			}

			sizes := rand.New(rand.NewPCG(luck.Uint64(), n))
			go func() {
				for rest := sent; len(rest) > 0; {
					size := min(len(rest), 1+sizes.IntN(20_000))
					_, _ = client.Write(rest[:size])
					rest = rest[size:]
				}
				_ = client.Close()
			}()

			var work sync.WaitGroup
			defer work.Wait()

			work.Go(func() {
				for range 20 {
					k.Set([]Trouble{
						{},
						{Silent: true},
						{Loss: 1},
						{Loss: luck.Float64()},
						{Rate: 1 + luck.IntN(100_000)},
						{Delay: time.Duration(luck.IntN(2000)) * time.Millisecond, Jitter: time.Second},
					}[luck.IntN(6)])
					time.Sleep(time.Duration(luck.IntN(1000)) * time.Millisecond)
				}

				k.Set(Trouble{})
			})

			if got, err := io.ReadAll(server); err != nil || !bytes.Equal(got, sent) {
				t.Fatalf("seed %d, run %d: %d bytes of %d arrive: %v", first, n, len(got), len(sent), err)
			}
		})
	}
}

// echo is an echo server on this host with a link before it.
func echo(t testing.TB) *Link {
	t.Helper()

	server, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}

	var work sync.WaitGroup
	work.Go(func() {
		for {
			c, err := server.Accept()
			if err != nil {
				return
			}

			work.Go(func() {
				_, _ = io.Copy(c, c)
				_ = c.Close()
			})
		}
	})

	front, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}

	k := New(front, TCP(server.Addr().String()))
	t.Cleanup(func() {
		if err := errors.Join(k.Close(), server.Close()); err != nil {
			t.Error(err)
		}
		work.Wait()
	})

	return k
}

func dial(t testing.TB, address string) net.Conn {
	t.Helper()

	c, err := net.Dial("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })

	return c
}

func TestResetThenAgain(t *testing.T) {
	k := echo(t)
	for range 3 {
		c := dial(t, k.Addr())
		if d := took(t, c, c, 10); d > time.Minute {
			t.Error(d)
		}

		k.Reset()
		if _, err := c.Read(make([]byte, 1)); !errors.Is(err, syscall.ECONNRESET) {
			t.Errorf("a reset is heard as %v", err)
		}
	}
}

func TestHalfAConnectionEnds(t *testing.T) {
	c := dial(t, echo(t).Addr()).(*net.TCPConn)
	if _, err := c.Write([]byte("last words")); err != nil {
		t.Fatal(err)
	}

	if err := c.CloseWrite(); err != nil {
		t.Fatal(err)
	}

	if got, err := io.ReadAll(c); err != nil || string(got) != "last words" {
		t.Errorf("the answer after the end: %q, %v", got, err)
	}
}

// Messages of 1 KiB, first in one direction like those of a publisher, then with an answer, like a wait for a
// confirmation.
func BenchmarkMessages(b *testing.B) {
	const size = 1 << 10
	for _, name := range []string{"direct", "link"} {
		address := func(b *testing.B) string {
			k := echo(b)

			if name == "link" {
				return k.Addr()
			}

			c, err := k.dial(b.Context())
			if err != nil {
				b.Fatal(err)
			}
			defer c.Close()

			return c.RemoteAddr().String()
		}

		b.Run("stream/"+name, func(b *testing.B) {
			c := dial(b, address(b))
			text := make([]byte, size)
			b.SetBytes(size)
			b.ResetTimer()

			go func() {
				for range b.N {
					_, _ = c.Write(text)
				}
			}()

			if _, err := io.CopyN(io.Discard, c, int64(b.N)*size); err != nil {
				b.Fatal(err)
			}

			b.ReportMetric(float64(b.N)/b.Elapsed().Seconds(), "messages/s")
		})

		b.Run("roundtrip/"+name, func(b *testing.B) {
			c := dial(b, address(b))
			text := make([]byte, size)
			for b.Loop() {
				if _, err := c.Write(text); err != nil {
					b.Fatal(err)
				}

				if _, err := io.ReadFull(c, text); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}
