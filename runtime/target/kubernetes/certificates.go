package kubernetes

import (
	"context"
	"slices"

	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/cluster"
	"github.com/roboconf/workbench/runtime/target/kubernetes/kubeapi"
)

// These are the type and the files of a Secret with a certificate.
const (
	tlsSecretType  = "kubernetes.io/tls"
	tlsChainFile   = "tls.crt"
	tlsPrivateFile = "tls.key"
)

// tlsSecret is a Secret that has the certificate of some names, or is expected to get it.
type tlsSecret struct {
	name  string
	hosts []string
	// stored is nil if the Secret does not exist.
	stored *kubeapi.Secret
	// isExpected is set if the target names the Secret, or an issuer that creates it.
	isExpected bool
}

// tlsSecrets returns the Secrets of the names. Unless the target names one for all, each name has its own, as on one
// server, so that a name that cannot get a certificate does not affect the others.
func (e entrance) tlsSecrets() (list []tlsSecret) {
	if name := e.setting(targetkeys.TLSSecret); name != "" {
		return []tlsSecret{{name: name, hosts: e.Names, isExpected: true}}
	}

	for _, host := range e.Names {
		name := nameOf(target.Key{App: "tls", Scope: host})
		list = append(list, tlsSecret{name: name, hosts: []string{host}, isExpected: e.hasIssuer()})
	}

	return list
}

func (e entrance) hasIssuer() bool { return e.setting(targetkeys.TLSIssuer) != "" }

// readTLSSecrets returns those of tlsSecrets that exist or are expected.
func (e entrance) readTLSSecrets(ctx context.Context, c *kubeapi.Client) ([]tlsSecret, error) {
	list := e.tlsSecrets()
	for i := range list {
		stored := &kubeapi.Secret{}
		found, err := c.Get(ctx, list[i].name, stored)
		if err != nil {
			return nil, err
		}

		if found {
			list[i].stored = stored
		}
	}

	return slices.DeleteFunc(list, func(s tlsSecret) bool { return s.stored == nil && !s.isExpected }), nil
}

func ingressTLS(secrets []tlsSecret) (list []kubeapi.IngressTLS) {
	for _, s := range secrets {
		list = append(list, kubeapi.IngressTLS{Hosts: s.hosts, SecretName: s.name})
	}

	return list
}

// Certificates implements cluster.EntranceKeeper. It leaves out the names for which the ingress controller is left to
// find a certificate.
func (h *Handler) Certificates(ctx context.Context, of cluster.Entrance) (list []cluster.StoredCertificate, err error) {
	err = h.withEntrance("read the certificates", of, func(c *kubeapi.Client, e entrance) error {
		secrets, err := e.readTLSSecrets(ctx, c)

		for _, secret := range secrets {
			one := cluster.StoredCertificate{IsRenewed: e.hasIssuer(), Advice: e.renewalAdvice(secret, c.Namespace)}
			if secret.stored != nil {
				one.Chain = secret.stored.Data[tlsChainFile]
				one.Key = secret.stored.Data[tlsPrivateFile]
			}

			for _, one.Name = range secret.hosts {
				list = append(list, one)
			}
		}

		return err
	})

	return list, err
}

// renewalAdvice says what to do if a Secret lacks a valid certificate.
func (e entrance) renewalAdvice(secret tlsSecret, namespace string) i18n.Text {
	switch {
	case e.hasIssuer():
		return i18n.Textf("to see what cert-manager is waiting for, run kubectl -n %s describe certificate %s",
			namespace, secret.name)
	case secret.isExpected:
		return i18n.Textf("put a valid one into the Secret %s", secret.name)
	}

	return i18n.Textf("nothing renews it, so set %s or %s in the target", targetkeys.TLSIssuer, targetkeys.TLSSecret)
}

// StoreCertificates creates the Secrets of an entrance that are missing, from the certificates that the application had
// elsewhere. cert-manager replaces them when it can.
func (h *Handler) StoreCertificates(ctx context.Context, of cluster.Entrance, all []cluster.StoredCertificate) error {
	return h.withEntrance("store the certificates", of, func(c *kubeapi.Client, e entrance) error {
		for _, secret := range e.tlsSecrets() {
			at := slices.IndexFunc(all, func(one cluster.StoredCertificate) bool { return one.Name == secret.hosts[0] })
			if at < 0 {
				continue
			}

			err := c.Create(ctx, &kubeapi.Secret{
				Meta: kubeapi.Meta{Name: secret.name},
				Type: tlsSecretType,
				Data: map[string][]byte{tlsChainFile: all[at].Chain, tlsPrivateFile: all[at].Key},
			})
			if err != nil && kubeapi.ReasonOf(err) != kubeapi.AlreadyExists {
				return err
			}
		}

		return nil
	})
}
