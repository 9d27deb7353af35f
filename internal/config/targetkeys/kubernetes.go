package targetkeys

import (
	"regexp"
	"slices"
	"strings"
	"sync"
)

// Kubeconfig is the key that names a kubeconfig. Such a file can name programs, which then run on this host.
const Kubeconfig = "kubernetes.kubeconfig"

// ServiceType is the key that says from where published ports can be reached. It also applies to existing machines.
const ServiceType = "kubernetes.service"

// KubernetesHandler is the value of the key handler for Kubernetes.
const KubernetesHandler = "kubernetes"

// These keys describe the Ingress of an environment with a domain.
const (
	IngressClass            = "kubernetes.ingress.class"
	IngressAnnotationPrefix = "kubernetes.ingress.annotation."
	TLSSecret               = "kubernetes.tls.secret"
	TLSIssuer               = "kubernetes.tls.issuer"
)

var kubernetes = Handler{
	Name:       KubernetesHandler,
	Does:       "Machines are pods of a Kubernetes cluster.",
	checkRules: checkKubernetes,
	Keys: slices.Concat([]Key{
		{
			Name:    "kubernetes.context",
			Example: "prod",
			Does:    "The context of the kubeconfig. Without it, the current one.",
		},
		{
			Name:    "kubernetes.server",
			Example: "https://cluster.example.org:6443",
			Does:    "The API server of the context. A context that leads to another one is refused.",
		},
		{
			Name:    "kubernetes.namespace",
			Example: "shop",
			Does:    "A namespace that exists. Without it, that of the context.",
		},
		{
			Name:    Kubeconfig,
			Type:    Path,
			Example: "~/.kube/production",
			Does:    "The kubeconfig, if it is not that of kubectl. It can run programs, so it needs `roboconf trust`.",
		},
		{
			Name:    ServiceType,
			Default: "ClusterIP",
			Values:  []string{"ClusterIP", "NodePort", "LoadBalancer"},
			Does:    "Where published ports are open: inside the cluster, on every node, or at a load balancer.",
		},
		{
			Name:    IngressClass,
			Example: "traefik",
			Does:    "The class of the Ingress for the environment's `domain`. Without it, the default of the cluster.",
		},
		{
			Name:    IngressAnnotationPrefix + "<NAME>",
			Example: "VALUE",
			Does:    "An annotation of that Ingress, for the settings of your ingress controller.",
		},
		{
			Name:    TLSSecret,
			Example: "shop-tls",
			Does:    "The Secret of the namespace with the certificate for the `domain`.",
		},
		{
			Name:    TLSIssuer,
			Example: "letsencrypt",
			Does: "The ClusterIssuer with which cert-manager gets that certificate, or `Issuer/NAME` for an issuer of " +
				"the namespace.",
		},
		{
			Name:    "kubernetes.storage-class",
			Example: "standard",
			Does:    "The storage class of new volumes. Without it, the default of the cluster.",
		},
		{
			Name:    "kubernetes.shared-storage-class",
			Example: "nfs",
			Does: "A storage class with ReadWriteMany, for new volumes of plain files such as uploads. " +
				"Without it, the users of a volume run on one node.",
		},
		{
			Name:    "kubernetes.pull-secret",
			Type:    Words,
			Example: "registry",
			Does:    "The Secrets of the namespace with which nodes pull images, separated by commas.",
		},
		{Name: "engine.constraint", Example: "disk=ssd", Does: "The nodes on which machines can run."},
	}, Cluster, []Key{
		{
			Name:    "kubernetes.manager.image",
			Example: "debian:bookworm",
			Does:    "The manager's image. Without it, `engine.image` or a small Debian.",
		},
		{
			Name:    "kubernetes.manager.cpus",
			Type:    Amount,
			Default: "0.25",
			Does:    "Reserved for the manager, which may use four times as many.",
		},
		{
			Name:    BackupSpace,
			Type:    Size,
			Example: "50",
			Does: "The size of a temporary volume for the copy that a backup or a restore makes, in GB. Without " +
				"it, the node's disk.",
		},
		{Name: "kubernetes.manager.memory", Default: "512m", Does: "The memory of the manager's pod."},
		{
			Name:    "kubernetes.manager.storage-class",
			Example: "standard",
			Does:    "The storage class of the manager's volume.",
		},
	}),
}

// These patterns come from k8s.io/apimachinery/pkg/util/validation. Checking lengths is left to the API server.
const (
	dnsLabel   = `[a-z0-9]([-a-z0-9]*[a-z0-9])?`
	dnsName    = dnsLabel + `(\.` + dnsLabel + `)*`
	labelValue = `[A-Za-z0-9]([-\w.]*[A-Za-z0-9])?`
)

var (
	namespacePattern  = lazyPattern(dnsLabel)
	objectNamePattern = lazyPattern(dnsName)
	labelPattern      = lazyPattern(`(` + dnsName + `/)?` + labelValue + `=(` + labelValue + `)?`)
)

// lazyPattern returns a function that compiles a pattern on first use, anchored at both ends.
func lazyPattern(pattern string) func() *regexp.Regexp {
	return sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^` + pattern + `$`) })
}

// checkKubernetes records the problems of a Kubernetes target in c: the problems that checkCluster finds, a relative
// kubeconfig path, and a malformed server URL, object name, label, node selector or amount of memory.
func checkKubernetes(c *checker) {
	checkCluster(c)
	c.checkHTTPURL("kubernetes.server")

	if key := "kubernetes.namespace"; c.hasValue(key) && !namespacePattern().MatchString(c.value(key)) {
		c.addParseError(key, syntaxError("[a-z0-9-]", "my-shop", c.value(key)))
	}

	if _, name := ParseIssuer(c.value(TLSIssuer)); c.hasValue(TLSIssuer) && !objectNamePattern().MatchString(name) {
		c.addParseError(TLSIssuer, syntaxError("NAME, Issuer/NAME", "letsencrypt", c.value(TLSIssuer)))
	}

	objects := []string{
		"kubernetes.storage-class", "kubernetes.manager.storage-class", "kubernetes.pull-secret",
		IngressClass, TLSSecret,
		"kubernetes.shared-storage-class",
	}
	for _, key := range objects {
		if slices.ContainsFunc(Items(c.value(key)),
			func(name string) bool { return !objectNamePattern().MatchString(name) }) {
			c.addParseError(key, syntaxError("[a-z0-9.-]", "my-name", c.value(key)))
		}
	}

	for _, key := range c.keysWithPrefix("engine.label.") {
		if label := strings.TrimPrefix(key, "engine.label.") + "=" + c.value(key); !labelPattern().MatchString(label) {
			c.addParseError(key, syntaxError("[A-Za-z0-9._-]", "team=my-shop", label))
		}
	}

	// The path must not be relative, because commands and managers run in different folders.
	if file := c.value(Kubeconfig); file != "" &&
		!strings.ContainsAny(file[:1], `/~\`) && !strings.Contains(file, ":") {
		c.addParseError(Kubeconfig, syntaxError("/PATH, ~/PATH", "~/.kube/production", file))
	}

	_, err := ParseNodeSelector(c.value("engine.constraint"))
	c.addParseError("engine.constraint", err)
	_, err = ParseMemory(c.value("kubernetes.manager.memory"))
	c.addParseError("kubernetes.manager.memory", err)
}

// These are the kinds of the issuers of cert-manager.
const (
	ClusterIssuer   = "ClusterIssuer"
	NamespaceIssuer = "Issuer"
)

// ParseIssuer splits the value of TLSIssuer into the kind and the name of an issuer.
func ParseIssuer(text string) (kind, name string) {
	prefix, name, _ := strings.Cut(text, "/")
	for _, kind := range []string{ClusterIssuer, NamespaceIssuer} {
		if strings.EqualFold(prefix, kind) && name != "" {
			return kind, name
		}
	}

	return ClusterIssuer, text
}

// ParseNodeSelector parses the labels that a node of Kubernetes must have: LABEL=VALUE, separated by commas.
func ParseNodeSelector(text string) (map[string]string, error) {
	labels := map[string]string{}
	for _, item := range Items(text) {
		name, value, found := strings.Cut(item, "=")
		name = strings.TrimSpace(name)
		value = strings.TrimSpace(strings.TrimPrefix(value, "="))
		if !found || !labelPattern().MatchString(name+"="+value) {
			return nil, syntaxError("LABEL=VALUE", "disk=ssd", item)
		}
		labels[name] = value
	}

	return labels, nil
}
