//go:build e2e && soak && linux

package kubernetes

import (
	"bufio"
	"bytes"
	"context"
	"flag"
	"io"
	"math/rand/v2"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/roboconf/workbench/e2e/clustertest"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/cluster"
	"github.com/roboconf/workbench/runtime/target/kubernetes"
	"github.com/roboconf/workbench/runtime/target/kubernetes/kubeapi"
	"github.com/roboconf/workbench/runtime/target/kubernetes/kubetest"
)

var record = flag.Bool("record", false, "replace the answers that make test replays")

type handlerBed struct{ *clustertest.Kubernetes }

// Compact does what the API server does every five minutes. etcd refuses it if that has happened.
func (b handlerBed) Compact(t testing.TB) {
	answer, err := b.HTTPClient().Post("http://127.0.0.1:2379/v3/kv/compaction",
		"", strings.NewReader(`{"revision": 2}`))
	if err != nil {
		t.Fatal(err)
	}
	answer.Body.Close()
}

func (b handlerBed) LoseNode(t testing.TB) (giveUp func()) {
	b.Cut(t, b.Nodes[1])
	return func() { b.OutOfService(t, b.Nodes[1]) }
}

func TestHandler(t *testing.T) {
	bed := handlerBed{clustertest.NewKubernetes(t)}
	t.Run("streams", func(t *testing.T) { handlerStreams(t, bed) })
	kubetest.Suite{Dir: "../../runtime/target/kubernetes", Bed: bed, Record: *record}.Run(t)
}

// handlerStreams tests what a recording cannot show.
func handlerStreams(t *testing.T, bed handlerBed) {
	namespace := bed.Namespace(t)
	kubetest.Grant(t, bed, namespace)
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	defer cancel()
	h := &kubernetes.Handler{Network: kubeapi.Network{Dial: bed.DialContext}}
	m := target.Spec{
		Key: target.Key{Domain: "test", App: "lamp", Scope: "/vm", Gen: 1}, UserData: "application.name = lamp",
		Properties: map[string]string{kubeapi.KubeconfigKey: bed.Kubeconfig(t, namespace, bed.UserToken())},
	}
	if _, err := target.Converge(ctx, h, m, target.Up, target.Options{}); err != nil {
		t.Fatal(err)
	}

	sent := make([]byte, 70<<20)
	_, _ = rand.NewChaCha8([32]byte{}).Read(sent) // it does not fail
	var back bytes.Buffer
	stalled := []string{"sh", "-c", "sleep 22; cat"} // a ping is due while the connection is full
	exit, err := h.Shell(ctx, m, cluster.Terminal{In: bytes.NewReader(sent), Out: &back}, stalled)
	if exit != 0 || err != nil || !bytes.Equal(back.Bytes(), sent) {
		t.Errorf("%d of %d bytes came back: exit %d, %v", back.Len(), len(sent), exit, err)
	}

	screen, out := io.Pipe()
	defer out.Close()
	var wider atomic.Int32
	resized := make(chan struct{}, 1)
	go func() {
		_, _ = bufio.NewReader(screen).ReadString('\n') // the exit code tells
		wider.Store(20)
		resized <- struct{}{}
		_, _ = io.Copy(io.Discard, screen)
	}()
	terminal := cluster.Terminal{
		Out:     out,
		Resized: resized,
		Size:    func() (int, int) { return 80 + int(wider.Load()), 24 },
	}
	const sizes = `for w in 80 100; do until [ "$(stty size)" = "24 $w" ]; do sleep 0.1; done; echo $w; done; exit 3`
	if exit, err = h.Shell(ctx, m, terminal, []string{"sh", "-c", sizes}); exit != 3 || err != nil {
		t.Errorf("the terminal ends with %d, %v", exit, err)
	}

	var last string
	err = h.FollowLog(ctx, m, time.Time{}, func(_ time.Time, line string) {
		var err error
		last = line
		if line == "later" {
			err = h.Destroy(ctx, m)
		} else {
			_, err = h.Shell(ctx, m, cluster.Terminal{}, []string{"sh", "-c", "echo later >/proc/1/fd/1"})
		}
		if err != nil {
			t.Error(err)
		}
	})
	if err != nil || last != "later" {
		t.Errorf("the log ends with %q, %v", last, err)
	}
}
