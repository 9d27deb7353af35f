//go:build e2e

package projects

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/roboconf/workbench/internal/testing/manualtest"
	"github.com/roboconf/workbench/internal/testing/testenv"
	"github.com/roboconf/workbench/internal/testing/wait"
)

// attachments are the routes that give the program of the tutorial an upload folder.
const attachments = `UPLOADS = "uploads"


@app.route("/files/<name>", methods=["GET", "PUT"])
def attachment(name):
    path = os.path.join(UPLOADS, name)
    if request.method == "PUT":
        with open(path, "wb") as file:
            file.write(request.get_data())
    with open(path, "rb") as file:
        return file.read()


`

// filesWithUploads returns the files of the tutorial, with attachments.
func filesWithUploads(t testing.TB) map[string]string {
	const last = `if __name__ == "__main__":`

	files := manualtest.TutorialFiles(t)
	files["app.py"] = strings.Replace(files["app.py"], last, attachments+last, 1)
	return files
}

// breakage is an edit of app.py with which a release must fail.
type breakage struct {
	name     string
	old, new string // a pattern, and its replacement
	output   []string
}

var (
	exitsAtStart = breakage{
		name: "it exits at its start",
		old:  `UPLOADS = `, new: "if __name__ != '__main__':\n    import nosuchmodule\nUPLOADS = ",
		output: []string{"No module named 'nosuchmodule'", `the job \S+ has already applied in v\d+`},
	}
	neverGetsReady = breakage{
		name: "it never gets ready",
		old:  `UPLOADS = `, new: "if __name__ != '__main__':\n    __import__('time').sleep(3600)\nUPLOADS = ",
	}
	answersWithAnError = breakage{
		name: "its first page answers 500",
		old:  `def notes\(\):`, new: "def notes():\n    undefined_name",
		output: []string{"answers GET / with 500"},
	}
	refusesItsDomain = breakage{
		name: "only the proxy can tell that it refuses its domain",
		old:  `def notes\(\):`, new: "def notes():\n    if request.host == 'notes.test':\n        return '', 400",
		output: []string{`release \d+ failed: https://notes\.test/ does not serve`},
	}
	migrationFails = breakage{
		name: "its migration fails",
		old:  `CREATE TABLE IF NOT EXISTS notes \(text text\)`, new: "ALTER TABLE missing ADD price int",
		output: []string{`relation "missing" does not exist`, `the job \S+ did not finish in v\d+`},
	}
)

// pushIsRolledBack ships a broken version, and expects its rollback.
func (b *bed) pushIsRolledBack(fault breakage) {
	restore := b.applyBreakage(fault)
	defer restore()

	out, code := b.try("roboconf", "push", prod, "--upgrade")
	if code != 1 {
		b.t.Fatalf("%s: push ends with %d:\n%s", fault.name, code, out)
	}

	b.expect(out, append(fault.output, `rolled back from release \d+`)...)
}

// brokenPushesLoseNothing ships a good version and four broken ones, while visitors read, write and upload.
func (b *bed) brokenPushesLoseNothing(title string) {
	testenv.NoRetry(b.t)
	load := b.startTraffic()
	defer load.stop()

	b.setTitle(title)
	b.expect(b.push(), `sent \w+: 0\.\d+ MB`)

	for _, fault := range []breakage{exitsAtStart, answersWithAnError, migrationFails} {
		b.pushIsRolledBack(fault)
	}

	// A script may ask for the rollback that has already happened.
	history := b.run("roboconf", "history", prod)
	b.run("roboconf", "back", prod)
	if now := b.run("roboconf", "history", prod); now != history {
		b.t.Errorf("back after a rollback has made a release:\n%s", now)
	}

	restore := b.applyBreakage(neverGetsReady)
	b.pushAndLoseTheClient()
	restore()

	load.stop()
	load.checkNothingIsLost()
	b.expect(b.curl("notes.test"), "^"+title+": ")
}

func (b *bed) applyBreakage(fault breakage) (restore func()) {
	good := b.read("app.py")
	b.setTitle("Broken")
	b.replace("app.py", fault.old, fault.new)
	return func() { b.write("app.py", good) }
}

// pushAndLoseTheClient kills push in the middle of its rollout, then waits until the manager has rolled back alone.
func (b *bed) pushAndLoseTheClient() {
	push := b.command("roboconf", "push", prod, "--upgrade")
	b.must(push.Start())
	wait.True(b.t, "the temporary copy", func() bool { return strings.Contains(b.on(b.server, "docker ps"), "surge") })
	b.must(push.Process.Kill())
	_ = push.Wait() // it was killed

	// The failure takes half a minute to show, and the rollback follows.
	wait.True(b.t, "the removal of the copy", func() bool {
		return !strings.Contains(b.on(b.server, "docker ps"), "surge")
	})
	b.expect(b.run("roboconf", "status", prod, "--wait=2m"),
		`rolled back from release \d+`, "does not answer GET /|without an answer")
}

// traffic is the load of several visitors. It remembers what the application has acknowledged.
type traffic struct {
	bed         *bed
	stop        func()
	rows, files []string // each is written by one visitor, and read after stop
}

func (b *bed) startTraffic() *traffic {
	ctx, cancel := context.WithCancel(b.t.Context())
	var visitors sync.WaitGroup
	load := &traffic{bed: b}
	load.stop = func() {
		cancel()
		visitors.Wait()
	}

	for _, visit := range []func(n int) error{load.read, load.addRow, load.upload} {
		visitors.Go(func() {
			for n := 0; ctx.Err() == nil; n++ {
				pace, release := context.WithTimeout(ctx, 400*time.Millisecond)
				err := visit(n)
				<-pace.Done()
				release()

				if err != nil {
					b.t.Errorf("a request failed: %v", err)
					return
				}
			}
		})
	}

	return load
}

func (l *traffic) read(int) error {
	page, err := l.send(http.MethodGet, "/", "")
	if strings.HasPrefix(page, "Broken") {
		return fmt.Errorf("a broken version has answered: %.40s", page)
	}

	return err
}

func (l *traffic) addRow(n int) error {
	row := fmt.Sprintf("r%d.", n)
	_, err := l.send(http.MethodPost, "/", url.Values{"note": {row}}.Encode())
	if err == nil {
		l.rows = append(l.rows, row)
	}

	return err
}

// upload stores a file whose content is its path, and reads the one before, which another container may have written.
func (l *traffic) upload(n int) error {
	path := fmt.Sprintf("/files/%d.txt", n)
	if _, err := l.send(http.MethodPut, path, path); err != nil {
		return err
	}

	l.files = append(l.files, path)
	return l.checkFile(l.files[max(0, n-1)])
}

func (l *traffic) checkFile(path string) error {
	content, err := l.send(http.MethodGet, path, "")
	if err == nil && content != path {
		err = fmt.Errorf("%s has %q", path, content)
	}

	return err
}

// send makes one request. Any status but 200 is an error.
func (l *traffic) send(method, path, body string) (string, error) {
	request, err := http.NewRequest(method, "https://notes.test"+path, strings.NewReader(body))
	if err != nil {
		return "", err
	}
	if method == http.MethodPost {
		request.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	}

	answer, err := l.bed.visitor.Do(request)
	if err != nil {
		return "", err
	}
	defer answer.Body.Close()

	page, err := io.ReadAll(answer.Body)
	if err == nil && answer.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s %s: %s", method, path, answer.Status)
	}

	return string(page), err
}

func (l *traffic) checkNothingIsLost() {
	t := l.bed.t
	t.Logf("%d rows and %d files were acknowledged", len(l.rows), len(l.files))

	page, err := l.send(http.MethodGet, "/", "")
	l.bed.must(err)
	for _, row := range l.rows {
		if !strings.Contains(page, " "+row) {
			t.Errorf("the row %s is lost", row)
		}
	}

	for _, path := range l.files {
		if err := l.checkFile(path); err != nil {
			t.Errorf("a file is lost: %v", err)
		}
	}
}
