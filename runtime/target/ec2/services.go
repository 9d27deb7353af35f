package ec2

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"io"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"

	"github.com/roboconf/workbench/internal/i18n"

	v4 "github.com/aws/aws-sdk-go-v2/aws/signer/v4"
	"github.com/aws/smithy-go"
)

// service is an Amazon service other than EC2, with a JSON API. It is called directly, because a module of the SDK
// would be too much for a single request.
type service struct {
	// These are in the metadata of its model: serviceId, endpointPrefix, signingName and targetPrefix.
	id, host, signing, prefix string
	region                    string
}

func (c *session) inChina() bool { return strings.HasPrefix(c.region, "cn-") }

// endpointOf returns the URL of a service. A URL that the user has configured takes precedence, as in the SDK.
func (c *session) endpointOf(ctx context.Context, s service) string {
	domain := ".amazonaws.com"
	if c.inChina() {
		domain += ".cn"
	}

	public := "https://" + s.host + "." + s.region + domain

	if at, err := url.Parse(c.endpoint); c.endpoint != "" && err == nil {
		if isAmazon(at) {
			return public
		}

		if rest, found := strings.CutPrefix(at.Host, "ec2."); found {
			at.Host = s.host + "." + rest
		}

		return at.Scheme + "://" + at.Host
	}

	type endpoints interface {
		GetServiceBaseEndpoint(ctx context.Context, id string) (string, bool, error)
	}
	for _, source := range c.account.ConfigSources {
		if e, ok := source.(endpoints); ok {
			if address, found, _ := e.GetServiceBaseEndpoint(ctx, s.id); found { // an error finds nothing
				return address
			}
		}
	}

	return cmp.Or(aws.ToString(c.account.BaseEndpoint), public)
}

func isAmazon(at *url.URL) bool {
	return strings.HasSuffix(at.Hostname(), ".amazonaws.com") || strings.HasSuffix(at.Hostname(), ".amazonaws.com.cn")
}

// callService calls a read-only operation, and repeats it if it is throttled.
func (c *session) callService(ctx context.Context, s service, operation string, in, out any) error {
	body, err := json.Marshal(in)
	if err != nil {
		return err
	}
	return c.handler.retryWhile(ctx, isThrottled, func() error {
		return c.callServiceOnce(ctx, s, operation, body, out)
	})
}

// callServiceOnce sends one signed JSON request to an AWS service, without retries, and decodes the response into out.
// For a status other than 200, it returns a smithy.GenericAPIError.
func (c *session) callServiceOnce(ctx context.Context, s service, operation string, body []byte, out any) error {
	address := strings.TrimSuffix(c.endpointOf(ctx, s), "/") + "/"
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, address, bytes.NewReader(body))
	if err != nil {
		return err
	}

	r.Header.Set("Content-Type", "application/x-amz-json-1.1")
	r.Header.Set("X-Amz-Target", s.prefix+"."+operation)

	keys, err := c.account.Credentials.Retrieve(ctx)
	if err != nil {
		return i18n.Errorf("%w: %w", errAccount, err)
	}

	sum := sha256.Sum256(body)
	err = v4.NewSigner().SignHTTP(ctx, keys, r, hex.EncodeToString(sum[:]), s.signing, s.region, time.Now())
	if err != nil {
		return err
	}

	answer, err := c.account.HTTPClient.Do(r)
	if err != nil {
		return err
	}
	defer answer.Body.Close()

	decoder := json.NewDecoder(io.LimitReader(answer.Body, 8<<20))

	if answer.StatusCode == http.StatusOK {
		return decoder.Decode(out)
	}

	var refusal struct {
		Kind    string `json:"__type"`
		Message string
	}

	_ = decoder.Decode(&refusal) // without a body, the status says enough
	code := refusal.Kind[strings.Index(refusal.Kind, "#")+1:]
	return &smithy.GenericAPIError{Code: cmp.Or(code, answer.Status), Message: refusal.Message}
}
