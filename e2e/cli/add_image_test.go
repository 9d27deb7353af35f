//go:build e2e

package cli

import (
	"fmt"
	"net/http"
	"path/filepath"
	"testing"

	"github.com/roboconf/workbench/e2e"
	"github.com/roboconf/workbench/internal/testing/clitest"
)

// add app makes an image of a program in the folder of its model. Its only web process is replaced under load.
// Each container of the second version writes a file, and the one that stays has both.
func TestAnAddedImageLosesNoRequest(t *testing.T) {
	parallel(t, busy)
	e2e.Docker.Require(t)
	e2e.StandIns.Require(t)
	dir := filepath.Join(t.TempDir(), "shop")
	u := newUser(t)
	writeVersion := func(n int) {
		clitest.Write(t, filepath.Join(dir, "cgi-bin/index.cgi"),
			fmt.Sprintf("#!/bin/sh\nprintf 'Content-Type: text/plain\\r\\n\\r\\nServed by /web v%d on 80'\n", n))
	}
	writeVersion(1)
	clitest.Write(t, filepath.Join(dir, "Dockerfile"),
		"FROM busybox\nWORKDIR /site\nCOPY . .\nRUN chmod +x cgi-bin/*\n")
	clitest.Write(t, filepath.Join(dir, "Procfile"), "web: httpd -f -p 80\nreport: test ! -e graph\n")
	u.roboconfIn(t, dir, "", "new", "--empty", ".")
	u.roboconfIn(t, dir, "built as an image", "add", "app", "--cron", "report=0 6 1 1 *")
	// With a script, the first new container is a temporary copy, whose files must reach the final one.
	clitest.Write(t, filepath.Join(dir, "graph/ShopWeb/scripts/deploy.sh"), "#!/bin/sh\ntrue\n")
	url := fmt.Sprint("http://127.0.0.1:", balancerOnFreePort(t, dir), "/cgi-bin/index.cgi")
	u.removesAtEnd(t, dir)
	u.roboconfIn(t, dir, "", "up", "--until", "started")
	if err := request(t.Context(), url).err; err != nil {
		t.Fatal("the first request: ", err)
	}
	u.roboconfIn(t, dir, "", "run", "shop-report")
	replaceIn(t, filepath.Join(dir, "graph", "main.graph"), `\z`, "# A comment builds nothing.\n")
	u.roboconfIn(t, dir, "nothing to do", "up", "--until", "started")

	traffic := startTraffic(t, url)
	writeVersion(2)
	replaceIn(t, filepath.Join(dir, "cgi-bin/index.cgi"), `\z`,
		"\nmkdir -p ../seen; hostname >../seen/$(hostname -i)\n")
	clitest.Write(t, filepath.Join(dir, "cgi-bin/index.cgi.seen"),
		"#!/bin/sh\nprintf 'Content-Type: text/plain\\r\\n\\r\\n'; ls ../seen | wc -l")
	u.roboconfIn(t, dir, "", "up", "--until", "started")
	traffic.serves(t, "after the change", version{2, 80}, "/web")
	if files, err := body(http.Get(url + ".seen")); files != "2\n" {
		t.Errorf("the web process has %q files, want 2: %v", files, err)
	}
}
