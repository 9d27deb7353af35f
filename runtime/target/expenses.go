package target

import (
	"context"
	"time"
)

// Priced is implemented by handlers whose machines cost money.
type Priced interface {
	// Parts returns what one machine consists of. It needs no network.
	Parts(properties map[string]string) []Part
}

// PartsReader is implemented by handlers that have to ask for some parts, such as the size of the disk of an image.
type PartsReader interface {
	// ReadParts returns what Parts does, with the sizes that it does not know. It only reads.
	ReadParts(ctx context.Context, properties map[string]string) ([]Part, error)
}

// PriceFetcher is implemented by handlers whose provider publishes its prices.
type PriceFetcher interface {
	// FetchPrices returns today's prices of some parts. With an error, it returns those that it could read.
	FetchPrices(ctx context.Context, properties map[string]string, parts []Part) (Prices, error)
}

// Prices are what a provider charges: for a volume by GB and month, for other parts by the hour.
type Prices struct {
	Currency string
	Of       map[Part]float64
}

// Part is something with a price.
type Part struct {
	Kind  PartKind
	Name  string // as in price lists: "t3.small", "gp3"
	Place string // the region
	GB    int    // of a volume; 0 if it is not known
}

// PartKind is what a part is.
type PartKind string

// The kinds of parts.
const (
	PartMachine PartKind = "machine"
	PartVolume  PartKind = "volume"
	PartAddress PartKind = "address"
)

// QuotaReporter is implemented by handlers of infrastructures with quotas.
type QuotaReporter interface {
	// Usages returns what the account may use, what it uses, and what one more machine takes. It only reads.
	Usages(ctx context.Context, properties map[string]string) ([]Usage, error)
}

// Usage is how much of a resource is used, such as cores.
type Usage struct {
	// Account says whose quota it is, and where. Targets with the same one share it. "" is that of one target.
	Account           string
	Name              string
	Limit, Used, Each int // Each is what one machine takes; a negative Limit is none
}

// Cleaner is implemented by handlers that create more than machines: volumes, addresses, network cards, security
// groups, networks (TG-143). The key of what several machines share has no Scope.
type Cleaner interface {
	// Leftovers returns what has the labels of a domain, or of any when domain is "", but belongs to no machine that
	// exists, the last one of each kind to be removed last.
	Leftovers(ctx context.Context, properties map[string]string, domain string) ([]Leftover, error)
	// Remove removes one of them, if it still has the labels of its key. It succeeds if it does not exist.
	// It may only begin the removal, which is complete when Leftovers no longer returns it.
	Remove(ctx context.Context, properties map[string]string, l Leftover) error
}

// Leftover is something that a machine left.
type Leftover struct {
	Key     Key
	Origin  Origin
	Kind    string // for users: "volume", "address"
	ID      string
	Created time.Time // zero if it is not known
	Kept    bool      // it holds data that the model wants to keep for the next machine
}

// Comparer is implemented by handlers whose machines others can change (TG-150).
type Comparer interface {
	// Compare returns how a machine that exists differs from what its properties say. It only reads.
	Compare(ctx context.Context, s Spec) ([]Difference, error)
}

// Relabeler is implemented by handlers that can change the labels of a machine.
type Relabeler interface {
	// Relabel gives a machine that exists the labels of its Spec: somebody removed them, or it expires at another time.
	// It also brings its own firewall and the effect of EndsItself in line with the Spec.
	Relabel(ctx context.Context, s Spec) error
}

// Difference is one property of a machine that somebody changed.
type Difference struct {
	What      string // "size", "labels", "security group"
	Want, Has string
}
