package proxysite

import (
	"context"
	"crypto/tls"
	"time"

	"github.com/roboconf/workbench/docker"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/platform/container/certs"
	"github.com/roboconf/workbench/runtime/platform/container/front"
	"github.com/roboconf/workbench/runtime/platform/ingress"
)

var _ ingress.CertificateCarrier = Site{}

// writeBelowScript is like writeScript, but also creates the folder of the file.
const writeBelowScript = `umask 077; mkdir -p "${1%/*}"; ` + writeScript

// ExportCertificates implements ingress.CertificateCarrier.
func (s Site) ExportCertificates(ctx context.Context, _ ingress.Settings) (pairs []ingress.KeyPair, err error) {
	p, err := s.Machines.Proxy(ctx)
	if err != nil {
		return nil, err
	}

	sites, err := listSites(ctx, p)
	if err != nil {
		return nil, err
	}

	for _, h := range sites[s.id()].Hosts {
		if h.Name == "" {
			continue
		}

		pair, isValid, err := readKeyPair(ctx, p, h.Name, h.Pair)
		if err != nil {
			return nil, err
		}

		if isValid {
			pairs = append(pairs, pair)
		}
	}

	return pairs, nil
}

// ImportCertificates implements ingress.CertificateCarrier. It stores the certificates as if the authority had issued
// them to this proxy, which therefore renews them. A user's own certificate comes from files of the server instead.
func (s Site) ImportCertificates(ctx context.Context, settings ingress.Settings, pairs []ingress.KeyPair) error {
	if settings.Certificate != "" || len(pairs) == 0 {
		return nil
	}

	p, err := s.claimProxy(ctx)
	if err != nil {
		return i18n.Errorf("start the proxy: %w", err)
	}

	for _, pair := range pairs {
		var files front.Pair
		files.Certificate, files.Key = certs.Files(settings.Directory, pair.Name)

		if _, isValid, err := readKeyPair(ctx, p, pair.Name, files); err != nil {
			return err
		} else if isValid {
			continue
		}

		if _, _, err := p.Run(ctx, writeBelowScript, string(pair.Key), files.Key); err != nil {
			return i18n.Errorf("configure the proxy: %w", err)
		}
		if _, _, err := p.Run(ctx, writeBelowScript, string(pair.Certificate), files.Certificate); err != nil {
			return i18n.Errorf("configure the proxy: %w", err)
		}
	}

	return nil
}

// readKeyPair reads a certificate from the volume of the proxy, and reports whether it is valid for a name.
func readKeyPair(
	ctx context.Context, p *docker.Proxy, name string, files front.Pair,
) (pair ingress.KeyPair, isValid bool, err error) {
	certificate, _, err := p.Run(ctx, readScript, "", files.Certificate)
	if err != nil {
		return pair, false, err
	}

	key, _, err := p.Run(ctx, readScript, "", files.Key)
	if err != nil {
		return pair, false, err
	}

	parsed, err := tls.X509KeyPair([]byte(certificate), []byte(key))
	if err != nil || checkLeaf(parsed.Leaf, name, time.Now()) != nil {
		return pair, false, nil
	}

	pair, err = ingress.EncodeKeyPair(name, parsed)
	return pair, err == nil, err
}
