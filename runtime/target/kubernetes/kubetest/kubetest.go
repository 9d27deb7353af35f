// Package kubetest tests the handler of Kubernetes against a real cluster, or against its recorded answers.
package kubetest

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/cluster"
	"github.com/roboconf/workbench/runtime/target/kubernetes"
	"github.com/roboconf/workbench/runtime/target/kubernetes/kubeapi"
)

// Bed is a test bed with a real cluster, see e2e/clustertest.
type Bed interface {
	Namespace(t testing.TB) string
	AdminToken() string
	UserToken() string
	AccountToken(t testing.TB, namespace, account string, lifetime time.Duration) string
	Kubeconfig(t testing.TB, namespace, token string) string
	DialContext(ctx context.Context, network, address string) (net.Conn, error)
	Do(t testing.TB, method, path, body string) []byte
	StopAPIServer(t testing.TB)
	StartAPIServer(t testing.TB)
	// LoseNode disconnects node2 until the test is over. It returns a function that declares the node out of service.
	LoseNode(t testing.TB) (giveUp func())
	// Compact makes the cluster forget its first revision.
	Compact(t testing.TB)
}

// Suite is the set of tests of the handler.
type Suite struct {
	Dir    string // the folder of the handler
	Bed    Bed    // nil to replay
	Record bool   // the tests that pass on the bed replace their recordings
}

// These are the identities that tests log in with. Recordings have these names instead of tokens.
const (
	user    = "user" // has exactly kubeapi.Rules
	admin   = "admin"
	expired = "expired"
)

const (
	replayNamespace = "shop"
	replayConfig    = `{apiVersion: v1, kind: Config, current-context: bed, users: [{name: bed, user: {token: %s}}],
  contexts: [{name: bed, context: {cluster: bed, user: bed, namespace: shop}}],
  clusters: [{name: bed, cluster: {server: "https://cluster.invalid"}}]}`
)

// sandbox is the namespace of one test. Its clock is virtual, so that a replay takes the same decisions.
type sandbox struct {
	*testing.T
	bed        Bed
	namespace  string
	kubeconfig string
	tokens     sync.Map // the identity of each token
	tape       tape
	now        time.Time
	// intercept sits between the handlers and the cluster. It may be nil.
	intercept func(r *http.Request, next roundTrip) (*http.Response, error)
}

type roundTrip func(*http.Request) (*http.Response, error)

func (f roundTrip) RoundTrip(r *http.Request) (*http.Response, error) { return f(r) }

var noLetters = regexp.MustCompile(`[^a-z0-9]+`)

// newSandbox returns the sandbox of a test, either in a namespace of the bed or with the recording of that test.
func (suite Suite) newSandbox(t *testing.T) *sandbox {
	s := &sandbox{
		T:          t,
		bed:        suite.Bed,
		namespace:  replayNamespace,
		kubeconfig: filepath.Join(t.TempDir(), "kubeconfig"),
		tape:       tape{t: t, advanced: make(chan struct{})},
		now:        time.Date(2026, 12, 1, 8, 0, 0, 0, time.UTC),
	}

	name := noLetters.ReplaceAllString(strings.ToLower(filepath.Base(t.Name())), "-")
	file := filepath.Join(suite.Dir, "testdata", name+".jsonl.gz")
	if s.bed == nil {
		s.must(s.tape.load(file))
	} else {
		s.namespace = s.bed.Namespace(t)
		Grant(t, s.bed, s.namespace)
	}

	t.Cleanup(func() {
		switch {
		case t.Failed():
		case s.bed == nil && len(s.tape.exchanges) > 0:
			t.Errorf("the recorded request %+v was not sent; %s", s.tape.exchanges[0].recordedRequest, recordAgain)
		case suite.Record:
			s.must(s.tape.save(file, s.namespace))
		}
	})

	s.login(user)
	return s
}

// Grant gives the user of a bed the permissions of the handler in a namespace.
func Grant(t testing.TB, bed Bed, namespace string) {
	path := "/apis/" + kubeapi.RBACGroup + "/v1/namespaces/" + namespace
	role := &kubeapi.Role{Meta: kubeapi.Meta{Name: user}, Rules: kubeapi.Rules()}
	bed.Do(t, "POST", path+"/roles", string(kubeapi.Manifest(role)))
	bed.Do(t, "POST", path+"/rolebindings",
		"{metadata: {name: user}, roleRef: {kind: Role, name: user}, subjects: [{kind: User, name: user}]}")
}

func (s *sandbox) must(err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}

// login writes the kubeconfig for an identity.
func (s *sandbox) login(who string) {
	token := who
	text := fmt.Appendf(nil, replayConfig, who)
	if s.bed != nil {
		token = map[string]string{
			user: s.bed.UserToken(), admin: s.bed.AdminToken(),
			expired: s.bed.AccountToken(s, s.namespace, "default", -time.Hour),
		}[who]
		var err error
		text, err = os.ReadFile(s.bed.Kubeconfig(s, s.namespace, token))
		s.must(err)
	}

	s.tokens.Store("Bearer "+token, who)
	s.must(os.WriteFile(s.kubeconfig, text, 0o600))
}

// adminRequest sends a request as an administrator, to a path below the namespace. During a replay it does nothing,
// because the recording already has its effects.
func (s *sandbox) adminRequest(method, path, body string) {
	s.Helper()
	group := "/api"
	if strings.HasPrefix(path, "/statefulsets") {
		group = "/apis/apps"
	} else if strings.HasPrefix(path, "/roles") {
		group = "/apis/" + kubeapi.RBACGroup
	}

	if s.bed != nil {
		s.bed.Do(s, method, group+"/v1/namespaces/"+s.namespace+path, body)
	}
}

// network returns a network whose requests go to the bed and are recorded, or are answered from the recording.
func (s *sandbox) network() (n kubeapi.Network) {
	if s.bed != nil {
		n.Dial = s.bed.DialContext
	}

	n.Wrap = func(real http.RoundTripper) http.RoundTripper {
		taped := func(r *http.Request) (*http.Response, error) {
			if err := r.Context().Err(); err != nil {
				return nil, err
			}

			who, _ := s.tokens.Load(r.Header.Get("Authorization"))

			if s.bed == nil {
				return s.tape.replay(describeRequest(r, fmt.Sprint(who)), r)
			}

			return s.tape.record(describeRequest(r, fmt.Sprint(who)), r, real)
		}

		return roundTrip(func(r *http.Request) (*http.Response, error) {
			if s.intercept != nil {
				return s.intercept(r, taped)
			}
			return taped(r)
		})
	}

	return n
}

func (s *sandbox) handler() *kubernetes.Handler { return &kubernetes.Handler{Network: s.network()} }

func (s *sandbox) client() *kubeapi.Client {
	c, err := s.network().Connect(s.properties())
	s.must(err)
	return c
}

// properties returns the properties of the test's target, extended by more, which are written as KEY=VALUE.
func (s *sandbox) properties(more ...string) map[string]string {
	all := map[string]string{kubeapi.KubeconfigKey: s.kubeconfig}
	for _, line := range more {
		key, value, _ := strings.Cut(line, "=")
		all[key] = value
	}
	return all
}

func (s *sandbox) spec(scope string, properties ...string) target.Spec {
	return target.Spec{
		Key:        target.Key{Domain: "test", App: "lamp", Scope: scope, Gen: 1},
		Origin:     target.Origin{Environment: "prod"},
		Properties: s.properties(properties...),
		UserData:   "application.name = lamp\n",
	}
}

func (s *sandbox) pause(ctx context.Context, d time.Duration) error {
	s.now = s.now.Add(d)
	if s.bed != nil {
		return retry.Sleep(ctx, d)
	}
	return ctx.Err()
}

func (s *sandbox) options() target.Options {
	limits := target.DefaultLimits()
	limits.Creating = 2 * time.Minute
	limits.Longest = time.Second

	return target.Options{
		Limits: limits,
		Now:    func() time.Time { return s.now },
		Pause:  s.pause,
		Chance: func() float64 { return 0 },
	}
}

func (s *sandbox) converge(m target.Spec, goal target.Goal) target.Machine {
	s.Helper()
	seen, err := target.Converge(s.Context(), s.handler(), m, goal, s.options())
	s.must(err)
	return seen
}

// awaitContains waits until the printed result of read contains words.
func (s *sandbox) awaitContains(words string, read func() any) {
	s.Helper()

	for end := s.now.Add(2 * time.Minute); ; s.must(s.pause(s.Context(), time.Second)) {
		if got := fmt.Sprint(read()); strings.Contains(got, words) {
			return
		} else if s.now.After(end) {
			s.Fatalf("waited for %q, got %s", words, got)
		}
	}
}

// assertContains checks that the printed value contains all the given strings.
func (s *sandbox) assertContains(value any, all ...string) {
	s.Helper()
	for _, words := range all {
		if got := fmt.Sprint(value); !strings.Contains(got, words) {
			s.Errorf("want %q in: %s", words, got)
		}
	}
}

func (s *sandbox) assertEqual(value any, want string) {
	s.Helper()
	if got := fmt.Sprint(value); got != want {
		s.Errorf("got  %s\nwant %s", got, want)
	}
}

func (s *sandbox) shell(m target.Spec, script string) string {
	s.Helper()

	var out strings.Builder
	exit, err := s.handler().Shell(s.Context(), m, cluster.Terminal{Out: &out, Err: &out}, []string{"sh", "-c", script})
	if err != nil || exit != 0 {
		s.Fatalf("%s: exit %d, %v: %s", script, exit, err, &out)
	}

	return out.String()
}

// repeatKind returns the name of the kind T, once for each such object in the namespace.
func repeatKind[T interface{ Resource() kubeapi.Resource }](s *sandbox, c *kubeapi.Client) string {
	var kind T
	all, err := kubeapi.List[T](s.Context(), c, kubeapi.Selector{})
	s.must(err)
	return strings.Repeat(kind.Resource().Kind+" ", len(all))
}

// objectKinds returns the kind of each object in the namespace.
func (s *sandbox) objectKinds() []string {
	c := s.client()
	return strings.Fields(repeatKind[kubeapi.StatefulSet](s, c) +
		repeatKind[kubeapi.Pod](s, c) + repeatKind[kubeapi.Secret](s, c) +
		repeatKind[kubeapi.Service](s, c) + repeatKind[kubeapi.PersistentVolumeClaim](s, c))
}

// createQuota creates a ResourceQuota, and waits until it takes effect.
func (s *sandbox) createQuota(name, spec string) {
	s.adminRequest("POST", "/resourcequotas", "{metadata: {name: "+name+"}, spec: {"+spec+"}}")
	named := kubeapi.Selector{Fields: "metadata.name=" + name}
	s.awaitContains("true", func() any {
		all, _ := kubeapi.List[kubeapi.ResourceQuota](s.Context(), s.client(), named)
		return len(all) == 1 && len(all[0].Status.Used) == len(all[0].Spec.Hard)
	})
}

// Run runs all tests.
func (suite Suite) Run(t *testing.T) {
	t.Run("contract", suite.runContract)

	t.Run("stories", func(t *testing.T) {
		for name, story := range map[string]func(*sandbox){
			"expired token":      testExpiredToken,
			"forbidden verb":     testForbiddenVerb,
			"lost answers":       testLostAnswers,
			"paged lists":        testPagedLists,
			"obstacles":          testObstacles,
			"one writer":         testOneWriter,
			"drift":              testDrift,
			"orphans":            testOrphans,
			"access":             testAccess,
			"plan":               testPlan,
			"plan quota":         testPlanQuota,
			"plan security":      testPlanSecurity,
			"plan names":         testPlanNames,
			"plan nodes":         testPlanNodes,
			"kept address":       testKeptAddress,
			"released address":   testReleasedAddress,
			"slow load balancer": testSlowLoadBalancer,
		} {
			t.Run(name, func(t *testing.T) {
				t.Parallel()
				story(suite.newSandbox(t))
			})
		}
	})

	t.Run("proposal", func(t *testing.T) { testProposal(suite.newSandbox(t)) })
	t.Run("lost node", func(t *testing.T) { testLostNode(suite.newSandbox(t)) })
	t.Run("server away", func(t *testing.T) { testServerOutage(suite.newSandbox(t)) })
}
