package vsphere

import (
	"cmp"
	"net/url"
	"os"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
)

// govcLogin is the login in the environment variables of govc, the vendor's command (govmomi, cli/flags/client.go).
type govcLogin struct {
	account
	datacenter, cluster, datastore string
}

// readGovc reads the variables of govc. It ignores them if they are for a different server than endpoint, which must
// not get their password. If endpoint is "", the server in the variables is used.
func readGovc(endpoint string) (g govcLogin, err error) {
	own, err := parseEndpoint(os.Getenv("GOVC_URL"))
	if other, _ := parseEndpoint(endpoint); endpoint != "" &&
		(err != nil || (own.Host != "" && own.Host != other.Host)) {
		return g, nil
	}

	if err != nil {
		return g, i18n.Errorf("GOVC_URL: %w", err)
	}

	password, _ := own.User.Password()
	g.user = cmp.Or(valueOrFile("GOVC_USERNAME"), own.User.Username())
	g.password = cmp.Or(valueOrFile("GOVC_PASSWORD"), password)
	own.User = nil
	g.url = own.String()

	insecure := os.Getenv("GOVC_INSECURE")
	g.anyCertificate = insecure == "1" || strings.EqualFold(insecure, "true")
	g.datacenter = os.Getenv("GOVC_DATACENTER")
	g.cluster = os.Getenv("GOVC_CLUSTER")
	g.datastore = os.Getenv("GOVC_DATASTORE")

	return g, nil
}

// valueOrFile returns the value of a variable, or the text of the file that it names (govmomi, session.Secret).
func valueOrFile(variable string) string {
	if text, err := os.ReadFile(os.Getenv(variable)); err == nil {
		return strings.TrimSpace(string(text))
	}
	return os.Getenv(variable)
}

// errEndpoint does not quote the address, because that may contain a password.
var errEndpoint = i18n.Errorf("the address of vCenter must be a host name, or such as https://vcenter.example.org/sdk")

// parseEndpoint completes the address of a server as govc does. It returns the zero value for "".
func parseEndpoint(text string) (url.URL, error) {
	if text == "" {
		return url.URL{}, nil
	}

	if !strings.Contains(text, "://") {
		text = "https://" + text
	}

	u, err := url.Parse(text)
	if err != nil || u.Host == "" || (u.Scheme != "https" && u.Scheme != "http") {
		return url.URL{}, errEndpoint
	}

	u.Path = cmp.Or(strings.TrimRight(u.Path, "/"), "/sdk")
	return *u, nil
}

// accountOf returns the account that the answers and the variables of govc describe. Parts of it may be missing.
func accountOf(answers target.Answers) (govcLogin, error) {
	endpoint := strings.TrimSpace(answers[target.TopicEndpoint])
	given, err := parseEndpoint(endpoint)
	if err == nil && given.User != nil {
		err = i18n.Errorf("the address of vCenter must not contain an account; give user and password by themselves")
	}

	if err != nil {
		return govcLogin{}, err
	}

	g, err := readGovc(endpoint)
	if user := strings.TrimSpace(answers[target.TopicUser]); user != "" && user != g.user {
		if g.user != "" { // the password belongs to another user
			g.password = ""
		}
		g.user = user
	}

	g.url = cmp.Or(given.String(), g.url)
	g.password = cmp.Or(answers[target.TopicPassword], g.password)
	return g, err
}
