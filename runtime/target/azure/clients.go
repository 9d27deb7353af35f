package azure

import (
	"context"
	"errors"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"time"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore/arm"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore/policy"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore/runtime"
	"github.com/Azure/azure-sdk-for-go/sdk/azidentity"
	"github.com/Azure/azure-sdk-for-go/sdk/resourcemanager/compute/armcompute/v7"
	"github.com/Azure/azure-sdk-for-go/sdk/resourcemanager/network/armnetwork/v7"
	"github.com/Azure/azure-sdk-for-go/sdk/resourcemanager/resources/armresources"

	"github.com/roboconf/workbench/internal/i18n"
)

// clients reach the services of a subscription.
type clients struct {
	compute   *armcompute.ClientFactory
	network   *armnetwork.ClientFactory
	resources *armresources.ClientFactory
	generic   *arm.Client
}

// newClients returns the clients of an account. It sends no request.
func (h *Handler) newClients(s settings) (c clients, err error) {
	from, err := h.credentialFor(s.login)
	if err != nil {
		return c, err
	}

	// Converge repeats failed calls, so that its limits count. Registering a provider takes minutes, which a call must
	// not wait for.
	o := &arm.ClientOptions{ClientOptions: h.clientOptions(), DisableRPRegistration: true}
	c.compute, err = armcompute.NewClientFactory(s.subscription, from, o)
	if err == nil {
		c.network, err = armnetwork.NewClientFactory(s.subscription, from, o)
	}
	if err == nil {
		c.resources, err = armresources.NewClientFactory(s.subscription, from, o)
	}
	if err == nil {
		c.generic, err = arm.NewClient(Name, "v1.0.0", from, o)
	}

	return c, err
}

// These are the API versions for clients.get. The first two match the SDK.
const (
	computeVersion   = "2025-04-01"
	networkVersion   = "2025-01-01"
	locationsVersion = "2022-12-01"
)

// get reads a resource by its id, which may be in another subscription, or have fields that the SDK lacks.
func (c clients) get(ctx context.Context, id, version string, resource any) error {
	path := url.URL{Path: id, RawQuery: "api-version=" + version}
	answer, err := fetch(ctx, c.generic.Pipeline(), strings.TrimSuffix(c.generic.Endpoint(), "/")+path.RequestURI())
	if err != nil {
		return err
	}

	return runtime.UnmarshalAsJSON(answer, resource)
}

// fetch sends a GET request, and returns the response with its body already read.
func fetch(ctx context.Context, pipeline runtime.Pipeline, link string) (*http.Response, error) {
	request, err := runtime.NewRequest(ctx, http.MethodGet, link)
	if err != nil {
		return nil, err
	}

	answer, err := pipeline.Do(request)
	if err == nil && answer.StatusCode != http.StatusOK {
		return nil, runtime.NewResponseError(answer)
	}

	return answer, err
}

// anonymousPipeline returns a pipeline that sends no token.
func (h *Handler) anonymousPipeline() runtime.Pipeline {
	o := h.clientOptions()
	return runtime.NewPipeline(Name, "v1.0.0", runtime.PipelineOptions{}, &o)
}

// withRetries returns a context in which requests are repeated while the service is throttled or unavailable. It is for
// calls outside of target.Converge. The SDK waits as long as Retry-After says, up to a minute.
func withRetries(ctx context.Context) context.Context {
	return policy.WithRetryOptions(ctx, policy.RetryOptions{
		MaxRetries: 3,
		ShouldRetry: func(r *http.Response, _ error) bool {
			return r != nil && runtime.HasStatusCode(r, http.StatusTooManyRequests, http.StatusServiceUnavailable)
		},
	})
}

func (h *Handler) clientOptions() policy.ClientOptions {
	return policy.ClientOptions{
		Cloud:     h.cloud,
		Transport: h.transport,
		Retry:     policy.RetryOptions{MaxRetries: -1},
		Telemetry: policy.TelemetryOptions{Disabled: true},
	}
}

// credentialFor returns the credential of an account. Credentials are cached, because they reuse tokens until these
// expire.
func (h *Handler) credentialFor(l login) (azcore.TokenCredential, error) {
	h.mu.Lock()
	defer h.mu.Unlock()

	if known := h.accounts[l]; known != nil {
		return known, nil
	}

	var from azcore.TokenCredential
	var err error
	switch l.source {
	case "cli":
		from, err = azidentity.NewAzureCLICredential(&azidentity.AzureCLICredentialOptions{TenantID: l.tenant})
	case "managed":
		o := &azidentity.ManagedIdentityCredentialOptions{ClientOptions: h.clientOptions()}
		if l.client != "" {
			o.ID = azidentity.ClientID(l.client)
		}
		from, err = azidentity.NewManagedIdentityCredential(o)
	default:
		// The authority is built into the program, so no request has to confirm it.
		from, err = azidentity.NewClientSecretCredential(l.tenant, l.client, l.secret,
			&azidentity.ClientSecretCredentialOptions{ClientOptions: h.clientOptions(), DisableInstanceDiscovery: true})
	}

	if err != nil {
		return nil, err
	}

	if l.source != "" {
		from = &hostCredential{source: from}
	}

	h.accounts[l] = from
	return from, nil
}

// hostCredential is a credential that this host provides, through az or a managed identity. Its errors come from a
// program or from the host, so they say nothing about the service. It caches its token, because az takes a second to
// print one, and the SDK runs az for each new client.
type hostCredential struct {
	source azcore.TokenCredential

	mu    sync.Mutex
	token azcore.AccessToken // all requests have the same scope
}

// GetToken returns the cached token, or asks the host for a new one if it is about to expire.
func (p *hostCredential) GetToken(ctx context.Context, o policy.TokenRequestOptions) (azcore.AccessToken, error) {
	const margin = 5 * time.Minute // az renews a token this long before it expires

	p.mu.Lock()
	defer p.mu.Unlock()

	if o.Claims == "" && time.Until(p.token.ExpiresOn) > margin {
		return p.token, nil
	}

	var err error
	p.token, err = p.source.GetToken(ctx, o)
	if err != nil && ctx.Err() == nil {
		err = i18n.Errorf("%w: %w", errLogin, err)
	}

	return p.token, err
}

// nilIfAbsent converts the result of a read. It returns nil without an error if the resource certainly does not exist.
// A 404 response without a known code can come from a proxy, so it stays an error (TG-112).
func nilIfAbsent[T any](one T, err error) (*T, error) {
	if err == nil {
		return &one, nil
	}

	if isAbsent(err) {
		err = nil
	}

	return nil, err
}

// isAbsent reports whether the service says that a resource or its group does not exist. The codes are in "Troubleshoot
// common Azure deployment errors" of the documentation of Resource Manager.
func isAbsent(err error) bool {
	var e *azcore.ResponseError
	if !errors.As(err, &e) || e.StatusCode != http.StatusNotFound {
		return false
	}

	switch e.ErrorCode {
	case "ResourceNotFound", "ResourceGroupNotFound", "NotFound":
		return true
	}

	return false
}

// unlessForbidden returns err, or nil if err says that the account lacks a permission.
func unlessForbidden(err error) error {
	if e, ok := errors.AsType[*azcore.ResponseError](err); ok && e.StatusCode == http.StatusForbidden {
		return nil
	}
	return err
}

// dropPoller discards the poller of a long-running operation, and returns only the error. Observe follows the progress
// through the state of the resource.
func dropPoller[T any](_ T, err error) error {
	return err
}

// equalFold reports whether an optional string is set and equals want. It ignores letter case, because the service
// changes it.
func equalFold[T ~string](has *T, want string) bool {
	return has != nil && strings.EqualFold(string(*has), want)
}

// stringOf returns the value of an optional string, or "" for nil.
func stringOf[T ~string](s *T) string {
	if s == nil {
		return ""
	}
	return string(*s)
}
