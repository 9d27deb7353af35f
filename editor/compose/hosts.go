package compose

import (
	"cmp"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// mention is a place in a value that names a service.
type mention struct {
	start, end int // the host, with ":port" if there is one
	name       string
	of         *service
	port       string
	// certain is true at the place of a host. Otherwise the word may be a host, and stays as it is.
	certain bool
}

// signs is the range of the characters that stand for the values of the vault, for character classes.
const signs = `\x{F0000}-\x{FFFFD}`

// listItem matches one item of a list of names or addresses.
const listItem = `[\w.:/@` + signs + `-]+`

var (
	wordPattern = regexp.MustCompile(`[\w.` + signs + `-]+`)
	portAfter   = regexp.MustCompile(`^:([1-9][0-9]{0,4})(?:$|[^\w.` + signs + `-])`)
	// userAfter matches what follows the user or the password of an address.
	userAfter = regexp.MustCompile(`^[^/@\s,;&?"']*@`)
	// authorityBefore matches the text before a host of a URL (RFC 3986, 3.2): the scheme, the user, and earlier hosts
	// of a list, as in the URLs of MongoDB and PostgreSQL.
	authorityBefore = regexp.MustCompile(`([A-Za-z][\w+:-]*)?(?::|@|^)//([^/?\s"']*@)?(?:[\w.:` + signs + `-]+,)*$`)
	loginBefore     = regexp.MustCompile(`:[^/@\s]*@$`)
	// keyBefore matches what names a value or a list inside a text: key=, "key":, --key, or the start of the text.
	keyBefore = regexp.MustCompile(`(?:((?i:data source)|[A-Za-z][\w.-]*)["']?\s*[=:]\s*|` +
		`(?:^|\s)(--?[A-Za-z][\w.-]*)\s+|` +
		`^(?:\w(?:` + listItem + `)?[; ]+)*)[\[("' ]*(?:` + listItem + `["']?\s*,\s*["']?)*$`)
	itemEnd = regexp.MustCompile(`^(?:$|[\s,;&"'\])}|])`)

	// networkSchemes are the schemes of URLs that start with a host. s3://NAME, for instance, starts with a bucket.
	networkSchemes = set(`http https ws wss h2c grpc grpcs tcp udp tls ssl plaintext sasl ftp ftps sftp ssh git smtp
		smtps imap imaps ldap ldaps amqp amqps mqtt mqtts nats stomp kafka pulsar redis rediss valkey memcache memcached
		mongo mongodb postgres postgresql pgsql psql postgis mysql mysql2 mariadb mssql sqlserver oracle jdbc r2dbc
		clickhouse cassandra couchbase bolt neo4j etcd consul zk hdfs spark thrift rtmp rtsp socks5 syslog fcgi uwsgi`)
	tlsSchemes = set(`https wss grpcs tls ssl ftps smtps imaps ldaps amqps mqtts rediss`)
	// imageSchemes are the schemes in which NAME:16 is an image with its tag.
	imageSchemes = set(`docker oci`)

	hostWords = set(`HOST HOSTS HOSTNAME HOSTNAMES ADDR ADDRS ADDRESS ADDRESSES SERVER SERVERS URL URLS URI URIS
		ENDPOINT ENDPOINTS BROKERS PEER PEERS SEEDS UPSTREAM UPSTREAMS DSN TCP PGHOST DBHOST SQLHOST MYSQLHOST`)
	// comparedWords mark hosts that a program compares with a text, and does not connect to.
	comparedWords = set(`ALLOW ALLOWED TRUSTED VIRTUAL WHITELIST ALLOWLIST NO NON`)
	// nameWords are the last words of keys whose value is the name of something else than a host.
	nameWords = set(`NAME NAMES DB DBNAME DATABASE DATABASES PGDATABASE SCHEMA CATALOG KEYSPACE BUCKET INDEX QUEUE VHOST
		REALM ORG PROJECT NAMESPACE PREFIX TITLE TYPE KIND DRIVER DIALECT VENDOR ENGINE ADAPTER MODE ROLE PROFILE DIR
		FOLDER PATH FILE ID UID`)
	// pairWords are like nameWords, and a number after a colon is no port there: postgres:16, www-data:1000.
	pairWords = set(`IMAGE IMAGES TAG VERSION USER USERS USERNAME PGUSER DBUSER LOGIN OWNER CHOWN GROUP GROUPS TOPIC
		TOPICS`)
)

// keyKind is what the name of a variable, key or flag says about its value.
type keyKind int

const (
	unknownKey keyKind = iota
	hostKey
	nameKey
	pairKey
)

// keyWords returns the words of a key in upper case, without their numbers.
func keyWords(key string) []string {
	words := strings.Split(variableOf(hump.ReplaceAllString(key, "${1}_$2")), "_")
	for i := range words {
		words[i] = strings.TrimRight(words[i], "0123456789")
	}
	return slices.DeleteFunc(words, func(w string) bool { return w == "" })
}

// kindOf returns the kind of a key. Its last known word decides: DB_HOST is a host, HOST_USER is a user.
func kindOf(key string) keyKind {
	words := keyWords(key)
	switch joined := "_" + strings.Join(words, "_"); {
	case slices.ContainsFunc(words, func(w string) bool { return comparedWords[w] }):
		return pairKey
	case key == "-h", joined == "_DATA_SOURCE", strings.HasSuffix(joined, "_HOST_NAME"):
		return hostKey
	case key == "-u", key == "-U", key == "-d", strings.HasSuffix(joined, "_WEB_SERVER"):
		return nameKey
	}
	for i, word := range slices.Backward(words) {
		switch {
		case hostWords[word] && (i == len(words)-1 || word == "HOST" && i > 0):
			return hostKey
		case nameWords[word] && i == len(words)-1:
			return nameKey
		case pairWords[word] && i == len(words)-1:
			return pairKey
		}
	}
	return unknownKey
}

// keyAt returns the key of the value or list item that starts after a text. outer is the key of the whole text. found
// is false if no value starts there.
func keyAt(outer, before string) (key string, found bool) {
	m := keyBefore.FindStringSubmatch(before)
	if m == nil {
		return "", false
	}
	return cmp.Or(m[1], m[2], outer), true
}

// hasScheme reports whether a part of a scheme such as jdbc:mysql or postgresql+asyncpg is in a set.
func hasScheme(schemes map[string]bool, scheme string) bool {
	return slices.ContainsFunc(notInNames.Split(strings.ToLower(scheme), -1), func(s string) bool { return schemes[s] })
}

// mentions returns the places of a value that are, or may be, the host of a service. key names the value.
func (c *conversion) mentions(s *service, key, value string) (found []mention) {
	for _, at := range wordPattern.FindAllStringIndex(value, -1) {
		m := mention{start: at[0], end: at[1], name: value[at[0]:at[1]]}
		if m.of = c.find(s, m.name); m.of == nil || len(found) > 0 && m.start < found[len(found)-1].end {
			continue
		}
		if p := portAfter.FindStringSubmatch(value[m.end:]); p != nil {
			if n, _ := strconv.Atoi(p[1]); n <= 65535 {
				m.port, m.end = p[1], m.end+1+len(p[1])
			}
		}
		var possible bool
		if m.certain, possible = m.isHost(key, value[:m.start], value[m.end:]); possible {
			found = append(found, m)
		}
	}
	return found
}

// isHost decides from the text around the name of a service whether it is a host.
func (m mention) isHost(outer, before, after string) (certain, possible bool) {
	if userAfter.MatchString(after) || strings.HasPrefix(after, "://") || strings.HasPrefix(after, "=") {
		return false, false
	}
	hasPort := m.port != ""
	if url := authorityBefore.FindStringSubmatch(before); url != nil {
		isPort := hasPort && (strings.HasPrefix(after, "/") || m.usualPort() && !hasScheme(imageSchemes, url[1]))
		return isPort || url[2] != "" || hasScheme(networkSchemes, url[1]), true
	}
	switch {
	case strings.HasSuffix(before, "@tcp("): // the addresses of go-sql-driver/mysql
		return true, true
	case strings.HasSuffix(before, "@"): // without more, it may be an e-mail address
		return hasPort || loginBefore.MatchString(before) || strings.IndexAny(after, "/?") == 0, true
	case strings.HasSuffix(before, "/"), strings.HasSuffix(before, `\`):
		return false, strings.HasSuffix(before, "/dev/tcp/") || hasPort && strings.HasSuffix(before, ":///")
	case strings.HasSuffix(before, "$"), strings.HasSuffix(before, "${"):
		return false, false
	}
	key, isValue := keyAt(outer, before)
	switch kind := kindOf(key); {
	case kind == pairKey, kind == nameKey && !hasPort:
		return false, false
	case hasPort:
		return kind == hostKey || m.usualPort() && !strings.HasPrefix(after, ":"), true
	case kind == hostKey:
		return itemEnd.MatchString(after) || strings.HasPrefix(after, ":") && first(after[1:]) >= firstSign, true
	}
	inSentence := strings.HasSuffix(before, " ") && !strings.HasSuffix(before, ", ")
	return false, isValue && key != "" && !inSentence && itemEnd.MatchString(after) || portWord.MatchString(after)
}

// portWord matches a port that is a word of its own, as in nc -z db 5432.
var portWord = regexp.MustCompile(`^ +[0-9]{2,5}\b`)

// usualPort reports whether the number after the name is a port rather than a version, as in postgres:16.
func (m mention) usualPort() bool {
	n, _ := strconv.Atoi(m.port)
	return n >= 80 || m.of.portVariable(m.port) != ""
}

// hosts returns the mentions that are replaced by the address of another service.
func (s *service) hosts(mentions []mention) []mention {
	return slices.DeleteFunc(slices.Clone(mentions), func(m mention) bool { return !m.certain || m.of == s })
}

// flagBefore returns the flag whose value is a word of a command; "" if there is none.
func flagBefore(words []string, i int) string {
	if i > 0 && flag.MatchString(words[i-1]) {
		return words[i-1]
	}
	return ""
}

// value is a variable of a service, or a word of one of its commands.
type value struct {
	field string // the key of the Compose file
	key   string // the variable, or the flag before the word
	text  string
}

// values returns all texts in which a service may name other ones.
func (s *service) values() (all []value) {
	for _, key := range sortedKeys(s.Environment) {
		if text := s.Environment[key]; text != nil {
			all = append(all, value{"environment", key, *text})
		}
	}
	add := func(field string, words []string) {
		for i, word := range words {
			all = append(all, value{field, flagBefore(words, i), word})
		}
	}
	add("command", s.argv())
	add("healthcheck", s.test())
	return all
}

// importHosts imports the services that a value names as hosts, and reports the words that may be hosts.
func (c *conversion) importHosts(s *service, v value) {
	subject := "it"
	if v.field == "environment" {
		subject = v.key
	}
	for _, m := range c.mentions(s, v.key, v.text) {
		// The Docker target gives a machine one name in its network: that of its instance (docker/container.go).
		reachable := m.name == m.of.instance && m.of.copies == 1
		switch {
		case m.of == s && m.certain && !reachable:
			c.note(s.Name, ToDo, v.field, `%s names its own machine as %s, which is no name of it: write "$ip" there`,
				subject, m.name)
		case m.of == s:
		case m.certain:
			c.importHost(s, v, subject, m)
		case reachable:
			c.note(s.Name, Kept, v.field, "%s has the word %s, which stays as it is: "+
				"if it is a host, containers reach each other by name", subject, m.name)
		default:
			c.note(s.Name, Changed, v.field, "%s has the word %s, which stays as it is, but no machine has that name: "+
				`if it is a host, import %s.ip and write "$%[3]s_0_ip" there`, subject, m.name, m.of.component)
		}
	}
}

func (c *conversion) importHost(s *service, v value, subject string, m mention) {
	c.need(s, m.of, false, v.field)
	c.note(s.Name, Kept, v.field, "%s names %s: it is imported", subject, m.of.Name)
	if m.of.copies > 1 {
		c.note(s.Name, Changed, v.field, "%s has the address of the first of %d machines of %s: "+
			"recipes are told all of them", subject, m.of.copies, m.of.Name)
	}
	if url := authorityBefore.FindStringSubmatch(v.text[:m.start]); url != nil && hasScheme(tlsSchemes, url[1]) {
		c.note(s.Name, Changed, v.field, "%s has the address of %s in place of its name: "+
			"write the name back if its certificate is checked", subject, m.of.Name)
	}
}
