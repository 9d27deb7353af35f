package model

// These are the local names of the variables with which the replicas of a service get one address (ADR 0061).
const (
	// LoadBalancing says what the replicas share: BalanceHTTP or BalanceTCP.
	LoadBalancing = "load_balancing"
	// PrimaryCheck is a URL that answers 200 on the one replica that must get all connections.
	PrimaryCheck = "primary_check"
)

// Balancing is a value of the variable LoadBalancing.
type Balancing string

// These are the kinds of load balancing.
const (
	BalanceHTTP Balancing = "http" // each request goes to the next replica
	BalanceTCP  Balancing = "tcp"  // each connection goes to the next replica
)

// IsValid reports whether a value turns load balancing on.
func (b Balancing) IsValid() bool { return b == BalanceHTTP || b == BalanceTCP }

// MayBalance reports whether the imports of a prefix may get one address. Load balancers and collectors of metrics need
// the address of each replica.
func MayBalance(prefix string) bool { return prefix != "http-backend" && prefix != "metrics" }
