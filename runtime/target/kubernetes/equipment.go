package kubernetes

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/cluster"
	"github.com/roboconf/workbench/runtime/target/kubernetes/kubeapi"
)

// equipment is what a cluster has for serving a domain, as far as the user may see it.
type equipment struct {
	classes []kubeapi.IngressClass
	// issuers has the values for targetkeys.TLSIssuer.
	issuers        []string
	hasCertManager bool

	// These are false if the user may not list the objects.
	knowsClasses, knowsClusterIssuers, knowsIssuers bool
}

// readEquipment asks a cluster for its ingress classes and issuers.
func readEquipment(ctx context.Context, c *kubeapi.Client) (found equipment, err error) {
	found.classes, err = listIfAllowed[kubeapi.IngressClass](ctx, c)
	if err != nil {
		return found, err
	}

	found.knowsClasses = found.classes != nil

	found.hasCertManager, err = c.HasGroup(ctx, kubeapi.CertManagerGroup)
	if err != nil || !found.hasCertManager {
		return found, err
	}

	global, err := listIfAllowed[kubeapi.ClusterIssuer](ctx, c)
	if err != nil {
		return found, err
	}

	local, err := listIfAllowed[kubeapi.Issuer](ctx, c)
	found.knowsClusterIssuers = global != nil
	found.knowsIssuers = local != nil

	for _, issuer := range global {
		found.issuers = append(found.issuers, issuer.Name)
	}
	for _, issuer := range local {
		found.issuers = append(found.issuers, targetkeys.NamespaceIssuer+"/"+issuer.Name)
	}

	return found, err
}

// lacksController is what a plan and env add say about a cluster without an ingress class.
const lacksController i18n.Text = "the cluster has no ingress controller, which a domain needs; install one, such " +
	"as Traefik"

const lacksSharedStorage i18n.Text = "no storage class is known to support ReadWriteMany, so services that share a " +
	"folder run on one node"

// DescribeSharedStorage says which storage class the shared folders of a target get, or could get. It returns "" if the
// user may not see the classes.
func (h *Handler) DescribeSharedStorage(ctx context.Context, properties map[string]string) (text i18n.Text, err error) {
	err = h.withClient("list the storage classes", target.Spec{Properties: properties}, func(c *kubeapi.Client) error {
		classes, isKnown, err := SharedStorageClasses(ctx, c)

		switch chosen := target.Read(description(), properties).Text(SharedStorageClassKey); {
		case chosen != "":
			text = i18n.Textf("the storage class %s", chosen)
		case len(classes) > 0:
			text = i18n.Textf("services that share a folder run on one node; to spread them, set %s to one of: %s",
				SharedStorageClassKey, strings.Join(classes, ", "))
		case isKnown:
			text = lacksSharedStorage
		}

		return err
	})

	return text, err
}

// classNames returns the names of the ingress classes, beginning with the default one.
func (q equipment) classNames() (names []string) {
	for _, class := range q.classes {
		if class.IsDefault() {
			names = slices.Insert(names, 0, class.Name)
		} else {
			names = append(names, class.Name)
		}
	}

	return names
}

// describe says what was found.
func (q equipment) describe() i18n.Text {
	classes := i18n.Text("the ingress classes are not visible")
	if q.knowsClasses {
		classes = i18n.Textf("ingress classes: %s", strings.Join(q.classNames(), ", "))
	}

	switch {
	case !q.hasCertManager:
		return i18n.Join("; ", classes, "no cert-manager")
	case q.issuers == nil:
		return i18n.Join("; ", classes, "cert-manager")
	}

	return i18n.Join("; ", classes, i18n.Textf("issuers of cert-manager: %s", strings.Join(q.issuers, ", ")))
}

// findTLSSecrets returns the Secrets of the namespace that have a valid certificate for all names.
func findTLSSecrets(ctx context.Context, c *kubeapi.Client, names []string) (found []string, err error) {
	all, err := kubeapi.List[kubeapi.Secret](ctx, c, kubeapi.Selector{Fields: "type=" + tlsSecretType})
	if kubeapi.ReasonOf(err) == kubeapi.NoRight {
		return nil, nil
	}

	for _, secret := range all {
		isUncovered := func(name string) bool {
			leaf := cluster.LeafFor(name, secret.Data[tlsChainFile])
			return leaf == nil || time.Now().After(leaf.NotAfter)
		}

		// cert-manager only renews a Secret for as long as the Ingress that has asked for it exists.
		isOfIssuer := secret.Annotations["cert-manager.io/certificate-name"] != ""
		if !isOfIssuer && !slices.ContainsFunc(names, isUncovered) {
			found = append(found, secret.Name)
		}
	}

	return found, err
}

// lacksIssuer reports whether a value of targetkeys.TLSIssuer is known to name no issuer.
func (q equipment) lacksIssuer(value string) bool {
	kind, name := targetkeys.ParseIssuer(value)
	if kind == targetkeys.NamespaceIssuer {
		return q.knowsIssuers && !slices.Contains(q.issuers, kind+"/"+name)
	}

	return q.knowsClusterIssuers && !slices.Contains(q.issuers, name)
}
