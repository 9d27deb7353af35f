package target

import (
	"context"
	"time"
)

// Priced is implemented by handlers whose machines cost money.
type Priced interface {
	// Parts returns the billable parts of one machine. It needs no network.
	Parts(properties map[string]string) []Part
}

// PartsReader is implemented by handlers that have to ask their cloud about some parts, such as the disk size of an
// image.
type PartsReader interface {
	// ReadParts is like Parts, but also fills in the sizes that Parts does not know. It changes nothing.
	ReadParts(ctx context.Context, properties map[string]string) ([]Part, error)
}

// PriceFetcher is implemented by handlers whose provider publishes its prices.
type PriceFetcher interface {
	// FetchPrices returns today's prices of the parts. With an error, it returns the prices that it could read.
	FetchPrices(ctx context.Context, properties map[string]string, parts []Part) (Prices, error)
}

// Prices are what a provider charges. Volumes are priced per GB and month, and other parts per hour.
type Prices struct {
	Currency string
	Of       map[Part]float64
}

// Part is a billable resource of a machine.
type Part struct {
	Kind  PartKind
	Name  string // as in price lists: "t3.small", "gp3"
	Place string // the region
	GB    int    // the size of a volume; 0 if it is unknown
}

// PartKind is the kind of resource that a Part is.
type PartKind string

// The kinds of parts.
const (
	PartMachine PartKind = "machine"
	PartVolume  PartKind = "volume"
	PartAddress PartKind = "address"
)

// QuotaReporter is implemented by handlers of infrastructures with quotas.
type QuotaReporter interface {
	// Usages returns, for each quota, what the account may use, what it uses, and what one more machine takes. It
	// changes nothing.
	Usages(ctx context.Context, properties map[string]string) ([]Usage, error)
}

// Usage describes the quota and the current use of a resource, such as CPU cores.
type Usage struct {
	// Account identifies the owner and the region of the quota. Targets with the same Account share the quota. If it is
	// "", the quota belongs to one target.
	Account           string
	Name              string
	Limit, Used, Each int // Each is what one machine takes; a negative Limit means no limit
}

// Cleaner is implemented by handlers that create more than machines: volumes, addresses, network cards, security groups
// or networks (TG-143). The key of a resource that several machines share has no Scope.
type Cleaner interface {
	// Leftovers returns the resources that have the labels of a domain but belong to no existing machine, in the order
	// in which they must be removed. If domain is "", it returns the leftovers of all domains.
	Leftovers(ctx context.Context, properties map[string]string, domain string) ([]Leftover, error)
	// Remove removes a leftover, if it still has the labels of its key. It succeeds if the leftover does not exist. It
	// may only start the removal, which is complete when Leftovers no longer returns the resource.
	Remove(ctx context.Context, properties map[string]string, l Leftover) error
}

// Leftover is a resource that a destroyed machine left behind.
type Leftover struct {
	Key     Key
	Origin  Origin
	Kind    string // for users: "volume", "address"
	ID      string
	Created time.Time // zero if it is not known
	Kept    bool      // it holds data that the model wants to keep for the next machine
}

// Comparer is implemented by handlers whose machines can be changed outside of Roboconf (TG-150).
type Comparer interface {
	// Compare returns how an existing machine differs from its properties. It changes nothing.
	Compare(ctx context.Context, s Spec) ([]Difference, error)
}

// Relabeler is implemented by handlers that can change the labels of a machine.
type Relabeler interface {
	// Relabel gives an existing machine the labels of its Spec, after they were removed or its expiry has changed. It
	// also updates the machine's own firewall and the effect of EndsItself to match the Spec.
	Relabel(ctx context.Context, s Spec) error
}

// Difference is one property of a machine that was changed outside of Roboconf.
type Difference struct {
	What      string // "size", "labels", "security group"
	Want, Has string
}
