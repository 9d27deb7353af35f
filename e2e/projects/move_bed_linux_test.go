//go:build e2e

package projects

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/roboconf/workbench/e2e/hosttest"
	"github.com/roboconf/workbench/internal/testing/testenv"
	"github.com/roboconf/workbench/internal/testing/wait"
)

// numberedWrites adds pages that store a number both as a row and as a file, and list the numbers that have both.
const numberedWrites = `@app.post("/write/<number>")
def write(number):
    sql("INSERT INTO notes VALUES (%s)", number)
    with open(os.path.join(UPLOADS, number), "w") as file:
        file.write(number)
    return "written\n"


@app.get("/written")
def written():
    files = set(os.listdir(UPLOADS))
    return " ".join(text for text, in sql("SELECT text FROM notes") if text in files)


`

// newBedBeforeMove returns bare hosts, and an application with a database, uploads and numberedWrites.
func newBedBeforeMove(t testing.TB) *bed {
	const last = `if __name__ == "__main__":`

	files := filesWithUploads(t)
	files["app.py"] = strings.Replace(files["app.py"], last, numberedWrites+last, 1)

	return newBedWith(t, files)
}

// newBedForMove returns hosts, the first of which runs the application of newBedBeforeMove, with a secret and backups.
func newBedForMove(t testing.TB) *bed {
	b := newBedBeforeMove(t)
	b.addProd(b.project, "notes.test", "--backup=sftp://admin@"+b.other+"/backups")
	b.point("notes.test", b.server, b.spare) // The new server sees the DNS record that visitors see.
	b.setAPIKey()
	b.push()

	return b
}

func (b *bed) setAPIKey() {
	set := b.command("roboconf", "config", "set", "-e", "prod", "--secret", "API_KEY")
	set.Stdin = strings.NewReader("hunter2")

	if out, err := set.CombinedOutput(); err != nil {
		b.t.Fatalf("set a secret: %v\n%s", err, out)
	}
}

// moveToSpare returns the arguments that move the environment to the spare host.
func (b *bed) moveToSpare() []string {
	return []string{"env", "move", "prod", "--yes", "--on=ssh", "--hosts=" + hosttest.ServerAccount + "@" + b.spare}
}

// visitorAt returns a client that verifies certificates, and reaches every name at one address.
func (b *bed) visitorAt(address string) *http.Client {
	transport := b.visitor.Transport.(*http.Transport).Clone()
	transport.DialContext = func(ctx context.Context, network, _ string) (net.Conn, error) {
		return (&net.Dialer{Timeout: time.Second}).DialContext(ctx, network, address)
	}

	return &http.Client{Timeout: b.visitor.Timeout, Transport: transport}
}

// fetchPage returns the status and the text of a page of the application. The status is 0 without an answer.
func fetchPage(ctx context.Context, c *http.Client, method, path string) (status int, text string) {
	request, _ := http.NewRequestWithContext(ctx, method, "https://notes.test"+path, nil) // The URL is valid.

	answer, err := c.Do(request)
	if err != nil {
		return 0, err.Error()
	}
	defer answer.Body.Close()

	page, err := io.ReadAll(answer.Body)
	if err != nil {
		return 0, err.Error()
	}

	return answer.StatusCode, string(page)
}

// acknowledgedWrite is a write that one of the places has answered with success.
type acknowledgedWrite struct {
	number int
	acked  time.Time
}

// moveWriters write to the old and the new place at once, as visitors do while a DNS change spreads.
type moveWriters struct {
	t      testing.TB
	places [2]*http.Client
	stop   func()

	mu     sync.Mutex
	count  int
	writes [2][]acknowledgedWrite
}

const oldPlace, newPlace = 0, 1

func startMoveWriters(t testing.TB, old, new *http.Client) *moveWriters {
	testenv.NoRetry(t)

	var work sync.WaitGroup
	ctx, cancel := context.WithCancel(t.Context())

	w := &moveWriters{t: t, places: [2]*http.Client{old, new}}
	w.stop = func() {
		cancel()
		work.Wait()
	}
	t.Cleanup(w.stop)

	for place := range w.places {
		work.Go(func() {
			for ctx.Err() == nil {
				pace, cancel := context.WithTimeout(ctx, 200*time.Millisecond)
				w.write(ctx, place)
				<-pace.Done()
				cancel()
			}
		})
	}

	w.awaitWrite(oldPlace)
	return w
}

func (w *moveWriters) write(ctx context.Context, place int) {
	w.mu.Lock()
	w.count++
	write := acknowledgedWrite{number: w.count}
	w.mu.Unlock()

	status, _ := fetchPage(ctx, w.places[place], http.MethodPost, fmt.Sprint("/write/", write.number))
	if status != http.StatusOK {
		return
	}

	w.mu.Lock()
	defer w.mu.Unlock()

	write.acked = time.Now()
	w.writes[place] = append(w.writes[place], write)
}

func (w *moveWriters) acknowledged(place int) []acknowledgedWrite {
	w.mu.Lock()
	defer w.mu.Unlock()

	return slices.Clone(w.writes[place])
}

// awaitWrite waits until a place has accepted another write.
func (w *moveWriters) awaitWrite(place int) {
	w.t.Helper()

	before := len(w.acknowledged(place))
	wait.True(w.t, "an acknowledged write", func() bool { return len(w.acknowledged(place)) > before })
}

// expectAllMoved stops the writers. It fails if the new place lacks an acknowledged write, or if both have accepted
// writes at the same time. It returns the time between the last write at the old place and the first at the new one.
func (w *moveWriters) expectAllMoved() (pause time.Duration) {
	w.t.Helper()

	w.awaitWrite(newPlace)
	w.stop()

	old, new := w.acknowledged(oldPlace), w.acknowledged(newPlace)
	last, first := old[len(old)-1], new[0]

	pause = first.acked.Sub(last.acked)
	if pause < 0 {
		w.t.Errorf("the old place has accepted write %d after the new one accepted %d", last.number, first.number)
	}

	status, text := fetchPage(w.t.Context(), w.places[newPlace], http.MethodGet, "/written")
	if status != http.StatusOK {
		w.t.Fatalf("GET /written: %d %s", status, text)
	}

	stored := strings.Fields(text)
	for _, write := range slices.Concat(old, new) {
		if !slices.Contains(stored, strconv.Itoa(write.number)) {
			w.t.Errorf("the acknowledged write %d is lost", write.number)
		}
	}

	w.t.Logf("%d writes were acknowledged at the old place, and %d at the new one", len(old), len(new))
	return pause
}
