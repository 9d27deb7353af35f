package target

import (
	"crypto/sha256"
	"encoding/hex"
	"strconv"
	"strings"
	"time"
)

// The labels of every machine (TG-140).
const (
	LabelDomain = "rbc.domain"
	LabelApp    = "rbc.app"
	LabelScope  = "rbc.scope"
	LabelGen    = "rbc.gen"
	LabelToken  = "rbc.token"
)

// The labels with the origin of a machine.
const (
	LabelManager     = "rbc.manager"
	LabelEnvironment = "rbc.environment"
	LabelBegan       = "rbc.began"
	LabelExpires     = "rbc.expires"
	LabelHostKey     = "rbc.hostkey"
)

// LabelNames returns the names of all labels.
func LabelNames() []string {
	return []string{
		LabelDomain, LabelApp, LabelScope, LabelGen, LabelToken,
		LabelManager, LabelEnvironment, LabelBegan, LabelExpires, LabelHostKey,
	}
}

// nameHashLength is the length of the hash at the end of a name (TG-115).
const nameHashLength = 8

// Labels returns the labels that identify a machine.
func (k Key) Labels() map[string]string {
	return map[string]string{
		LabelDomain: k.Domain,
		LabelApp:    k.App,
		LabelScope:  k.Scope,
		LabelGen:    strconv.Itoa(k.Gen),
		LabelToken:  k.Token(),
	}
}

// KeyOf returns the key in the labels of a machine. It returns false if a label is missing or invalid.
func KeyOf(labels map[string]string) (Key, bool) {
	gen, err := strconv.Atoi(labels[LabelGen])
	k := Key{Domain: labels[LabelDomain], App: labels[LabelApp], Scope: labels[LabelScope], Gen: gen}
	return k, err == nil && k.App != "" && k.Scope != "" && labels[LabelToken] == k.Token()
}

// Origin says which deployment a machine was created for. Its labels help users and managers that have no record of the
// deployment.
type Origin struct {
	Manager     string    // the host of the manager
	Environment string    // the name of the environment in the application
	Began       time.Time // when the deployment started
	Expires     time.Time // when the machine is no longer needed; zero for never
	// HostKey identifies the SSH server of the machine of a ServerKey; "" for other machines.
	HostKey string `json:"-"`
}

// Labels returns the labels of a new machine and of everything that is created for it. Labels without a value are left
// out.
func (s Spec) Labels() map[string]string {
	all := s.Key.Labels()
	for label, value := range map[string]string{
		LabelManager:     s.Origin.Manager,
		LabelEnvironment: s.Origin.Environment,
		LabelBegan:       formatTime(s.Origin.Began),
		LabelExpires:     formatTime(s.Origin.Expires),
		LabelHostKey:     s.Origin.HostKey,
	} {
		if value != "" {
			all[label] = value
		}
	}

	return all
}

// OriginOf returns the origin in the labels of a machine. A time that cannot be parsed is left zero.
func OriginOf(labels map[string]string) Origin {
	o := Origin{Manager: labels[LabelManager], Environment: labels[LabelEnvironment], HostKey: labels[LabelHostKey]}
	o.Began, _ = time.Parse(time.RFC3339, labels[LabelBegan])
	o.Expires, _ = time.Parse(time.RFC3339, labels[LabelExpires])
	return o
}

func formatTime(t time.Time) string {
	if t.IsZero() {
		return ""
	}
	return t.UTC().Format(time.RFC3339)
}

// Expired reports whether the machine is past its expiry.
func (o Origin) Expired(now time.Time) bool { return !o.Expires.IsZero() && !now.Before(o.Expires) }

// Token returns the idempotency token of a machine: 32 characters, unique for the key.
func (k Key) Token() string { return k.hash()[:32] }

// String returns the key for users: domain/app/scope#generation.
func (k Key) String() string {
	return k.Domain + "/" + k.App + k.Scope + "#" + strconv.Itoa(k.Gen)
}

// hash returns a digest of all fields of the key. Length prefixes distinguish "a"+"bc" from "ab"+"c".
func (k Key) hash() string {
	h := sha256.New()
	for _, part := range []string{k.Domain, k.App, k.Scope, strconv.Itoa(k.Gen)} {
		h.Write([]byte(strconv.Itoa(len(part)) + ":" + part)) // a hash never fails
	}
	return hex.EncodeToString(h.Sum(nil))
}

// Name returns the name of a machine: a readable part, then 8 characters of a hash of the whole key, so that
// shortened names stay unique (TG-115). It has at most limit characters (at least 9 are needed), contains only a-z,
// 0-9 and "-", begins with a letter and does not end with "-". So it is valid for hosts, containers and folders.
func (k Key) Name(limit int) string {
	end := k.hash()[:nameHashLength]
	readable := slugify(k.App + "-" + strings.TrimPrefix(k.Scope, "/"))
	if readable == "" || readable[0] < 'a' || readable[0] > 'z' {
		readable = "m" + readable
	}

	readable = strings.TrimRight(readable[:min(len(readable), max(1, limit-nameHashLength-1))], "-")

	if limit < nameHashLength+2 {
		return "m" + end[:max(0, min(nameHashLength, limit-1))]
	}

	return readable + "-" + end
}

// slugify keeps letters and digits, and replaces each run of other characters with one dash.
func slugify(text string) string {
	var b strings.Builder
	dash := false
	for _, r := range strings.ToLower(text) {
		if (r >= 'a' && r <= 'z') || (r >= '0' && r <= '9') {
			if dash && b.Len() > 0 {
				b.WriteByte('-')
			}
			dash = false
			b.WriteRune(r)
			continue
		}
		dash = true
	}

	return b.String()
}
