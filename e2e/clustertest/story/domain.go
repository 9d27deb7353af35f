//go:build linux

package story

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/roboconf/workbench/e2e/clustertest"
	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/internal/testing/clitest"
	"github.com/roboconf/workbench/internal/testing/testenv"
	"github.com/roboconf/workbench/internal/testing/wait"
	"github.com/roboconf/workbench/runtime/api"
)

const (
	domainName      = "pages.example.org"
	pagesDockerfile = "Dockerfile"
	environmentFile = "roboconf/.roboconf/environments/" + Environment + ".properties"
)

// pagesProject is a Compose project with one web server, whose page says its version.
var pagesProject = map[string]string{
	"compose.yaml": "name: pages\nservices:\n  web:\n    build: .\n    restart: always\n    ports: ['8080:8080']\n",
	pagesDockerfile: `FROM scratch
COPY busybox /bin/busybox
RUN ["/bin/busybox", "sh", "-c", "busybox --install -s /bin && mkdir /www /tmp"]
RUN echo version 1 >/www/index.html
CMD ["httpd", "-f", "-p", "8080", "-h", "/www"]
`,
}

// Ingress describes the ingress controller of a cluster.
type Ingress struct {
	// Address is where the outer network reaches it.
	Address string
	// Certificate is the one that the cluster has for the names below example.org.
	Certificate clustertest.Certificate
	// Found has texts that roboconf env add must print about the cluster.
	Found []string
}

// site is the state of a test of pagesProject.
type site struct {
	Cluster
	*User

	visitor *http.Client
	url     string
	version int
}

func (c Cluster) newSite(t *testing.T) *site { return c.newSiteOf(t, pagesProject) }

// newSiteOf returns a user of a project after roboconf init. The engine of the first node builds its images.
func (c Cluster) newSiteOf(t *testing.T, files map[string]string) *site {
	project := clitest.Folder(t, files)

	busybox, err := os.ReadFile("/bin/busybox")
	if err == nil {
		err = os.WriteFile(filepath.Join(project, "busybox"), busybox, 0o755)
	}
	if err != nil {
		t.Fatal(err)
	}

	env := append([]string{"DOCKER_HOST=" + c.Bed.DockerHost(c.Bed.Nodes[0])}, c.Env...)
	s := &site{Cluster: c, User: NewUser(t, c.Bed, project, env...), visitor: c.Bed.HTTPClient(), version: 1}
	s.visitor.Timeout = 2 * wait.Limit
	s.visitor.CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	s.Run(t, "Created roboconf/", "init")

	return s
}

// addEnvironment adds the environment with the flags of the cluster and some more, and returns what env add has
// printed.
func (s *site) addEnvironment(t *testing.T, flags ...string) string {
	flags = append(flags, "--registry", clustertest.Registry+"/team")
	output := s.AddEnvironment(t, append(flags, s.Flags...)...)
	s.Edit(t, "roboconf/"+TargetFile, "", s.Target+"\n")

	return output
}

// useDomain adds an environment with a domain, and makes the visitor reach it through the ingress controller.
func (s *site) useDomain(t *testing.T, in Ingress) {
	output := s.addEnvironment(t, "--domain", domainName)
	for _, text := range in.Found {
		if !strings.Contains(output, text) {
			t.Errorf("env add has not found %s:\n%s", text, output)
		}
	}

	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(in.Certificate.Chain)

	transport := s.visitor.Transport.(*http.Transport)
	transport.TLSClientConfig = &tls.Config{RootCAs: roots}
	transport.DialContext = func(ctx context.Context, network, address string) (net.Conn, error) {
		_, port, _ := net.SplitHostPort(address) // The transport passes a valid address.
		return s.Bed.DialContext(ctx, network, net.JoinHostPort(in.Address, port))
	}

	s.url = "https://" + domainName + "/"
}

// get requests a URL, and returns the status followed by the body, or by the destination of a redirect.
func (s *site) get(url string) string {
	response, err := s.visitor.Get(url)
	if err != nil {
		return err.Error()
	}
	defer response.Body.Close()

	if to := response.Header.Get("Location"); to != "" {
		return fmt.Sprint(response.StatusCode, " ", to)
	}

	body, err := io.ReadAll(response.Body)
	if err != nil {
		return err.Error()
	}

	return fmt.Sprint(response.StatusCode, " ", strings.TrimSpace(string(body)))
}

// expect requests a URL once, and fails the test unless the result of get begins with want.
func (s *site) expect(t *testing.T, url, want string) {
	t.Helper()
	testenv.NoRetry(t)

	if got := s.get(url); !strings.HasPrefix(got, want) {
		t.Fatalf("%s: got %.200q, want %q", url, got, want)
	}
}

func (s *site) expectVersion(t *testing.T) {
	t.Helper()
	s.expect(t, s.url, fmt.Sprint("200 version ", s.version))
}

// underLoad calls change while some clients request the page. No request may fail.
func (s *site) underLoad(t *testing.T, change func()) {
	const clients, pause = 3, 100 * time.Millisecond
	testenv.NoRetry(t)

	ctx, cancel := context.WithCancel(t.Context())
	var all sync.WaitGroup
	var served atomic.Int64

	for range clients {
		all.Go(func() {
			for more := true; more; more = retry.Sleep(ctx, pause) == nil {
				if got := s.get(s.url); !strings.HasPrefix(got, "200 version") {
					t.Errorf("a request failed at %s: %.200q", time.Now().Format(time.TimeOnly), got)
					return
				}

				served.Add(1)
			}
		})
	}

	defer func() {
		cancel()
		all.Wait()
		t.Logf("%d requests succeeded", served.Load())
	}()

	change()
}

// update deploys the next version under load, without any approval but -y.
func (s *site) update(t *testing.T) {
	s.Edit(t, pagesDockerfile, fmt.Sprint("version ", s.version), fmt.Sprint("version ", s.version+1))
	s.version++

	s.underLoad(t, func() { s.Run(t, "upgraded", "deploy", "--yes") })
	s.expectVersion(t)
}

// deployBrokenVersion deploys a program that exits at once, under load. The previous version must keep serving.
func (s *site) deployBrokenVersion(t *testing.T) {
	const good, broken = `CMD ["httpd"`, `CMD ["false"`

	s.Edit(t, pagesDockerfile, good, broken)
	defer s.Edit(t, pagesDockerfile, broken, good)

	s.underLoad(t, func() { s.Fails(t, "start: exit 1", "deploy", "--yes") })
	s.expectVersion(t)
}

// runChapters runs subtests in order, and stops at the first one that fails.
func runChapters(t *testing.T, chapters ...chapter) {
	for _, c := range chapters {
		if !t.Run(c.name, c.test) {
			return
		}
	}
}

type chapter struct {
	name string
	test func(*testing.T)
}

// Domain tests that the keys of one server work in a cluster, and that updates lose no request.
func Domain(t *testing.T, c Cluster, in Ingress) {
	s := c.newSite(t)
	s.useDomain(t, in)
	s.Edit(t, environmentFile, "", "route./shop = web strip-prefix\nredirect./old = /shop\n")

	runChapters(t,
		chapter{"the first deployment answers over HTTPS", s.testFirstDeployment},
		chapter{"a good update", s.update},
		chapter{"a broken update", s.deployBrokenVersion},
		chapter{"maintenance and the request log", s.testMaintenance},
		chapter{"destroy leaves nothing", s.testDestroy},
	)
}

func (s *site) testFirstDeployment(t *testing.T) {
	if output := s.Run(t, s.url, "deploy", "--yes"); strings.Contains(output, "does not reach") {
		t.Errorf("the manager has not reached the proxy:\n%s", output)
	}

	s.expectVersion(t)
	s.expect(t, s.url+"shop/", "200 version 1")
	s.expect(t, s.url+"old/a", "301 "+s.url+"shop/a")
	s.expect(t, "http://"+domainName+"/", "308 "+s.url)

	s.Await(t, "the certificate", func(st api.Status) bool {
		return len(st.Certificates) == 1 && st.Certificates[0].Problem == "" && !st.Certificates[0].Expires.IsZero()
	})
}

func (s *site) testMaintenance(t *testing.T) {
	s.Run(t, "", "maintenance", "on")
	for range 4 { // Each replica of the proxy gets some of them.
		s.expect(t, s.url+"closed", "503 ")
	}

	s.Run(t, "", "maintenance", "off")
	s.expectVersion(t)

	wait.True(t, "the requests in the log", func() bool {
		return strings.Count(s.Run(t, "", "logs", "--requests"), "/closed") == 4
	})
}

func (s *site) testDestroy(t *testing.T) {
	domain := s.Await(t, "the status", Started).Domain
	s.Run(t, "", "destroy", "--volumes")

	if volumes, others := s.Left(t, domain); len(volumes)+len(others) > 0 {
		t.Errorf("left: %q %q", volumes, others)
	}
}
