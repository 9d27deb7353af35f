package kubernetes

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/cluster"
	"github.com/roboconf/workbench/runtime/target/kubernetes/kubeapi"
)

func shopEntrance(p properties) entrance {
	return entrance{cluster.Entrance{
		App:        target.Key{Domain: "shop-1", App: "shop"},
		Names:      []string{"shop.example.org", "www.example.org"},
		Properties: p,
	}}
}

func TestAnIssuerGivesEachNameItsOwnSecret(t *testing.T) {
	for issuer, want := range map[string]properties{
		"letsencrypt":        {"cert-manager.io/cluster-issuer": "letsencrypt"},
		"Issuer/letsencrypt": {"cert-manager.io/issuer": "letsencrypt"},
	} {
		e := shopEntrance(properties{targetkeys.TLSIssuer: issuer})
		in := e.ingress(ingressTLS(e.tlsSecrets()))

		if !maps.Equal(in.Annotations, want) {
			t.Errorf("%s: the annotations are %v, want %v", issuer, in.Annotations, want)
		}

		if tls := in.Spec.TLS; len(tls) != 2 || tls[0].SecretName == tls[1].SecretName {
			t.Errorf("%s: the certificates are %+v", issuer, tls)
		}
	}
}

func TestAnIngressHasTheSettingsOfItsTarget(t *testing.T) {
	e := shopEntrance(properties{
		targetkeys.IngressClass:                           "nginx",
		targetkeys.TLSSecret:                              "wildcard",
		targetkeys.IngressAnnotationPrefix + "nginx/size": "1g",
	})
	in := e.ingress(ingressTLS(e.tlsSecrets()))

	got := fmt.Sprint(in.Spec.IngressClassName, " ", in.Annotations, " ", in.Spec.TLS)
	if want := "nginx map[nginx/size:1g] [{[shop.example.org www.example.org] wildcard}]"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}

	for i, rule := range in.Spec.Rules {
		if rule.Host != e.Names[i] || rule.HTTP.Paths[0].Backend.Service.Name != e.service().Name {
			t.Errorf("the rule %+v does not lead to the proxy", rule)
		}
	}
}

func TestOtherSettingsReplaceTheProxy(t *testing.T) {
	e := shopEntrance(nil)
	before := e.deployment().Spec.Template.Meta.Annotations

	e.Proxy.Settings = "another address of the manager"
	if maps.Equal(e.deployment().Spec.Template.Meta.Annotations, before) {
		t.Error("the replicas would keep their previous settings")
	}
}

// wantFinding checks a review. want is a part of its only finding, which begins with "refused: " for a blocker.
func wantFinding(t *testing.T, r cluster.Review, want string) {
	t.Helper()

	findings := slices.Clone(r.Notes)
	for _, blocker := range r.Blockers {
		findings = append(findings, i18n.Raw("refused: "+blocker.String()))
	}

	switch {
	case want == "" && len(findings) == 0:
	case want != "" && len(findings) == 1 && strings.Contains(findings[0].String(), want):
	default:
		t.Errorf("the findings are %q, want %q", findings, want)
	}
}

func TestReviewOfClassesAndIssuers(t *testing.T) {
	traefik := kubeapi.IngressClass{Meta: kubeapi.Meta{Name: "traefik"}}
	byDefault := traefik
	byDefault.Annotations = properties{"ingressclass.kubernetes.io/is-default-class": "true"}

	withClass := func(class kubeapi.IngressClass) equipment {
		return equipment{knowsClasses: true, classes: []kubeapi.IngressClass{class}}
	}
	certManager := equipment{
		hasCertManager: true, knowsClusterIssuers: true, knowsIssuers: true, issuers: []string{"public", "Issuer/local"},
	}

	for name, c := range map[string]struct {
		found      equipment
		key, value string
		want       string
	}{
		"classes are not visible": {key: targetkeys.IngressClass, value: "nginx"},
		"no controller": {
			found: equipment{knowsClasses: true}, want: "refused: the cluster has no ingress controller",
		},
		"a controller without a class": {
			equipment{knowsClasses: true}, targetkeys.IngressAnnotationPrefix + "kubernetes.io/ingress.class", "gce", "",
		},
		"a default class":  {found: withClass(byDefault)},
		"no default class": {found: withClass(traefik), want: "refused: the cluster has no default ingress class"},
		"a named class":    {withClass(traefik), targetkeys.IngressClass, "traefik", ""},
		"an unknown class": {withClass(byDefault), targetkeys.IngressClass, "nginx", "no ingress class nginx"},

		"no cert-manager":         {equipment{}, targetkeys.TLSIssuer, "public", "the cluster has no cert-manager"},
		"issuers are not visible": {equipment{hasCertManager: true}, targetkeys.TLSIssuer, "public", ""},
		"a cluster issuer":        {certManager, targetkeys.TLSIssuer, "public", ""},
		"a local issuer":          {certManager, targetkeys.TLSIssuer, "Issuer/local", ""},
		"an issuer of another kind": {
			certManager, targetkeys.TLSIssuer, "local", "refused: cert-manager has no issuer local",
		},
	} {
		t.Run(name, func(t *testing.T) {
			r := entranceReview{entrance: shopEntrance(properties{c.key: c.value})}
			r.checkClass(c.found)
			r.checkIssuer(c.found)

			wantFinding(t, r.result, c.want)
		})
	}
}

// secretFor returns a Secret whose certificate has a name, and is valid for some more time.
func secretFor(t *testing.T, name string, validFor time.Duration) *kubeapi.Secret {
	public, private, err := ed25519.GenerateKey(nil)
	if err != nil {
		t.Fatal(err)
	}

	template := &x509.Certificate{DNSNames: []string{name}, NotAfter: time.Now().Add(validFor)}
	der, err := x509.CreateCertificate(rand.Reader, template, template, public, private)
	if err != nil {
		t.Fatal(err)
	}

	chain := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})
	return &kubeapi.Secret{Data: map[string][]byte{tlsChainFile: chain}}
}

func TestReviewOfSecrets(t *testing.T) {
	for want, stored := range map[string]*kubeapi.Secret{
		"": secretFor(t, "*.example.org", time.Hour),

		"refused: the namespace shop has no Secret tls":                   nil,
		"refused: the Secret tls has no certificate for shop.example.org": secretFor(t, "other.example.org", time.Hour),
		"warning: the certificate of shop.example.org":                    secretFor(t, "shop.example.org", -time.Hour),
	} {
		r := entranceReview{entrance: shopEntrance(nil), client: &kubeapi.Client{Namespace: "shop"}}
		r.Names = r.Names[:1]
		r.checkSecrets([]tlsSecret{{name: "tls", hosts: r.Names, stored: stored}})

		wantFinding(t, r.result, want)
	}

	r := entranceReview{entrance: shopEntrance(nil)}
	r.checkSecrets(nil)
	wantFinding(t, r.result, "warning: unless the ingress controller has a certificate")
}
