package moves

import (
	"bytes"
	"context"
	"io"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/deployment/datacopy"
)

const progressInterval = 10 * time.Second

// copyLastChanges makes the final copy. The user has already heard of the data that the old place cannot send.
func (p *places) copyLastChanges(ctx context.Context) error {
	if err := p.sendSettings(ctx); err != nil {
		return err
	}

	return p.copyData(ctx, true)
}

// copyData streams the files that the new place lacks from the old place to it. They are not stored on this computer.
func (p *places) copyData(ctx context.Context, leaveBehind bool) error {
	id := p.to.Move.ID

	var inventory bytes.Buffer
	if err := client.Copy(ctx, p.new.Client, api.PostMoveInventory, api.MoveID{ID: id}, &inventory); err != nil {
		return err
	}

	export := func(w io.Writer) error {
		q := api.MoveExport{ID: id, LeaveBehind: leaveBehind}
		q.Content = &inventory

		counter := &progressWriter{progress: p.options.Progress, reported: time.Now()}
		return client.Copy(ctx, p.old.Client, api.PostMoveExport, q, io.MultiWriter(w, counter))
	}

	var copied api.MoveCopy
	err := datacopy.Pipe(export, func(r io.Reader) (err error) {
		q := api.MoveImport{ID: id, LeaveBehind: p.options.LeaveBehind}
		q.Content = r

		copied, err = client.Get(ctx, p.new.Client, api.PostMoveImport, q)
		return err
	})
	if err != nil {
		return err
	}

	p.result.omitted = copied.Omitted
	p.options.Progress(i18n.Textf("copied %.1f of %.1f MB; the checksums of all %d files match",
		megabytes(copied.Sent), megabytes(copied.Bytes), copied.Files))

	return nil
}

func megabytes(bytes int64) float64 { return float64(bytes) / 1e6 }

// progressWriter counts the bytes of a transfer, and reports them from time to time.
type progressWriter struct {
	progress func(i18n.Text)
	bytes    int64
	reported time.Time
}

// Write counts the bytes and discards them.
func (w *progressWriter) Write(p []byte) (int, error) {
	w.bytes += int64(len(p))

	if time.Since(w.reported) >= progressInterval {
		w.reported = time.Now()
		w.progress(i18n.Textf("sent %.1f MB so far", megabytes(w.bytes)))
	}

	return len(p), nil
}
