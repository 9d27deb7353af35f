// Package trainer receives the progress of students.
package trainer

import (
	"context"
	"crypto/rand"
	"encoding/binary"
	"encoding/json"
	"errors"
	"io/fs"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"sync"
	"syscall"
	"time"

	"github.com/roboconf/workbench/course/class"
	"github.com/roboconf/workbench/internal/codec/jsonfile"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/internal/sys/filelock"
)

const (
	requestTimeout = 3 * time.Second
	saveInterval   = time.Second
	// Open connections are limited for each host too, so that one host cannot keep the others out.
	maxConnections, maxConnectionsPerHost = 512, 64
)

// Options configure a Server.
type Options struct {
	File      string // the file that stores the class.Room
	Course    string
	Exercises []string
	// New starts a new class with a different code. The previous file is kept with the suffix ".previous".
	New bool
	// Address is the address or the name of one of Interfaces. If Address or Port is not set, the value from the
	// previous session is used.
	Address    string
	Port       uint16
	Interfaces []class.Interface
	Listen     func(network, address string) (net.Listener, error)
}

// Server is the trainer's side of an open class. It is safe for concurrent use.
type Server struct {
	// Moved is set if the code of the class differs from the previous session, because the address has changed.
	Moved bool

	file    string
	lock    *filelock.File
	stop    context.CancelFunc
	running sync.WaitGroup

	mu                sync.Mutex
	room              class.Room
	dirty             bool
	saveErr           error
	connectionsByHost map[string]int // the number of open connections of each host
	connections       int
}

// Read returns the class that is stored in file, or the zero Room if there is none. The file of an open class is at
// most a second out of date.
func Read(file string) (class.Room, error) { return jsonfile.Read[class.Room](file, class.Format) }

// Open locks the file of a class, resumes or creates the class, and answers students in the background until Close is
// called.
func Open(o Options) (*Server, error) {
	if len(o.Exercises) > class.MaxExercises {
		return nil, i18n.Errorf("a class has at most %d exercises; split the course", class.MaxExercises)
	}

	if err := os.MkdirAll(filepath.Dir(o.File), 0o700); err != nil {
		return nil, err
	}

	lock, err := filelock.Open(o.File + ".lock")
	if errors.Is(err, filelock.ErrLocked) {
		return nil, i18n.Errorf("this class is open in another terminal; roboconf class show prints its table")
	} else if err != nil {
		return nil, err
	}

	s := &Server{file: o.File, lock: lock, connectionsByHost: map[string]int{}}
	l, err := s.loadAndListen(o)
	if err != nil {
		return nil, errors.Join(err, lock.Close())
	}

	ctx, cancel := context.WithCancel(context.Background())
	s.stop = func() {
		cancel()
		_ = l.Close() // it has nothing to flush
	}

	s.running.Go(func() { s.acceptLoop(ctx, l) })
	s.running.Go(func() { s.saveLoop(ctx) })
	return s, nil
}

// loadAndListen loads or creates the room, opens the listener, and stores the room with its code.
func (s *Server) loadAndListen(o Options) (l net.Listener, err error) {
	var room class.Room
	if !o.New {
		if room, err = Read(o.File); err != nil {
			return nil, err
		}
	}

	previous := room.Code.Address
	if !previous.IsValid() {
		var random [4]byte
		_, _ = rand.Read(random[:]) // it never fails
		room.Code.Secret = binary.BigEndian.Uint32(random[:]) % (1 << class.SecretBits)
	}

	l, room.Code.Address, err = listen(o, previous)
	if err != nil {
		return nil, err
	}

	s.Moved = previous.IsValid() && previous != room.Code.Address
	room.Version = class.Format
	room.Course = o.Course
	room.Exercises = o.Exercises

	if o.New {
		err = os.Rename(o.File, o.File+".previous")
	}
	if err == nil || errors.Is(err, fs.ErrNotExist) {
		err = s.save(room)
	}

	if err != nil {
		return nil, errors.Join(err, l.Close())
	}

	return l, nil
}

// listen opens a listener on the chosen address. It uses the port of the options, or else the previous port, or else
// the first free port that gives a short code.
func listen(o Options, previous netip.AddrPort) (l net.Listener, at netip.AddrPort, err error) {
	address, err := class.ChooseAddress(o.Interfaces, o.Address, previous.Addr())
	if err != nil {
		return nil, at, err
	}

	first := uint16(class.FirstPort)
	count := uint16(class.ShortPorts)
	if o.Port != 0 {
		first = o.Port
		count = 1
	} else if previous.IsValid() {
		first = previous.Port()
		count = 1
	}

	for i := range count {
		at = netip.AddrPortFrom(address, first+i)
		if l, err = o.Listen("tcp4", at.String()); err == nil {
			return l, at, nil
		}
	}

	if errors.Is(err, fs.ErrPermission) {
		return nil, at, i18n.Errorf("you may not listen on %s; choose a port above 1023 with --port", at.String())
	} else if errors.Is(err, syscall.EADDRINUSE) {
		return nil, at, i18n.Errorf("another program listens on %s; stop it, or choose a port with --port, which "+
			"changes the code", at.String())
	}

	return nil, at, err
}

// save writes room to the file, and makes it the current room if that succeeds. The caller must hold mu.
func (s *Server) save(room class.Room) error {
	if err := jsonfile.Write(s.file, room); err != nil {
		s.saveErr = i18n.Errorf("save the class: %w", err)
		s.dirty = true
	} else {
		s.room = room
		s.dirty = false
		s.saveErr = nil
	}

	return s.saveErr
}

// flush saves the room if it has unsaved changes.
func (s *Server) flush() error {
	s.mu.Lock()
	defer s.mu.Unlock()

	if !s.dirty {
		return nil
	}

	return s.save(s.room)
}

// saveLoop calls flush every saveInterval until ctx is cancelled.
func (s *Server) saveLoop(ctx context.Context) {
	for retry.Sleep(ctx, saveInterval) == nil {
		_ = s.flush() // Room reports it
	}
}

// acceptLoop accepts connections until ctx is cancelled, and closes those that exceed the limits without answering.
func (s *Server) acceptLoop(ctx context.Context, l net.Listener) {
	for ctx.Err() == nil {
		conn, err := l.Accept()
		if err != nil {
			time.Sleep(20 * time.Millisecond) // file descriptors may become available again
			continue
		}

		host, _, _ := net.SplitHostPort(conn.RemoteAddr().String()) // a TCP address always has a port
		admitted := s.countConnection(host, 1)
		s.running.Go(func() {
			defer s.countConnection(host, -1)
			defer conn.Close()
			if admitted {
				s.handleConnection(ctx, conn)
			}
		})
	}
}

// countConnection adds change to the number of open connections of a host. It returns true if the new numbers are
// within the limits.
func (s *Server) countConnection(host string, change int) bool {
	s.mu.Lock()
	defer s.mu.Unlock()

	s.connections += change
	s.connectionsByHost[host] += change
	if s.connectionsByHost[host] == 0 {
		delete(s.connectionsByHost, host)
	}

	return s.connections <= maxConnections && s.connectionsByHost[host] <= maxConnectionsPerHost
}

// handleConnection serves one request. On an error it sends no reply, and the student tries again later.
func (s *Server) handleConnection(ctx context.Context, conn net.Conn) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()

	context.AfterFunc(ctx, func() { _ = conn.Close() })

	q, err := class.ReadRequest(conn)
	if err != nil {
		return
	}

	if reply, err := s.receive(q); err == nil {
		_ = json.NewEncoder(conn).Encode(reply)
	}
}

// receive applies a request to the room. If a student joins or leaves, the room is saved before the reply is sent.
// Reports are saved later, because students repeat them.
func (s *Server) receive(q class.Request) (class.Reply, error) {
	s.mu.Lock()
	defer s.mu.Unlock()

	room := s.room
	reply := room.Receive(time.Now(), q)
	if len(room.Students) != len(s.room.Students) {
		return reply, s.save(room)
	}

	s.room = room
	s.dirty = s.dirty || reply.Verdict == class.Accepted
	return reply, nil
}

// Room returns a snapshot of the class, and the error of the last save. The snapshot is valid even if there is an
// error.
func (s *Server) Room() (class.Room, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.room, s.saveErr
}

// Remove removes a student and saves the class.
func (s *Server) Remove(id string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	room := s.room
	room.Remove(id)
	return s.save(room)
}

// Close stops listening, and stores the class.
func (s *Server) Close() error {
	s.stop()
	s.running.Wait()
	return errors.Join(s.flush(), s.lock.Close())
}
