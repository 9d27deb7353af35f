package kubernetes

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target/cluster"
	"github.com/roboconf/workbench/runtime/target/kubernetes/kubeapi"
)

// entranceReview collects what a cluster has and lacks for an entrance.
type entranceReview struct {
	entrance
	client *kubeapi.Client
	result cluster.Review
}

func (r *entranceReview) block(format i18n.Text, args ...any) {
	r.result.Blockers = append(r.result.Blockers, i18n.Textf(format, args...))
}

func (r *entranceReview) note(format i18n.Text, args ...any) {
	r.result.Notes = append(r.result.Notes, i18n.Textf(format, args...))
}

func (r *entranceReview) warn(format i18n.Text, args ...any) {
	r.note("warning: %s", i18n.Textf(format, args...))
}

// ReviewEntrance implements cluster.EntranceKeeper.
func (h *Handler) ReviewEntrance(ctx context.Context, of cluster.Entrance) (result cluster.Review, err error) {
	err = h.withEntrance("check the Ingress", of, func(c *kubeapi.Client, e entrance) error {
		r := entranceReview{entrance: e, client: c}
		err := r.run(ctx)
		result = r.result

		return err
	})

	return result, err
}

func (r *entranceReview) run(ctx context.Context) error {
	denied, err := r.client.Denied(ctx, slices.Concat(kubeapi.IngressRules(), kubeapi.BudgetRules()))
	if err != nil {
		return err
	}

	if len(denied) > 0 {
		r.block("a domain needs more permissions in the namespace %s: %s; %s",
			r.client.Namespace, abbreviateNames(denied), kubeapi.RoleAdvice)
		return nil
	}

	found, err := readEquipment(ctx, r.client)
	if err != nil {
		return err
	}

	secrets, err := r.readTLSSecrets(ctx, r.client)
	if err != nil {
		return err
	}

	r.result.Found = found.describe()
	r.checkClass(found)
	r.checkIssuer(found)
	r.checkSecrets(secrets)

	if r.App.App == "" { // Then our own objects are not known.
		return nil
	}

	if err := r.checkOtherIngresses(ctx); err != nil {
		return err
	}

	return r.dryRun(ctx, secrets)
}

// checkClass adds a finding unless an ingress controller will serve the Ingress.
func (r *entranceReview) checkClass(found equipment) {
	class := r.setting(targetkeys.IngressClass)
	names := strings.Join(found.classNames(), ", ")

	// Some controllers, such as that of Google's clusters, have no IngressClass, and go by this annotation.
	hasOlderAnnotation := r.family(targetkeys.IngressAnnotationPrefix)["kubernetes.io/ingress.class"] != ""

	switch {
	case !found.knowsClasses, hasOlderAnnotation:
	case len(found.classes) == 0:
		r.block("%s", lacksController)
	case class == "" && !slices.ContainsFunc(found.classes, kubeapi.IngressClass.IsDefault):
		r.block("the cluster has no default ingress class; set %s in the target to one of: %s",
			targetkeys.IngressClass, names)
	case class != "" && !slices.Contains(found.classNames(), class):
		r.block("the cluster has no ingress class %s; set %s in the target to one of: %s",
			class, targetkeys.IngressClass, names)
	}
}

// checkIssuer adds a finding if the issuer of the target does not exist.
func (r *entranceReview) checkIssuer(found equipment) {
	issuer := r.setting(targetkeys.TLSIssuer)

	switch {
	case issuer == "":
	case !found.hasCertManager:
		r.block("the target names the issuer %s, but the cluster has no cert-manager; install it, or name a Secret "+
			"with your certificate in %s", issuer, targetkeys.TLSSecret)
	case found.lacksIssuer(issuer) && found.issuers == nil:
		r.block("cert-manager has no issuer; create %s", issuer)
	case found.lacksIssuer(issuer):
		r.block("cert-manager has no issuer %s; set %s in the target to one of: %s",
			issuer, targetkeys.TLSIssuer, strings.Join(found.issuers, ", "))
	}
}

// checkSecrets adds a finding for each name that will have no valid certificate.
func (r *entranceReview) checkSecrets(secrets []tlsSecret) {
	if r.hasIssuer() {
		return
	}

	uncovered := slices.Clone(r.Names)
	for _, secret := range secrets {
		uncovered = slices.DeleteFunc(uncovered, func(name string) bool { return slices.Contains(secret.hosts, name) })

		if secret.stored == nil {
			r.block("the namespace %s has no Secret %s; create it with kubectl -n %[1]s create secret tls %[2]s "+
				"--cert FILE --key FILE", r.client.Namespace, secret.name)
			continue
		}

		for _, name := range secret.hosts {
			r.checkCertificate(name, secret)
		}
	}

	r.warnOfUncovered(uncovered)
}

// warnOfUncovered adds a warning for the names that have neither a Secret nor an issuer.
func (r *entranceReview) warnOfUncovered(names []string) {
	var carried, missing []string
	for _, name := range names {
		if slices.Contains(r.Carried, name) {
			carried = append(carried, name)
		} else {
			missing = append(missing, name)
		}
	}

	if carried != nil {
		r.warn("the certificate of %s moves along, but nothing renews it in the cluster; set %s in the target",
			abbreviateNames(carried), targetkeys.TLSIssuer)
	}

	if missing != nil {
		r.warn("unless the ingress controller has a certificate for %s, browsers will refuse it; set %s or %s in "+
			"the target", abbreviateNames(missing), targetkeys.TLSIssuer, targetkeys.TLSSecret)
	}
}

// checkCertificate adds a finding unless a Secret has a valid certificate for a name. An expired one only causes a
// warning, so that it does not prevent an urgent deployment.
func (r *entranceReview) checkCertificate(name string, secret tlsSecret) {
	switch leaf := cluster.LeafFor(name, secret.stored.Data[tlsChainFile]); {
	case leaf == nil:
		r.block("the Secret %s has no certificate for %s", secret.name, name)
	case time.Now().After(leaf.NotAfter):
		r.warn("the certificate of %s in the Secret %s has expired", name, secret.name)
	}
}

// checkOtherIngresses refuses a name that another Ingress of the namespace has. The Role cannot see other namespaces.
func (r *entranceReview) checkOtherIngresses(ctx context.Context) error {
	all, err := kubeapi.List[kubeapi.Ingress](ctx, r.client, kubeapi.Selector{})
	exists := false

	for _, other := range all {
		if other.Name == r.name() {
			exists = true
			continue
		}

		for _, rule := range other.Spec.Rules {
			// An Ingress for other paths, such as that of a challenge of cert-manager, takes nothing away.
			hasRoot := slices.ContainsFunc(rule.HTTP.Paths, func(p kubeapi.IngressPath) bool {
				return len(p.Path) <= 1
			})
			if hasRoot && slices.Contains(r.Names, rule.Host) {
				r.block("the Ingress %s already has %s; remove it, or choose another domain", other.Name, rule.Host)
			}
		}
	}

	if !exists && err == nil {
		r.note("creates in the namespace %s: the Ingress %s, and a Deployment of that name with %d replicas of "+
			"the proxy", r.client.Namespace, r.name(), cluster.ProxyReplicas)
	}

	return err
}

// dryRun adds a finding for each object that the cluster would refuse.
func (r *entranceReview) dryRun(ctx context.Context, secrets []tlsSecret) error {
	deployment := r.deployment()

	for _, o := range append(r.dependents(ingressTLS(secrets)), deployment) {
		err := r.client.DryRun(ctx, o)
		if isRefusal(err) {
			r.block("the cluster refuses the %s: %s", kindAndName(o), reasonOf(err))
		} else if err != nil {
			return err
		}
	}

	return nil
}
