// Package kubeapi is a small client of the Kubernetes API for one namespace.
//
// client-go reads the kubeconfig and provides the HTTP client with its credentials. Its typed clients would add 16 MB
// to the program, so the objects are structs of this package. There is no rate limit on the side of the client.
package kubeapi

import (
	"cmp"
	"context"
	"maps"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	utilnet "k8s.io/apimachinery/pkg/util/net"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"
	"k8s.io/klog/v2"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/cluster"
)

// The properties of a target that select the cluster.
const (
	KubeconfigKey = "kubernetes.kubeconfig"
	ContextKey    = "kubernetes.context"
	NamespaceKey  = "kubernetes.namespace"
	ServerKey     = "kubernetes.server"
)

// namespaceFile is where a pod with a token finds its namespace.
const namespaceFile = "/var/run/secrets/kubernetes.io/serviceaccount/namespace"

// Client sends requests about one namespace. It may be used concurrently. Its errors are *target.Error.
type Client struct {
	Server    string // its URL
	Namespace string
	Context   string // "" in a pod
	HTTP      *http.Client
}

// silenceKlog keeps client-go from writing to the terminal.
var silenceKlog = sync.OnceFunc(func() { klog.SetLogger(klog.Logger{}) })

// InCluster reports whether this process is a manager in a pod, which uses its service account.
func InCluster() bool { return os.Getenv(cluster.ServiceVariable) != "" }

// Connect returns the client for the properties of a target. It sends no request.
func Connect(properties map[string]string) (*Client, error) { return Network{}.Connect(properties) }

// Network says how API servers are reached. The zero value is the network of this host.
type Network struct {
	Dial func(ctx context.Context, network, address string) (net.Conn, error)
	Wrap func(http.RoundTripper) http.RoundTripper // it gets requests with their credentials
}

// Connect is like the function [Connect], but uses this network.
func (n Network) Connect(properties map[string]string) (*Client, error) {
	silenceKlog()

	c := &Client{Namespace: properties[NamespaceKey]}
	config, err := c.configure(properties)
	if err != nil {
		return nil, configError(err)
	}

	config.UserAgent = fieldManager
	config.WrapTransport = n.Wrap

	if n.Dial != nil {
		config.Dial = n.Dial
		config.Proxy = http.ProxyURL(nil)
	}

	server, _, err := rest.DefaultServerUrlFor(config)
	if err != nil {
		return nil, configError(err)
	}

	c.Server = strings.TrimSuffix(server.String(), "/")
	if want := strings.TrimSuffix(properties[ServerKey], "/"); !InCluster() && want != "" && want != c.Server {
		return nil, configError(i18n.Errorf("the context %s leads to %s, but the target is for %s; correct %s, "+
			"or %s if the cluster has moved", c.Context, c.Server, want, ContextKey, ServerKey))
	}

	transport, err := rest.TransportFor(config)
	if err != nil {
		return nil, configError(err)
	}

	// The transport adds the token to each request, so it would send it to the host of a redirect too.
	stay := func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	c.HTTP = &http.Client{Transport: transport, CheckRedirect: stay}
	return c, nil
}

// Close closes the connections that are not in use.
func (c *Client) Close() { utilnet.CloseIdleConnectionsFor(c.HTTP.Transport) }

// configure sets the context and the namespace of c, and returns the configuration of the server with its credentials.
func (c *Client) configure(properties map[string]string) (*rest.Config, error) {
	if InCluster() {
		if c.Namespace == "" {
			own, err := os.ReadFile(namespaceFile)
			if err != nil {
				return nil, err
			}
			c.Namespace = strings.TrimSpace(string(own))
		}
		return rest.InClusterConfig() // it sets BearerTokenFile, which the transport reads again each minute
	}

	file, err := loadKubeconfig(properties[KubeconfigKey])
	if err != nil {
		return nil, err
	}

	c.Context = cmp.Or(properties[ContextKey], file.CurrentContext)
	names := strings.Join(slices.Sorted(maps.Keys(file.Contexts)), ", ")
	chosen := file.Contexts[c.Context]
	switch {
	case c.Context == "":
		return nil, i18n.Errorf("the kubeconfig has no current context; choose one of %s", names)
	case chosen == nil:
		return nil, i18n.Errorf("the kubeconfig has no context %s; it has %s", c.Context, names)
	case file.Clusters[chosen.Cluster] == nil:
		return nil, i18n.Errorf("the kubeconfig lacks the cluster %q of the context %s", chosen.Cluster, c.Context)
	}

	c.Namespace = cmp.Or(c.Namespace, chosen.Namespace, "default")
	return clientcmd.NewNonInteractiveClientConfig(*file, c.Context, &clientcmd.ConfigOverrides{}, nil).ClientConfig()
}

// loadKubeconfig reads a kubeconfig. If path is "", it reads the files that kubectl reads.
func loadKubeconfig(path string) (*clientcmdapi.Config, error) {
	home, _ := os.UserHomeDir() // without one, the file is reported as missing
	if below, ok := strings.CutPrefix(path, "~/"); ok {
		path = filepath.Join(home, below)
	}

	usual := cmp.Or(os.Getenv(clientcmd.RecommendedConfigPathEnvVar), filepath.Join(home, ".kube", "config"))
	file, err := (&clientcmd.ClientConfigLoadingRules{ExplicitPath: path, Precedence: filepath.SplitList(usual)}).Load()
	if err == nil && len(file.Contexts) == 0 {
		err = i18n.Errorf(i18n.Textf("there is no context in %s; log in to the cluster as for kubectl, or set "+
			"KUBECONFIG", cmp.Or(path, usual)))
	}

	return file, err
}

// Contexts returns the contexts of the user with their servers, and the name of the current one.
func Contexts() (all []target.Choice, current string, err error) {
	silenceKlog()

	file, err := loadKubeconfig("")
	if err != nil {
		return nil, "", configError(err)
	}

	for _, name := range slices.Sorted(maps.Keys(file.Contexts)) {
		if c := file.Clusters[file.Contexts[name].Cluster]; c != nil {
			all = append(all, target.Choice{Value: name, Detail: c.Server})
		}
	}

	return all, file.CurrentContext, nil
}

// configError wraps err as a mistake in the settings of the connection.
func configError(err error) error {
	return &target.Error{Op: i18n.Key("connect to Kubernetes"), Target: handlerName, Class: target.Invalid, Err: err}
}
