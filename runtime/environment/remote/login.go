package remote

import (
	"cmp"
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"sync"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/shellword"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/environment"
)

// Named identifies the application that a command names.
type Named struct {
	Dir         string // the folder on this host; "" for none
	Lock        string // see Options
	Name        string // used without a folder; "" for the manager's only application
	Environment string // "" if the command names none; it may then not change an environment
}

// Manager is an application whose manager is reached by address and token. It does the work of a gateway for the
// client.
type Manager struct {
	Allow Consent // asks for consent to sources outside of the project

	named      Named
	address    string
	transport  client.Transport
	disconnect func()

	mu          sync.Mutex
	found       *Named // nil until the manager has said what it manages
	filesDigest string // the digest of the files of the last plan
}

// OpenManager returns an application of the manager that a login refers to. It only connects for the first request.
func OpenManager(l client.Login, n Named) (m *Manager, err error) {
	if n.Dir != "" {
		n.Name = NameOf(n.Dir)
		if n.Name == "" {
			return nil, i18n.Errorf("%s has no descriptor with the name of the application", n.Dir)
		}
	}

	m = &Manager{named: n, address: l.Address}
	m.transport, m.disconnect, err = client.TCP(l)
	return m, err
}

// Close closes the connections.
func (m *Manager) Close() error {
	m.disconnect()
	return nil
}

// Client returns a client for the application.
func (m *Manager) Client() *client.Client {
	protected := m.named.Dir != "" && environment.IsProtected(m.named.Dir, m.named.Environment)
	return &client.Client{Transport: m.send, Caller: api.Caller{Protected: protected, Folder: folderID(m.named.Dir)}}
}

// directClient returns a client that sends requests to the manager unchanged. application is "" for the manager's first
// application.
func (m *Manager) directClient(application string) *client.Client {
	return &client.Client{Transport: m.transport, Application: application}
}

// Verify returns what the token allows, and the manager's environment. It fails if the command named another
// environment.
func (m *Manager) Verify(ctx context.Context) (g api.Grant, environment string, err error) {
	st, err := m.directClient("").Status(ctx)
	if named := m.named.Environment; err == nil && named != "" && named != st.Environment {
		err = i18n.Errorf("%s is the manager of %s, not of %s", m.address, cmp.Or(st.Environment, "a lab"), named)
	}

	if err == nil {
		g, err = client.Get(ctx, m.directClient(""), api.GetSession, api.None{})
	}

	return g, st.Environment, m.withAdvice(err)
}

// Find returns the application with its name and its environment filled in. The manager need not have the application.
func (m *Manager) Find(ctx context.Context) (n Named, err error) {
	m.mu.Lock()
	defer m.mu.Unlock()

	if m.found != nil {
		return *m.found, nil
	}

	// A timeout applies even if the request is a stream, which must start in time too.
	ctx = api.WithTimeout(ctx, max(0, api.CallerOf(ctx).Timeout))
	n = m.named
	_, n.Environment, err = m.Verify(ctx)
	if err == nil && n.Name == "" {
		n.Name, err = m.onlyApplication(ctx)
	}
	if err == nil {
		m.found = &n
	}

	return n, err
}

// onlyApplication returns the name of the manager's application, or an error unless it has exactly one.
func (m *Manager) onlyApplication(ctx context.Context) (string, error) {
	list, err := client.Get(ctx, m.directClient(""), api.GetApplications, api.None{})
	var names []string
	for _, a := range list {
		names = append(names, a.Name)
	}

	if len(names) != 1 {
		return "", cmp.Or(err, i18n.Errorf("%s manages %s: choose one with -C",
			m.address, strings.Join(names, ", ")))
	}

	return names[0], nil
}

// send is the client's Transport. It refuses to change an environment that the command did not name.
func (m *Manager) send(ctx context.Context, request client.Request, take client.Take) error {
	n, err := m.Find(ctx)
	if err != nil {
		return err
	}

	if n.Environment != m.named.Environment && !api.Reader.Includes(request.Role) {
		return i18n.Errorf("%s is the manager of %s: to act there, add -e %s",
			m.address, n.Environment, shellword.Join(n.Environment))
	}

	request.Application = n.Name
	return m.withAdvice(m.dispatch(ctx, request, take))
}

// dispatch sends a request, after uploading the files that it needs. It answers the requests about the manager's
// process itself.
func (m *Manager) dispatch(ctx context.Context, request client.Request, take client.Take) (err error) {
	c := m.directClient(request.Application)
	switch q := request.Parameters.(type) {
	case *api.ManagerRequest:
		return m.answerManagerRequest(ctx, c, *q, take)
	case *api.PlanQuery:
		if !q.Back {
			q.Files, err = m.sendFiles(ctx, c)
		}
	case *api.ApplyRequest:
		m.mu.Lock()
		q.Files = m.filesDigest
		m.mu.Unlock()
	}

	if err != nil {
		return err
	}
	if request.Path == api.GetExit.Path {
		return m.answerExit(ctx, c, take)
	}

	err = m.transport(ctx, request, take)
	logs, _ := request.Parameters.(*api.LogQuery)
	cut := errors.Is(err, api.ErrRefused) && strings.HasSuffix(err.Error(), context.Canceled.Error())
	if cut || (err == nil && logs != nil && logs.Follow) { // the ping tells why the response has ended
		err = cmp.Or(ping(ctx, c), err)
	}

	return err
}

func ping(ctx context.Context, c *client.Client) error {
	return client.Post(api.WithTimeout(ctx, 0), c, api.GetPing, api.None{})
}

// answerExit answers api.GetExit. It only succeeds if the application was removed, because a manager that has exited
// cannot say why.
func (m *Manager) answerExit(ctx context.Context, c *client.Client, take client.Take) error {
	err := ping(ctx, c)
	if errors.Is(err, api.ErrNoApplication) {
		return take([]byte("true"))
	} else if errors.Is(err, client.ErrConnection) {
		return err
	}

	return i18n.Errorf("ask %s: %w: %w",
		m.address, client.ErrConnection, cmp.Or(err, i18n.Errorf("it was interrupted")))
}

// answerManagerRequest answers api.PostManager. The manager is already running, but a push may have to add the
// application to it.
func (m *Manager) answerManagerRequest(
	ctx context.Context, c *client.Client, q api.ManagerRequest, take client.Take,
) error {
	if q.Attached {
		return i18n.Errorf("the manager runs at %s, so it cannot be attached to this process", m.address)
	}

	if err := ping(ctx, c); !errors.Is(err, api.ErrNoApplication) || q.Known || q.Keep {
		return err
	}

	files, err := m.sendFiles(ctx, m.directClient(""))
	if err == nil {
		err = client.Post(ctx, m.directClient(""), api.PostApplication, api.JoinRequest{Files: files})
	}

	if err != nil {
		return err
	}

	return take([]byte(`{"started":true}`)) // so that a refused push removes the application again
}

// sendFiles uploads the current files to the manager, and remembers their digest. The manager compares their
// environment with its own.
func (m *Manager) sendFiles(ctx context.Context, c *client.Client) (string, error) {
	if m.named.Dir == "" {
		return "", i18n.Errorf("a plan needs the files of the application: name its folder")
	}

	digest, err := sendCopy(ctx, c, m.copyTo)
	if errors.Is(err, api.ErrForbidden) {
		err = i18n.Errorf("send your files for a plan: %w", err)
	}

	m.mu.Lock()
	defer m.mu.Unlock()

	m.filesDigest = cmp.Or(digest, m.filesDigest)
	return digest, err
}

// copyTo writes the files that the manager needs to a folder. It includes the environment even if .rbcignore excludes
// it.
func (m *Manager) copyTo(ctx context.Context, to string) error {
	e, err := environment.Read(m.named.Dir, m.named.Environment)
	if err == nil {
		err = copyModel(ctx, m.named.Dir, m.named.Lock, m.Allow, e, to)
	}

	if err != nil {
		return err
	}

	for _, name := range e.Files() {
		text, err := os.ReadFile(filepath.Join(m.named.Dir, name))
		if err != nil {
			return err
		}

		if err := writeFile(to, name, text); err != nil {
			return err
		}
	}

	return nil
}

// withAdvice adds advice for the user to an error of the manager.
func (m *Manager) withAdvice(err error) error {
	switch {
	case errors.Is(err, api.ErrUnauthorized), errors.Is(err, api.ErrExpired):
		return i18n.Errorf("ask %s: %w; its administrator makes a new one with roboconf token add", m.address, err)
	case errors.Is(err, api.ErrNoApplication) && m.named.Dir != "":
		return api.ErrNoDeployment.Errorf("ask %s: %v; roboconf deploy -e %s %s adds it",
			m.address, err, shellword.Join(m.named.Environment), shellword.File(m.named.Dir))
	}

	return err
}
