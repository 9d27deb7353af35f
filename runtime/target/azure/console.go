package azure

import (
	"bytes"
	"context"
	"errors"
	"net/http"
	"net/url"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore/runtime"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore/to"
	"github.com/Azure/azure-sdk-for-go/sdk/resourcemanager/compute/armcompute/v7"

	"github.com/roboconf/workbench/runtime/target"
)

// consoleBytes is how much of the end of a console is returned.
const consoleBytes = 64 << 10

// Console returns the end of the serial log from boot diagnostics. Machines that earlier versions created have no such
// log.
func (h *Handler) Console(ctx context.Context, spec target.Spec) (string, error) {
	const op = "read the console"
	az, err := h.newSession(op, spec)
	if err != nil {
		return "", classifyError(op, spec, err)
	}

	link, err := az.consoleLink(ctx)
	if link == "" {
		return "", classifyError(op, spec, err)
	}

	answer, err := fetch(ctx, h.anonymousPipeline(), link)
	var log []byte
	if err == nil {
		log, err = runtime.Payload(answer)
	}

	if e, ok := errors.AsType[*azcore.ResponseError](err); ok && e.StatusCode == http.StatusNotFound {
		return "", nil // the machine has printed nothing yet
	}

	if e, ok := errors.AsType[*url.Error](err); ok {
		err = e.Err // hide the link, which is a credential
	}

	log = bytes.TrimRight(log, "\x00") // a page blob is filled with zeros
	return string(log[max(0, len(log)-consoleBytes):]), classifyError(op, spec, err)
}

// consoleLink returns a signed link to the serial log, or "" if the machine has none.
func (az session) consoleLink(ctx context.Context) (string, error) {
	vm, err := az.readVM(ctx)
	if vm == nil || vm.Properties == nil {
		return "", err
	}

	if d := vm.Properties.DiagnosticsProfile; d == nil || d.BootDiagnostics == nil ||
		d.BootDiagnostics.Enabled == nil || !*d.BootDiagnostics.Enabled {
		return "", nil
	}

	o := &armcompute.VirtualMachinesClientRetrieveBootDiagnosticsDataOptions{}
	o.SasURIExpirationTimeInMinutes = to.Ptr[int32](5)
	links, err := az.compute.NewVirtualMachinesClient().RetrieveBootDiagnosticsData(ctx, az.group, az.name, o)

	return stringOf(links.SerialConsoleLogBlobURI), err
}
