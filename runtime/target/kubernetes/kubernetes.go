// Package kubernetes runs each machine as a StatefulSet of one pod.
package kubernetes

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"sync"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/cloud"
	"github.com/roboconf/workbench/runtime/target/cluster"
	"github.com/roboconf/workbench/runtime/target/kubernetes/kubeapi"
)

// Name is the value of the property handler.
const Name = "kubernetes"

// These properties are read in addition to the properties of the packages kubeapi and cluster.
const (
	ServiceKey      = "kubernetes.service"
	StorageClassKey = "kubernetes.storage-class"
	PullSecretKey   = "kubernetes.pull-secret"
	ConstraintKey   = "engine.constraint"

	SharedStorageClassKey = "kubernetes.shared-storage-class"
)

// The types of services.
const (
	clusterIP    = "ClusterIP"
	nodePort     = "NodePort"
	loadBalancer = "LoadBalancer"
)

// Handler implements cluster.Engine. The zero value is ready for use.
type Handler struct {
	Network kubeapi.Network

	mu      sync.Mutex
	clients map[location]*kubeapi.Client
	writers sync.Map   // the values of labelWriter for which a StatefulSet is being created
	sharing sync.Mutex // held while a machine with named volumes chooses its claims and its node group
}

var _ cluster.Engine = (*Handler)(nil)

// New returns a handler.
func New() *Handler { return &Handler{} }

var description = sync.OnceValue(func() target.Description { return cloud.Describe(Name, 0) })

// Describe returns the name of the handler and the properties that it reads.
func (*Handler) Describe() target.Description { return description() }

// Check validates the properties. It needs no network.
func (*Handler) Check(properties map[string]string) []target.Finding {
	r := cloud.Read(description(), properties)
	readOptions(r)
	_, limits := target.LimitsOf(properties, target.Limits{})
	unknown := slices.DeleteFunc(r.Unknown(), func(f target.Finding) bool { return cluster.FromPlatform(f.Key) })
	return slices.Concat(r.Findings(), limits, unknown)
}

// location has the properties that select a namespace.
type location struct{ kubeconfig, context, server, namespace string }

func locationOf(properties map[string]string) location {
	r := target.Read(description(), properties)
	return location{
		r.Text(kubeapi.KubeconfigKey), r.Text(kubeapi.ContextKey),
		r.Text(kubeapi.ServerKey), r.Text(kubeapi.NamespaceKey),
	}
}

// Place names the context and the namespace of a target for users.
func (*Handler) Place(properties map[string]string) i18n.Text {
	l := locationOf(properties)
	place := cmp.Or(i18n.Raw(l.context), i18n.Raw(l.server), "the current context")
	if l.namespace != "" {
		place = i18n.Textf("%s, namespace %s", place, l.namespace)
	}

	return i18n.Textf("Kubernetes (%s)", place)
}

// clientFor returns the client for the namespace of a target. Clients are cached.
func (h *Handler) clientFor(properties map[string]string) (*kubeapi.Client, error) {
	l := locationOf(properties)

	h.mu.Lock()
	defer h.mu.Unlock()

	if c := h.clients[l]; c != nil {
		return c, nil
	}

	c, err := h.Network.Connect(properties)
	if err != nil {
		return nil, err
	}

	if h.clients == nil {
		h.clients = map[location]*kubeapi.Client{}
	}

	h.clients[l] = c
	return c, nil
}

// reconnect reads the kubeconfig again, because the user may have logged in since. It keeps the same namespace, even if
// the current context has changed.
func (h *Handler) reconnect(l location, old *kubeapi.Client) (*kubeapi.Client, error) {
	c, err := h.Network.Connect(map[string]string{
		kubeapi.KubeconfigKey: l.kubeconfig, kubeapi.ContextKey: old.Context,
		kubeapi.ServerKey: old.Server, kubeapi.NamespaceKey: old.Namespace,
	})

	if err == nil {
		h.mu.Lock()
		defer h.mu.Unlock()
		h.clients[l] = c
	}

	return c, err
}

// Close closes the connections of the cached clients.
func (h *Handler) Close() {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, c := range h.clients {
		c.Close()
	}
}

// withClient runs an operation with the client of a machine, and adds the operation and the machine to its error. If
// the credentials are refused, the operation runs once more with new credentials.
func (h *Handler) withClient(op i18n.Text, s target.Spec, run func(*kubeapi.Client) error) error {
	c, err := h.clientFor(s.Properties)
	if err == nil {
		err = run(c)
	}

	if kubeapi.ReasonOf(err) == kubeapi.Unauthorized {
		if c, err = h.reconnect(locationOf(s.Properties), c); err == nil {
			err = run(c)
		}
	}

	if err == nil {
		return nil
	}

	named := target.Error{Err: err}
	if e, ok := errors.AsType[*target.Error](err); ok {
		named = *e
	}

	named.Op = i18n.Key(op)
	named.Action = op
	named.Target = Name
	named.Scope = s.Key.Scope

	return &named
}

// Probe checks that the properties are valid, that the namespace exists, and that the user has the necessary
// permissions.
func (h *Handler) Probe(ctx context.Context, properties map[string]string) error {
	s := target.Spec{Properties: properties}
	return h.withClient("check the cluster", s, func(c *kubeapi.Client) error {
		if _, err := newBlueprint(s); err != nil {
			return err
		}

		if err := checkNamespace(ctx, c); err != nil {
			return err
		}

		return checkPermissions(ctx, c)
	})
}

// checkNamespace returns an error if the namespace does not exist or cannot be reached. It uses a dry run, because a
// Role cannot be expected to allow reading the namespace itself.
func checkNamespace(ctx context.Context, c *kubeapi.Client) error {
	err := c.DryRun(ctx, &kubeapi.Secret{Meta: kubeapi.Meta{Name: "roboconf-dry-run"}})
	if isRefusal(err) && kubeapi.ReasonOf(err) != kubeapi.NoNamespace {
		return nil // permissions, quota and policies have their own checks
	}
	return err
}

// isRefusal reports whether the API server knows the user, and would return the same error again.
func isRefusal(err error) bool {
	e, ok := errors.AsType[*target.Error](err)
	return ok && !e.Retry && (e.Class == target.Invalid || (e.Code != "" && e.Code != string(kubeapi.Unauthorized)))
}

// checkPermissions asks the cluster whether the client has the permissions of kubeapi.Rules, and returns an error that
// names the missing permissions.
func checkPermissions(ctx context.Context, c *kubeapi.Client) error {
	denied, err := c.Denied(ctx, kubeapi.Rules())
	if len(denied) == 0 {
		return err
	}

	who := i18n.Text("the manager")
	if c.Context != "" {
		who = i18n.Textf("the user of the context %s", c.Context)
	}

	return &target.Error{
		Class: target.Credentials,
		Code:  string(kubeapi.NoRight),
		Fix:   kubeapi.RoleAdvice,
		Err:   i18n.Errorf("in the namespace %s, %s may not %s", c.Namespace, who, abbreviateNames(denied)),
	}
}

// abbreviateNames joins names with commas. A long list is cut off, with a count of the omitted names.
func abbreviateNames(names []string) i18n.Text {
	const limit = 6
	if len(names) > limit+1 {
		return i18n.Textf("%s and %d more", strings.Join(names[:limit], ", "), len(names)-limit)
	}
	return i18n.Raw(strings.Join(names, ", "))
}
