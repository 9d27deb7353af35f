package datacopy

import (
	"cmp"
	"context"
	"io"
	"slices"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/target"
)

const (
	exactTar = `--numeric-owner --xattrs --xattrs-include='*'`
	// packScript first stores the names of its input, so that it never reads and writes at the same time.
	packScript = `cat >"$2/changed"
tar -c ` + exactTar + ` --format=posix --sparse -b 512 -C "$1" --no-recursion --null -T "$2/changed"`
	unpackScript = `tar -xp ` + exactTar + ` -B -b 512 -C "$1"; cat >/dev/null`
	removeScript = `cd "$1"; xargs -0 -r rm -rf --`
)

// Send writes the data that were collected in a stage, except for the files that the receiver has. The inventory in the
// header is replaced.
func Send(
	ctx context.Context, from target.Stage, parts []target.BackupPart, receiver Inventory, h Header, w io.Writer,
) (err error) {
	h.Inventory, err = takeInventory(ctx, from, parts)
	if err != nil {
		return err
	}

	changed, _ := h.Inventory.changesSince(receiver)

	return writeStream(w, h, func(w io.Writer) error {
		args := []string{target.StageData, target.StageDir}
		return from.Run(ctx, target.StageScript{Text: packScript, Args: args, In: nulTerminated(changed), Out: w})
	})
}

// Destination is a place that receives data. The application has no machines there.
type Destination interface {
	// OpenStage returns an empty stage, which may outlive ctx.
	OpenStage(ctx context.Context) (target.Stage, error)
	// Collect copies the installed data into a stage.
	Collect(ctx context.Context, to target.Stage) ([]target.BackupPart, error)
	// Select returns the parts in a stage that are to be installed, and names the files of the others.
	Select(ctx context.Context, from target.Stage, parts []target.BackupPart) ([]target.BackupPart, []i18n.Text, error)
	// Install replaces the installed data with those in a stage.
	Install(ctx context.Context, from target.Stage, parts []target.BackupPart) error
}

// Receiver installs the data that Send has written. Its zero value is ready for use, but not by several goroutines.
//
// Invariant: stage is nil, or has exactly the files of inventory. It stays open between two copies, so that the second
// one need not read all data again while the application is stopped.
type Receiver struct {
	stage     target.Stage
	inventory Inventory
}

// Stage returns the open stage, which exists after a successful Receive.
func (r *Receiver) Stage() target.Stage { return r.stage }

// Close removes the stage, if there is one.
func (r *Receiver) Close(ctx context.Context) error {
	stage := r.stage
	*r = Receiver{}

	if stage == nil {
		return nil
	}

	return stage.Close(ctx)
}

// load fills a stage with the installed data, unless that was done before.
func (r *Receiver) load(ctx context.Context, to Destination) (err error) {
	if r.stage != nil {
		return nil
	}

	stage, err := to.OpenStage(ctx)
	if err != nil {
		return err
	}

	parts, err := to.Collect(ctx, stage)
	if err == nil {
		r.inventory, err = takeInventory(ctx, stage, parts)
	}
	if err != nil {
		_ = stage.Close(ctx) // A stage also ends with this process.
		return err
	}

	r.stage = stage
	return nil
}

// WriteInventory describes the files that a sender can leave out.
func (r *Receiver) WriteInventory(ctx context.Context, to Destination, w io.Writer) error {
	if err := r.load(ctx, to); err != nil {
		return err
	}

	return writeStream(w, Header{Inventory: r.inventory}, nil)
}

// Receive installs the data in a stream. It then reads them back, and returns an error unless every file has the
// checksum that the sender has computed.
func (r *Receiver) Receive(ctx context.Context, to Destination, stream io.Reader) (Header, api.MoveCopy, error) {
	if err := r.load(ctx, to); err != nil {
		return Header{}, api.MoveCopy{}, err
	}

	var sent Header
	var result api.MoveCopy

	err := readStream(stream, func(h Header, content io.Reader) (err error) {
		sent = h
		result.Sent, err = r.update(ctx, h.Inventory, content)
		return err
	})

	var unkept []i18n.Text
	if err == nil {
		sent.Inventory.Parts, unkept, err = to.Select(ctx, r.stage, sent.Inventory.Parts)
	}
	if err == nil {
		err = to.Install(ctx, r.stage, sent.Inventory.Parts)
	}

	result.Omitted = slices.Concat(sent.Omitted, unkept)
	result.Files, result.Bytes = sent.Inventory.size()

	closeErr := r.Close(ctx)
	if err = cmp.Or(err, closeErr); err != nil {
		return sent, result, err
	}

	if err := r.load(ctx, to); err != nil {
		return sent, result, i18n.Errorf("read the copy: %w", err)
	}

	return sent, result, compare(sent.Inventory, r.inventory)
}

// update gives the stage the files of an inventory, and returns the size of those that it lacked.
func (r *Receiver) update(ctx context.Context, wanted Inventory, archive io.Reader) (int64, error) {
	_, changed := wanted.changesSince(r.inventory)
	_, before := r.inventory.size()
	_, after := wanted.size()

	// The stage and the installed data grow alike, because outdated files are removed first.
	if err := r.stage.NeedRoom(ctx, 2*max(0, after-before)); err != nil {
		return 0, err
	}

	args := []string{target.StageData}
	outdated := nulTerminated(wanted.outdatedIn(r.inventory))

	if err := r.stage.Run(ctx, target.StageScript{Text: removeScript, Args: args, In: outdated}); err != nil {
		return 0, err
	}

	return changed, r.stage.Run(ctx, target.StageScript{Text: unpackScript, Args: args, In: archive})
}
