package kubeapi

import (
	"strconv"

	"k8s.io/apimachinery/pkg/api/resource"
)

// Quantity is an amount as Kubernetes writes it: 250m, 2, 512Mi.
type Quantity string

// Quantities are amounts by the names of resources, such as cpu, memory and storage.
type Quantities map[string]Quantity

// Bytes returns the quantity for a number of bytes.
func Bytes(n int64) Quantity { return Quantity(resource.NewQuantity(n, resource.BinarySI).String()) }

// Milli returns the quantity for n thousandths of a unit, such as a CPU.
func Milli(n int64) Quantity {
	if n%1000 == 0 {
		return Quantity(strconv.FormatInt(n/1000, 10))
	}
	return Quantity(strconv.FormatInt(n, 10) + "m")
}

// Milli returns the amount in thousandths, or 0 if q is not a valid quantity. The amount is capped at 1Pi, so that sums
// do not overflow.
func (q Quantity) Milli() int64 {
	const limit = 1 << 50
	parsed, _ := resource.ParseQuantity(string(q))
	if parsed.CmpInt64(limit) > 0 {
		return limit * 1000
	}

	return parsed.MilliValue()
}
