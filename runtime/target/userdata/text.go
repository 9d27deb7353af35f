package userdata

import (
	"encoding/base64"
	"errors"
	"maps"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/scalar"
	"github.com/roboconf/workbench/runtime/bus"
)

// The keys of user data (MS-43, TG-40). The first group is compatible with the historical Roboconf platform, the
// second is new.
const (
	keyApp    = "application.name"
	keyScope  = "scoped.instance.path"
	keyDomain = "domain"
	keyType   = "net.roboconf.messaging.type"

	rabbitPrefix      = "net.roboconf.messaging.rabbitmq."
	keyServer         = rabbitPrefix + "server.ip" // host or host:port; separate several with commas
	keyUser           = rabbitPrefix + "server.username"
	keyPassword       = rabbitPrefix + "server.password"
	keyTLS            = rabbitPrefix + "ssl.use"
	keyTrustStore     = rabbitPrefix + "ssl.trust.store.path" // PEM
	keyTrustStoreType = rabbitPrefix + "ssl.trust.store.type"
	keyKeyStore       = rabbitPrefix + "ssl.key.store.path" // PEM: the certificate of the client
	keyKeyStoreType   = rabbitPrefix + "ssl.key.store.type"

	keyVirtualHost = rabbitPrefix + "virtual.host"
	keyPrivateKey  = rabbitPrefix + "ssl.private.key.path" // PEM; the key can also be in the file with the certificate
	keyServerName  = rabbitPrefix + "ssl.server.name"
	keyInsecure    = rabbitPrefix + "ssl.insecure"
	keyQueues      = rabbitPrefix + "queue.type" // quorum or classic

	keyPackages = "machine.packages" // separated by commas
	keyFolders  = "machine.folders"  // separated by commas

	// The prefix of agent settings.
	agentPrefix = "agent."
	// The prefix of the keys that contain embedded files as base64.
	embeddedPrefix = "@file@"
)

// RabbitMQ is the only messaging type. The embedded broker uses the same protocol.
const RabbitMQ = "rabbitmq"

// MaxBytes is the maximum size of user data. It is higher than the limits of all known clouds.
const MaxBytes = 256 << 10

// Format returns user data as Java properties (MS-43, TG-40), with embedded files. The same data has the same text.
func Format(d Data) string {
	var b strings.Builder
	put := func(key, value string) {
		if value != "" {
			b.WriteString(formatProperty(key, value))
		}
	}

	file := func(key, name, content string) {
		if content != "" {
			put(key, name)
			put(embeddedPrefix+key, base64.StdEncoding.EncodeToString([]byte(content)))
		}
	}

	put(keyApp, d.App)
	put(keyScope, d.Scope)
	put(keyDomain, d.Domain)
	put(keyType, RabbitMQ)

	s := d.Broker
	put(keyServer, strings.Join(s.Addresses, ","))
	put(keyVirtualHost, s.VHost)
	put(keyUser, s.User)
	put(keyPassword, s.Password)

	if s.TLS {
		put(keyTLS, "true")
	}

	file(keyTrustStore, "ca.pem", s.CA)
	file(keyKeyStore, "agent.pem", s.Cert)
	file(keyPrivateKey, "agent.key", s.Key)
	put(keyServerName, s.ServerName)

	if s.Insecure {
		put(keyInsecure, "true")
	}
	if s.Quorum {
		put(keyQueues, "quorum")
	}

	put(keyPackages, strings.Join(d.Packages, ","))
	put(keyFolders, strings.Join(d.Folders, ","))

	for _, key := range slices.Sorted(maps.Keys(d.Agent)) {
		if key != "" {
			b.WriteString(formatProperty(agentPrefix+key, d.Agent[key]))
		}
	}

	return b.String()
}

// Parse parses user data. open reads the files that are named but not embedded; if it is nil, such files are an
// error. Missing data that the agent needs is an error too (TG-42). Errors name all affected keys, but no values.
func Parse(text string, open func(name string) ([]byte, error)) (Data, error) {
	keys, err := Keys(text)
	if err != nil {
		return Data{}, err
	}
	return Of(keys, open)
}

// Keys parses user data without interpreting the keys.
func Keys(text string) (map[string]string, error) {
	keys, err := parseProperties(text)
	if err != nil {
		return nil, i18n.Errorf("read user data: %w", err)
	}
	return keys, nil
}

// Of is like Parse, for user data that are already split into keys.
func Of(keys map[string]string, open func(name string) ([]byte, error)) (Data, error) {
	p := &parser{open: open, keys: keys}
	d := p.parse()
	if err := errors.Join(p.errs...); err != nil {
		return Data{}, i18n.Errorf("read user data: %w", err)
	}

	return d, nil
}

// The keys with the identity of an agent (MS-43), and the prefixes of other keys.
const (
	KeyApp       = keyApp
	KeyScope     = keyScope
	KeyDomain    = keyDomain
	KeyType      = keyType
	KeyServer    = keyServer
	KeyUser      = keyUser
	KeyPassword  = keyPassword
	Messaging    = "net.roboconf.messaging."
	AgentSetting = agentPrefix
	Embedded     = embeddedPrefix
)

// parser interprets the keys of user data, and collects the errors.
type parser struct {
	keys map[string]string
	open func(name string) ([]byte, error)
	errs []error
}

// parse converts p.keys into Data, and records the missing and invalid keys in p. An empty domain becomes "default".
func (p *parser) parse() Data {
	d := Data{
		Domain: p.keys[keyDomain],
		App:    p.keys[keyApp],
		Scope:  p.keys[keyScope],
		Broker: bus.Settings{
			VHost:      p.keys[keyVirtualHost],
			User:       p.keys[keyUser],
			Password:   p.keys[keyPassword],
			TLS:        p.readBool(keyTLS),
			ServerName: p.keys[keyServerName],
			Insecure:   p.readBool(keyInsecure),
			Quorum:     p.readChoice(keyQueues, "classic", "quorum") == "quorum",
		},
	}

	if d.Domain == "" {
		d.Domain = "default"
	}

	switch {
	case p.keys[keyType] == "":
		p.reject(keyType, "is missing")
	case !strings.EqualFold(p.keys[keyType], RabbitMQ):
		p.reject(keyType, "must be rabbitmq")
	}

	if d.App == "" {
		p.reject(keyApp, "is missing")
	}

	if d.Scope == "" {
		p.reject(keyScope, "is missing")
	} else if d.Scope[0] != '/' || strings.HasSuffix(d.Scope, "/") || strings.Contains(d.Scope, "//") {
		p.reject(keyScope, "is not the path of an instance, such as /vm")
	}

	d.Broker.Addresses = p.readList(keyServer)
	d.Packages = p.readList(keyPackages)
	d.Folders = p.readList(keyFolders)
	p.readTLSFiles(&d.Broker)

	for _, key := range slices.Sorted(maps.Keys(p.keys)) {
		if name, ours := strings.CutPrefix(key, agentPrefix); ours && name != "" {
			if d.Agent == nil {
				d.Agent = map[string]string{}
			}
			d.Agent[name] = p.keys[key]
		}
	}

	return d
}

// readList returns the items of a comma-separated value.
func (p *parser) readList(key string) (items []string) {
	for item := range strings.SplitSeq(p.keys[key], ",") {
		item = strings.TrimSpace(item)
		if item != "" {
			items = append(items, item)
		}
	}
	return items
}

// readTLSFiles reads the certificates and the private key into s.
func (p *parser) readTLSFiles(s *bus.Settings) {
	for _, key := range []string{keyTrustStoreType, keyKeyStoreType} {
		if as := p.keys[key]; as != "" && !strings.EqualFold(as, "PEM") {
			p.reject(key, "is not PEM: convert the store, for instance with openssl")
		}
	}

	s.CA, s.Cert, s.Key = p.readFile(keyTrustStore), p.readFile(keyKeyStore), p.readFile(keyPrivateKey)
	if s.Key == "" && strings.Contains(s.Cert, "PRIVATE KEY-----") {
		s.Key = s.Cert // both in one file
	}
}

func (p *parser) reject(key, reason string) {
	p.errs = append(p.errs, i18n.Errorf("%s %s", key, reason))
}

func (p *parser) readBool(key string) bool {
	on, err := scalar.Bool(p.keys[key])
	if err != nil {
		p.readChoice(key, "false", "true") // it reports the value
	}
	return on
}

// readChoice returns the value of a key in lower case, and records an error unless it is empty or among choices.
func (p *parser) readChoice(key string, choices ...string) string {
	value := strings.ToLower(p.keys[key])
	if value != "" && !slices.Contains(choices, value) {
		p.reject(key, "is not one of "+strings.Join(choices, ", "))
	}
	return value
}

// readFile returns the content of the file that a property names (MS-43), or "" if there is none.
func (p *parser) readFile(key string) string {
	var content []byte
	var err error
	switch text, inside := p.keys[embeddedPrefix+key]; {
	case inside:
		content, err = base64.StdEncoding.DecodeString(text)
	case p.keys[key] == "":
		return ""
	case p.open == nil:
		err = i18n.Errorf("the file is not embedded")
	default:
		content, err = p.open(p.keys[key])
	}

	if err == nil && !utf8.Valid(content) {
		err = i18n.Errorf("it is not a PEM file")
	}
	if err != nil {
		p.reject(key, "cannot be read: "+err.Error())
	}

	return string(content)
}
