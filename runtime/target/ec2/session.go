package ec2

import (
	"cmp"
	"context"
	"io"
	"maps"
	"net/http"
	"slices"

	"github.com/aws/aws-sdk-go-v2/aws"
	awshttp "github.com/aws/aws-sdk-go-v2/aws/transport/http"
	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/service/ec2"
	"github.com/aws/aws-sdk-go-v2/service/ec2/types"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
)

// session holds the settings and the client for one call of the handler.
type session struct {
	settings
	handler *Handler
	op      i18n.Text
	spec    target.Spec
	account aws.Config
	api     *ec2.Client
	retryer aws.Retryer
}

// openSession reads the properties and the credentials. It disables the retries of the SDK, because target.Decide is
// the only place that retries, and it tells users about it.
func (h *Handler) openSession(ctx context.Context, op i18n.Text, s target.Spec) (*session, error) {
	return h.openSessionWith(ctx, op, s, noRetries())
}

// openRetryingSession is like openSession, for calls outside of target.Converge. The session repeats throttled
// requests.
func (h *Handler) openRetryingSession(ctx context.Context, op i18n.Text, s target.Spec) (*session, error) {
	return h.openSessionWith(ctx, op, s, h.throttlingRetryer())
}

func (h *Handler) openSessionWith(
	ctx context.Context, op i18n.Text, s target.Spec, retryer aws.Retryer,
) (*session, error) {
	read, r := h.readSettings(s.Properties)
	c := &session{settings: read, handler: h, op: op, spec: s, retryer: retryer}
	if err := r.Err(i18n.Key(op), s.Key.Scope); err != nil {
		return c, err
	}

	return c, c.classifyError(c.login(ctx))
}

// login finds the account and the endpoint of the service. If the properties name none, it uses the same ones as the
// aws command.
func (c *session) login(ctx context.Context) (err error) {
	c.account = aws.Config{Region: c.region, HTTPClient: sdkClient{c.handler.http}}
	if c.profile != "" || c.endpoint == "" {
		c.account, err = c.handler.cachedConfig(ctx, c.profile, c.region)
		if err != nil {
			return i18n.Errorf("%w: %w", errAccount, err)
		}
	}

	if c.profile == "" {
		c.account.Credentials = credentials.NewStaticCredentialsProvider(c.accessKey, c.secretKey, "")
	}

	c.api = ec2.NewFromConfig(c.account, func(o *ec2.Options) {
		o.Retryer = c.retryer
		o.RetryMaxAttempts = 0
		o.BaseEndpoint = cmp.Or(nilIfEmpty(c.endpoint), o.BaseEndpoint)
	})

	return nil
}

// cachedConfig returns the configuration of a profile, and only reads it on the first call.
func (h *Handler) cachedConfig(ctx context.Context, profile, region string) (aws.Config, error) {
	h.mu.Lock()
	defer h.mu.Unlock()

	if known, found := h.accounts[profile+" "+region]; found {
		return known, nil
	}

	loaded, err := h.loadConfig(ctx, profile, region)
	if err == nil {
		h.accounts[profile+" "+region] = loaded
	}

	return loaded, err
}

// loadConfig reads a profile from the configuration files of the aws command.
func (h *Handler) loadConfig(ctx context.Context, profile, region string) (aws.Config, error) {
	// The SDK adds the certificates of AWS_CA_BUNDLE to clients of its own type only.
	base := awshttp.NewBuildableClient().WithTransportOptions(func(t *http.Transport) {
		if own, ok := h.http.Transport.(*http.Transport); ok {
			t.DialContext = own.DialContext
			t.ResponseHeaderTimeout = own.ResponseHeaderTimeout
		}
	})

	options := []func(*config.LoadOptions) error{
		config.WithRegion(region),
		config.WithHTTPClient(base),
		config.WithRetryer(noRetries),
	}

	// the default means the whole chain: environment, files, the role of this host
	if profile != "default" && profile != "" {
		options = append(options, config.WithSharedConfigProfile(profile))
	}

	account, err := config.LoadDefaultConfig(ctx, options...)
	if shared, ok := account.HTTPClient.(*awshttp.BuildableClient); ok {
		account.HTTPClient = sdkClient{&http.Client{Transport: shared.GetTransport()}}
	}

	return account, err
}

// sdkClient is an HTTP client for the SDK.
type sdkClient struct{ *http.Client }

// Do sends a request, but hides that its body implements io.WriterTo. The SDK closes the body when the response
// arrives. If that happens before the request is fully sent, as with a server on this host, such a body reports an
// error, and the connection is closed before the response is read (aws-sdk-go-v2, issue 2737).
func (c sdkClient) Do(r *http.Request) (*http.Response, error) {
	if r.Body != nil {
		r.Body = struct {
			io.Reader
			io.Closer
		}{r.Body, r.Body}
	}
	return c.Client.Do(r)
}

// forgetConfig makes the next call read the profile again, because its keys may have changed.
func (c *session) forgetConfig() {
	c.handler.mu.Lock()
	defer c.handler.mu.Unlock()
	delete(c.handler.accounts, c.profile+" "+c.region)
}

// newFilter returns a filter for resources whose attribute name has one of the values.
func newFilter(name string, values ...string) types.Filter {
	return types.Filter{Name: aws.String(name), Values: values}
}

// domainFilter returns a filter for resources with the labels of a domain, or of any domain if domain is "".
func domainFilter(domain string) types.Filter {
	if domain == "" {
		return newFilter("tag-key", target.LabelToken)
	}
	return newFilter("tag:"+target.LabelDomain, domain)
}

// listInstances returns the instances that match all filters.
func (c *session) listInstances(ctx context.Context, filters ...types.Filter) ([]types.Instance, error) {
	var all []types.Instance

	pages := ec2.NewDescribeInstancesPaginator(c.api, &ec2.DescribeInstancesInput{
		Filters:    filters,
		MaxResults: aws.Int32(1000),
	})

	for pages.HasMorePages() {
		page, err := pages.NextPage(ctx)
		if err != nil {
			return nil, err
		}

		for _, r := range page.Reservations {
			all = append(all, r.Instances...)
		}
	}

	return slices.DeleteFunc(all, func(i types.Instance) bool {
		facts := map[string]string{"instance-id": aws.ToString(i.InstanceId)}
		if i.State != nil {
			facts["instance-state-name"] = string(i.State.Name)
		}
		return !matchesFilters(filters, i.Tags, facts)
	}), nil
}

// listVolumes returns the volumes that match all filters.
func (c *session) listVolumes(ctx context.Context, filters ...types.Filter) ([]types.Volume, error) {
	var all []types.Volume

	pages := ec2.NewDescribeVolumesPaginator(c.api, &ec2.DescribeVolumesInput{
		Filters:    filters,
		MaxResults: aws.Int32(500),
	})

	for pages.HasMorePages() {
		page, err := pages.NextPage(ctx)
		if err != nil {
			return nil, err
		}
		all = append(all, page.Volumes...)
	}

	return slices.DeleteFunc(all, func(d types.Volume) bool {
		return !matchesFilters(filters, d.Tags, map[string]string{
			"volume-id": aws.ToString(d.VolumeId),
			"status":    string(d.State),
		})
	}), nil
}

// matchesFilters applies the filters again to an entry of a list, so that no foreign resource is used or deleted if the
// service ignores a filter. facts are the attributes of the entry other than its tags.
func matchesFilters(filters []types.Filter, tags []types.Tag, facts map[string]string) bool {
	for key, value := range labelsOf(tags) {
		facts["tag:"+key] = value
	}

	return !slices.ContainsFunc(filters, func(f types.Filter) bool {
		if *f.Name == "tag-key" {
			return !slices.ContainsFunc(f.Values, func(key string) bool { return facts["tag:"+key] != "" })
		}
		value, ok := facts[*f.Name]
		return !ok || !slices.Contains(f.Values, value)
	})
}

// labelsOf returns the tags of a resource as a map.
func labelsOf(tags []types.Tag) map[string]string {
	all := map[string]string{}
	for _, t := range tags {
		all[aws.ToString(t.Key)] = aws.ToString(t.Value)
	}
	return all
}

// tagSpecification converts labels to the tags for a call that creates a resource.
func tagSpecification(kind types.ResourceType, labels map[string]string) types.TagSpecification {
	t := types.TagSpecification{ResourceType: kind}
	// The order is fixed, because the same token must come with the same request.
	for _, key := range slices.Sorted(maps.Keys(labels)) {
		t.Tags = append(t.Tags, types.Tag{Key: aws.String(key), Value: aws.String(labels[key])})
	}
	return t
}
