// Package student sends the progress of a student to the trainer.
package student

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"net"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/roboconf/workbench/course/class"
	"github.com/roboconf/workbench/internal/codec/jsonfile"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/sys/filelock"
)

const (
	replyTimeout       = 3 * time.Second
	finalReportTimeout = 300 * time.Millisecond // for the report when the program exits
	lockTimeout        = 2 * time.Second
)

// Options configure a Client.
type Options struct {
	File      string // the file that stores the class.Record
	Exercises []string
	Earlier   []class.Result // the results from before this program started
	Name      string         // the default name of a student who has never joined
	Dial      func(ctx context.Context, network, address string) (net.Conn, error)
}

// Client connects one terminal of a student to a class. It is safe for concurrent use. Only Join and Leave wait for the
// trainer.
type Client struct {
	opts    Options
	changed chan struct{}
	sending sync.Mutex // held from reading the record until the reply is stored

	mu sync.Mutex // never held during I/O
	// the results that are not stored yet
	results  []class.Result
	position class.Position // the position that came with the last of results
	member   class.Membership
	err      error
}

// New returns a client. It sends nothing yet.
func New(o Options) *Client {
	c := &Client{opts: o, changed: make(chan struct{}, 1)}
	c.cacheMembership(c.readRecord())
	return c
}

func (c *Client) readRecord() (class.Record, error) {
	return jsonfile.Read[class.Record](c.opts.File, class.Format)
}

// cacheMembership stores the membership of r, and err, for Membership to return.
func (c *Client) cacheMembership(r class.Record, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.member = r.Membership
	c.err = err
	c.member.Name = cmp.Or(r.Name, c.opts.Name)
}

// Membership returns the last known membership, and an error if its file could not be read or written.
func (c *Client) Membership() (class.Membership, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.member, c.err
}

// Note queues a change of the student's progress for the next report, and returns immediately.
func (c *Client) Note(r class.Result, at class.Position) {
	c.mu.Lock()
	defer c.mu.Unlock()

	c.results = append(c.results, r)
	c.position = at

	select {
	case c.changed <- struct{}{}:
	default:
	}
}

// pendingProgress returns the progress that Note has queued and that is not stored yet.
func (c *Client) pendingProgress() ([]class.Result, class.Position) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.results, c.position
}

// Start sends reports in the background, after each change and at each heartbeat. The returned function stops that, and
// then stores and sends the remaining changes.
func (c *Client) Start(ctx context.Context) (stop func()) {
	running, cancel := context.WithCancel(ctx)
	var done sync.WaitGroup
	done.Go(func() {
		beat := time.NewTicker(class.Heartbeat)
		defer beat.Stop()

		for running.Err() == nil {
			c.report(running)
			select {
			case <-c.changed:
			case <-beat.C:
			case <-running.Done():
			}
		}
	})

	return func() {
		cancel()
		done.Wait()
		last, cancel := context.WithTimeout(context.WithoutCancel(ctx), finalReportTimeout)
		defer cancel()
		c.report(last)
	}
}

// report stores the pending progress. If the student is in a class, it also sends the progress to the trainer and
// stores the reply.
func (c *Client) report(ctx context.Context) {
	c.sending.Lock()
	defer c.sending.Unlock()

	r, err := c.readRecord()
	if results, _ := c.pendingProgress(); len(results) > 0 || r.Joined() {
		r, err = c.updateRecord(func(*class.Record) {})
	}

	if sent := r.Membership; err == nil && sent.Joined() {
		reply := c.exchange(ctx, sent.Code, r.Request(c.opts.Exercises))
		if reply == (class.Reply{}) && ctx.Err() != nil {
			return
		}

		r, err = c.updateRecord(func(r *class.Record) {
			if r.Code == sent.Code && r.Heard.Equal(sent.Heard) { // otherwise another terminal has newer information
				r.ApplyReply(time.Now(), reply)
			}
		})
	}

	c.cacheMembership(r, err)
}

// updateRecord locks and reads the stored record, adds this terminal's pending progress, calls change, and writes the
// record back.
func (c *Client) updateRecord(change func(*class.Record)) (class.Record, error) {
	lock, err := c.lockRecord()
	if err != nil {
		return class.Record{}, i18n.Errorf("save your progress: %w", err)
	}
	defer lock.Close()

	r, err := c.readRecord()
	if err != nil {
		return class.Record{}, err
	}

	r.Version = class.Format
	r.Key = cmp.Or(r.Key, rand.Text())
	r.Tick(time.Now())

	for _, result := range c.opts.Earlier {
		r.Note(result)
	}

	results, at := c.pendingProgress()
	for _, result := range results {
		r.Note(result)
		r.Move(at)
	}

	change(&r)

	if err := jsonfile.Write(c.opts.File, r); err != nil {
		return r, i18n.Errorf("save your progress: %w", err)
	}

	c.mu.Lock()
	defer c.mu.Unlock()

	c.opts.Earlier = nil
	c.results = c.results[len(results):]
	return r, nil
}

// lockRecord acquires the lock of the record file, waiting up to lockTimeout for it.
func (c *Client) lockRecord() (*filelock.File, error) {
	if err := os.MkdirAll(filepath.Dir(c.opts.File), 0o755); err != nil {
		return nil, err
	}

	for begun := time.Now(); ; time.Sleep(10 * time.Millisecond) {
		lock, err := filelock.Open(c.opts.File + ".lock")
		if !errors.Is(err, filelock.ErrLocked) || time.Since(begun) > lockTimeout {
			return lock, err
		}
	}
}

// exchange sends a request to the trainer and returns the reply. It returns the zero Reply if no trainer answers.
func (c *Client) exchange(ctx context.Context, code class.Code, q class.Request) (none class.Reply) {
	ctx, cancel := context.WithTimeout(ctx, replyTimeout)
	defer cancel()

	conn, err := c.opts.Dial(ctx, "tcp4", code.Address.String())
	if err != nil {
		return none
	}

	context.AfterFunc(ctx, func() { _ = conn.Close() }) // the reply has been read, or is too late

	if json.NewEncoder(conn).Encode(q) != nil {
		return none
	}

	reply, err := class.ReadReply(conn)
	if err != nil {
		return none
	}

	return reply
}

// Join joins a class. If the trainer refuses, Join returns an error and keeps the previous membership. If the trainer
// does not answer, the membership is marked Silent, and later reports try again.
func (c *Client) Join(ctx context.Context, code class.Code, name string) error {
	name, err := class.ParseName(name)
	if err != nil {
		return err
	}

	c.sending.Lock()
	defer c.sending.Unlock()

	next, err := c.updateRecord(func(*class.Record) {})
	if err != nil {
		return err
	}

	next.Membership = class.Membership{Key: next.Key, Name: name, Code: code, Heard: time.Now()}
	next.ApplyReply(time.Now(), c.exchange(ctx, code, next.Request(c.opts.Exercises)))

	if ctx.Err() != nil {
		return ctx.Err()
	} else if !next.Joined() {
		return i18n.Errorf(next.Words())
	}

	next, err = c.updateRecord(func(r *class.Record) { r.Membership = next.Membership })
	c.cacheMembership(next, err)
	return err
}

// Leave stops the reports of all terminals, and asks the trainer to remove the student's row. It returns a message that
// tells the student the outcome.
func (c *Client) Leave(ctx context.Context) (i18n.Text, error) {
	c.sending.Lock()
	defer c.sending.Unlock()

	var old class.Membership
	r, err := c.updateRecord(func(r *class.Record) {
		old = r.Membership
		r.Leave()
	})

	c.cacheMembership(r, err)

	switch {
	case err != nil || !old.Joined():
		return r.Words(), err
	case c.exchange(ctx, old.Code, old.LeaveRequest()).Verdict != class.Accepted:
		return "you have left; the trainer did not answer, and still has your row", nil
	}

	return "you have left the class; nothing is sent any more", nil
}
