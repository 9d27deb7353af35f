package cluster

import (
	"context"

	"github.com/roboconf/workbench/runtime/platform/ingress"
	"github.com/roboconf/workbench/runtime/target/cluster"
)

var _ ingress.CertificateCarrier = site{}

// certificateStorer is an engine whose ingress controller can be given certificates. Traefik in a swarm keeps its own.
type certificateStorer interface {
	// StoreCertificates stores the certificates of the names that have none.
	StoreCertificates(ctx context.Context, of cluster.Entrance, all []cluster.StoredCertificate) error
}

// ExportCertificates implements ingress.CertificateCarrier.
func (s site) ExportCertificates(ctx context.Context, settings ingress.Settings) (pairs []ingress.KeyPair, err error) {
	entrance, err := s.entrance(settings.Names)
	if err != nil {
		return nil, err
	}

	stored, err := s.engine.Certificates(ctx, entrance)
	for _, c := range stored {
		if len(c.Key) > 0 && cluster.LeafFor(c.Name, c.Chain) != nil {
			pairs = append(pairs, ingress.KeyPair{Name: c.Name, Certificate: c.Chain, Key: c.Key})
		}
	}

	return pairs, err
}

// ImportCertificates implements ingress.CertificateCarrier.
func (s site) ImportCertificates(ctx context.Context, settings ingress.Settings, pairs []ingress.KeyPair) error {
	storer, canStore := s.engine.(certificateStorer)
	if !canStore || len(pairs) == 0 {
		return nil
	}

	entrance, err := s.entrance(settings.Names)
	if err != nil {
		return err
	}

	var all []cluster.StoredCertificate
	for _, pair := range pairs {
		all = append(all, cluster.StoredCertificate{Name: pair.Name, Chain: pair.Certificate, Key: pair.Key})
	}

	return storer.StoreCertificates(ctx, entrance, all)
}
