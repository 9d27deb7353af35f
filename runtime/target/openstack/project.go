package openstack

import (
	"context"
	"crypto/sha256"
	"crypto/tls"
	"fmt"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/gophercloud/gophercloud/v2"
	"github.com/gophercloud/gophercloud/v2/openstack"
	"github.com/gophercloud/gophercloud/v2/openstack/identity/v3/tokens"
	"github.com/gophercloud/gophercloud/v2/pagination"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/runtime/target"
)

// account says who uses which cloud.
type account struct {
	cloud, region string
	gophercloud.AuthOptions
}

// readAccount reads the account, which is a cloud of clouds.yaml, an application credential, or a user with a password.
func readAccount(r *target.Reader) account {
	a := account{cloud: r.Text(keyCloud), region: r.Text(keyRegion)}
	if a.cloud != "" {
		return a
	}

	a.AuthOptions = gophercloud.AuthOptions{
		IdentityEndpoint:            r.Text(keyURL),
		ApplicationCredentialID:     r.Text(keyCredential),
		ApplicationCredentialSecret: r.Text(keyCredentialSecret),
	}

	if a.ApplicationCredentialID == "" {
		a.TenantName = r.Text(keyProject)
		a.Username = r.Text(keyUser)
		a.Password = r.Text(keyPassword)
		a.DomainName = r.Text(keyDomain)

		if id := r.Text(keyProjectID); id != "" {
			a.TenantName = ""
			a.Scope = &gophercloud.AuthScope{ProjectID: id}
		}
	}

	return a
}

// project is the connection to the services of one project.
type project struct {
	provider *gophercloud.ProviderClient
	id       string
	endpoint gophercloud.EndpointOpts
	regions  []string // the regions that offer servers
	admin    bool     // the account has the admin role

	mu       sync.Mutex
	services map[string]*gophercloud.ServiceClient
}

// openProject returns the connection of an account, and logs in if necessary. The token of an earlier call is reused.
func (h *Handler) openProject(ctx context.Context, a account) (*project, error) {
	options := a.AuthOptions
	endpoint := gophercloud.EndpointOpts{}
	config := (*tls.Config)(nil)
	if a.cloud != "" {
		var err error
		if options, endpoint, config, err = readCloud(a.cloud); err != nil {
			return nil, err
		}
	}

	if a.region != "" {
		endpoint.Region = a.region
	}

	id := accountKey(options, endpoint, config)

	h.mu.Lock()
	p := h.projects[id]
	h.mu.Unlock()

	if p != nil {
		return p, nil
	}

	p, err := h.login(ctx, options, endpoint, config)
	if err == nil {
		h.mu.Lock()
		h.projects[id] = p
		h.mu.Unlock()
	}

	return p, err
}

// accountKey returns a text that differs between accounts. It is a hash, because it would otherwise contain passwords.
func accountKey(options gophercloud.AuthOptions, endpoint gophercloud.EndpointOpts, config *tls.Config) string {
	scope := gophercloud.AuthScope{}
	if options.Scope != nil {
		scope = *options.Scope
		options.Scope = nil
	}

	anyCertificate := config != nil && config.InsecureSkipVerify
	return fmt.Sprintf("%x",
		sha256.Sum256(fmt.Appendf(nil, "%#v %#v %#v %t", options, endpoint, scope, anyCertificate)))
}

// login authenticates with Keystone, and returns the project with its ID, its regions and whether the account is an
// administrator. If endpoint names no region, the project uses the first region. config may be nil.
func (h *Handler) login(
	ctx context.Context, options gophercloud.AuthOptions, endpoint gophercloud.EndpointOpts, config *tls.Config,
) (*project, error) {
	provider, err := openstack.NewClient(options.IdentityEndpoint)
	if err != nil {
		return nil, &target.Error{
			Class: target.Invalid,
			Err:   i18n.Errorf("the address of the identity service: %w", err),
		}
	}

	provider.HTTPClient = *h.client
	if transport, ok := h.client.Transport.(*http.Transport); ok && config != nil {
		transport = transport.Clone()
		transport.TLSClientConfig = config
		provider.HTTPClient.Transport = transport
	}

	provider.RetryFunc = repeatThrottled
	options.AllowReauth = options.TokenID == "" // a token cannot get another one

	// A token that expires during a long operation of a service makes that operation fail, so it is replaced early.
	provider.ReauthBeforeTokenExpiration = time.Minute

	if err := openstack.AuthenticateV3(ctx, provider, &options, gophercloud.EndpointOpts{}); err != nil {
		return nil, err
	}

	p := &project{provider: provider, endpoint: endpoint, services: map[string]*gophercloud.ServiceClient{}}

	result, _ := provider.GetAuthResult().(interface {
		ExtractProject() (*tokens.Project, error)
		ExtractRoles() ([]tokens.Role, error)
		ExtractServiceCatalog() (*tokens.ServiceCatalog, error)
	})

	if in, err := result.ExtractProject(); err == nil && in != nil {
		p.id = in.ID
	}

	roles, _ := result.ExtractRoles() // after an error, the account does not count as an administrator
	p.admin = slices.ContainsFunc(roles, func(r tokens.Role) bool { return r.Name == "admin" })

	if list, err := result.ExtractServiceCatalog(); err == nil {
		p.regions = regionsOf(list)
	}

	if p.endpoint.Region == "" && len(p.regions) > 0 { // the network and the volumes must be in the same one
		p.endpoint.Region = p.regions[0]
	}

	return p, nil
}

// regionsOf returns the regions that offer servers.
func regionsOf(list *tokens.ServiceCatalog) (regions []string) {
	for _, service := range list.Entries {
		for _, end := range service.Endpoints {
			if service.Type == "compute" && !slices.Contains(regions, end.Region) {
				regions = append(regions, end.Region)
			}
		}
	}

	return regions
}

type retryContextKey struct{}

// withRetries returns a context whose throttled requests are repeated. It is for plans, because target.Converge repeats
// the calls for a machine itself.
func withRetries(ctx context.Context) context.Context {
	return context.WithValue(ctx, retryContextKey{}, true)
}

// repeatThrottled waits and returns nil if a failed request is to be sent again.
func repeatThrottled(ctx context.Context, _, _ string, _ *gophercloud.RequestOpts, err error, failures uint) error {
	const limit, longest = 4, 10 * time.Second
	var e target.Error
	setErrorClass(&e, err)
	if ctx.Value(retryContextKey{}) == nil || e.Class != target.Throttled || failures > limit || e.Wait > longest {
		return err
	}

	return retry.Sleep(ctx, max(e.Wait, 100*time.Millisecond<<failures))
}

// novaVersion is the first microversion whose volumes can be deleted with their server (microversion history of Nova,
// 2.79, Train). Since 2.69, lists also include servers whose state is unknown.
const novaVersion = "2.79"

type newService func(*gophercloud.ProviderClient, gophercloud.EndpointOpts) (*gophercloud.ServiceClient, error)

// serviceClient returns the client of a service. Creating a client can take requests, so it is cached.
func (p *project) serviceClient(name string, create newService) (*gophercloud.ServiceClient, error) {
	p.mu.Lock()
	defer p.mu.Unlock()

	if c := p.services[name]; c != nil {
		return c, nil
	}

	c, err := create(p.provider, p.endpoint)
	if err != nil {
		return nil, i18n.Errorf("find the %s service: %w", name, err)
	}

	p.services[name] = c
	return c, nil
}

func (p *project) computeClient() (*gophercloud.ServiceClient, error) {
	return p.serviceClient("compute",
		func(provider *gophercloud.ProviderClient, at gophercloud.EndpointOpts) (*gophercloud.ServiceClient, error) {
			c, err := openstack.NewComputeV2(provider, at)
			c.Microversion = novaVersion
			return c, err
		})
}

func (p *project) networkClient() (*gophercloud.ServiceClient, error) {
	return p.serviceClient("network", openstack.NewNetworkV2)
}

func (p *project) storageClient() (*gophercloud.ServiceClient, error) {
	return p.serviceClient("volume", openstack.NewBlockStorageV3)
}

// listAll returns all entries of a paged list.
func listAll[T any](
	ctx context.Context, pages pagination.Pager, extract func(pagination.Page) ([]T, error),
) ([]T, error) {
	page, err := pages.AllPages(ctx)
	if err != nil {
		return nil, err
	}
	return extract(page)
}
