// Package azure provides machines of Microsoft Azure through its Resource Manager.
//
// One resource group per application holds everything. The names of resources are derived from the key of the machine,
// and a request with the same name refers to the same resource. So a call can be repeated, and any process finds a
// machine again. "Card" is short for network interface card.
package azure

import (
	"slices"
	"sync"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore"
	azcloud "github.com/Azure/azure-sdk-for-go/sdk/azcore/cloud"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore/policy"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/cloud"
)

// Name is the value of the property "handler".
const Name = "iaas-azure"

// Handler implements target.Handler. It keeps only the tokens of the accounts between calls.
type Handler struct {
	transport policy.Transporter
	cloud     azcloud.Configuration

	mu       sync.Mutex
	accounts map[login]azcore.TokenCredential
}

var (
	_ target.Handler       = (*Handler)(nil)
	_ target.Priced        = (*Handler)(nil)
	_ target.QuotaReporter = (*Handler)(nil)
	_ target.Cleaner       = (*Handler)(nil)
	_ target.Comparer      = (*Handler)(nil)

	_ target.VolumeKeeper   = (*Handler)(nil)
	_ target.VolumeAttacher = (*Handler)(nil)
	_ target.Relabeler      = (*Handler)(nil)
	_ target.Reviewer       = (*Handler)(nil)
	_ target.Proposer       = (*Handler)(nil)
	_ target.ConsoleReader  = (*Handler)(nil)
	_ target.PartsReader    = (*Handler)(nil)
	_ target.PriceFetcher   = (*Handler)(nil)
)

// New returns a handler. A nil dial uses the real network.
func New(dial cloud.Dial) *Handler {
	return &Handler{
		transport: cloud.Client(dial),
		cloud:     azcloud.AzurePublic,
		accounts:  map[login]azcore.TokenCredential{},
	}
}

// NewHandler returns a handler that uses the network.
//
// It hides the type Handler from its callers. Otherwise the compiler instantiates thousands of generic functions of the
// SDK again in each of their packages.
//
//go:noinline
func NewHandler() target.Handler {
	return New(nil)
}

// Describe returns the name of the handler and the properties that it reads (TG-110).
func (h *Handler) Describe() target.Description {
	d := cloud.Describe(Name, maxCustomData)
	// Only Resource Manager deallocates a machine (Azure, "States and billing status of Azure Virtual Machines").
	d.AfterPowerOff = i18n.Key("power off, but stay allocated and cost the full price until they are removed")
	return d
}

// Check validates the properties (TG-110). It needs no network.
func (h *Handler) Check(properties map[string]string) []target.Finding {
	_, r := h.readSettings(properties)
	_, waits := target.LimitsOf(properties, target.DefaultLimits())
	all := append(r.Findings(), waits...)
	for _, f := range r.Unknown() {
		if !slices.ContainsFunc(all, func(severe target.Finding) bool { return severe.Key == f.Key }) {
			all = append(all, f)
		}
	}

	return all
}
