//go:build e2e && soak

package saves

import (
	"fmt"
	"io"
	"net/http"
	"testing"
	"time"
)

func TestDownloadOutlastsASave(t *testing.T) {
	const size = 100 << 20
	p := newProject(t)
	p.write("package.json", manifest)
	p.write("server.js", fmt.Sprintf(`require("http").createServer((request, answer) =>
  answer.end(Buffer.alloc(request.url == "/file" ? %d : 0))).listen(process.env.PORT);`, size))
	p.generate(1)

	watcher := p.watch()
	answer, err := http.Get(fmt.Sprintf("http://127.0.0.1:%d/file", p.port))
	p.must(err)
	defer answer.Body.Close()

	watcher.after(func() {
		p.write("server.js", server(http.StatusOK, "new"))
		pace := time.NewTicker(50 * time.Millisecond)
		for range 100 {
			<-pace.C
			_, err := io.CopyN(io.Discard, answer.Body, size/100)
			p.must(err)
		}
	}, savedLine)

	p.wantPage("200 new")
}
