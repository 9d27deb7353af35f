package drivers

import (
	"context"
	"crypto/x509"
	"encoding/pem"
	"strings"

	"software.sslmate.com/src/go-pkcs12"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/bus"
	"github.com/roboconf/workbench/runtime/bus/amqp"
	"github.com/roboconf/workbench/runtime/deployment/brokers"
)

// amqpClient implements brokers.Client for AMQP.
type amqpClient struct{}

func amqpConfig(c brokers.Connection) amqp.Config {
	return amqp.Config{Settings: c.Settings, VerifySender: c.VerifySender, Connect: c.Dial, Log: c.Log}
}

// Opener returns the function that opens an AMQP connection to a broker.
func (amqpClient) Opener(c brokers.Connection) bus.Opener { return amqp.Opener(amqpConfig(c)) }

// DeadLetters lists, shows, replays or purges the dead letters of a domain, as q asks.
func (amqpClient) DeadLetters(
	ctx context.Context, c brokers.Connection, domain string, q api.LetterRequest,
) (api.Letters, error) {
	dead, err := amqp.OpenDeadLetters(amqpConfig(c), domain)
	if err != nil {
		return api.Letters{}, err
	}

	out := api.Letters{List: []api.Letter{}}
	switch q.Do {
	case "list":
		var list []amqp.Letter
		list, err = dead.List(ctx, q.Most)
		for _, one := range list {
			out.List = append(out.List, api.Letter(one))
		}
	case "show":
		for _, name := range q.Names {
			var one amqp.Letter
			if one, err = dead.Show(ctx, name); err != nil {
				return out, err
			}
			out.List = append(out.List, api.Letter(one))
		}
	case "replay":
		out.Count, err = dead.Replay(ctx, q.Names...)
	case "purge":
		out.Count, err = dead.Purge(ctx, q.Names...)
	default:
		err = api.ErrBadRequest.Errorf("do %q with dead letters: there are list, show, replay, purge", q.Do)
	}

	return out, err
}

// ConvertCertificate converts a PKCS#12 client certificate in s to PEM, in place, so that the agent needs no PKCS#12
// reader.
func (amqpClient) ConvertCertificate(s *bus.Settings, passphrase string) error {
	if s.Cert == "" || strings.Contains(s.Cert, "-----BEGIN ") {
		return nil
	}

	key, own, above, err := pkcs12.DecodeChain([]byte(s.Cert), passphrase)
	if err != nil {
		return i18n.Errorf("read the certificate of the client, "+
			"which is neither PEM nor a PKCS#12 file that ROBOCONF_BROKER_KEY_PASSWORD opens: %w", err)
	}

	private, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return i18n.Errorf("read the key of the client: %w", err)
	}

	var text strings.Builder
	for _, c := range append([]*x509.Certificate{own}, above...) {
		text.Write(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: c.Raw}))
	}

	s.Cert = text.String()
	s.Key = string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: private}))
	return nil
}
