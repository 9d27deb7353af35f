// Package brokerlink connects agents to their broker through a Unix socket.
//
// A machine that is not in the network of its deployment mounts a volume with that socket. A relay in the network of the
// deployment listens on it. So the machine needs no network beyond those that its model gives it.
package brokerlink

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"io"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
)

const (
	// Folder is where the relay and the machines mount the volume.
	Folder = "/.roboconf/link"
	// Socket is the socket of the relay. Only root can connect to it.
	Socket = Folder + "/broker.sock"

	// Variable is set for an agent that must connect through Socket. Its value is the subnet in which the agent has the
	// address that it exports, or NoSubnet.
	Variable = "ROBOCONF_BROKER_LINK"
	NoSubnet = "none"

	// RelayVariable makes the program a relay.
	RelayVariable = "ROBOCONF_BROKER_RELAY"
)

// A client sends the address of the broker and a newline. The relay answers with an empty line after it has connected,
// or with the text of an error.
const (
	maxLineLength = 512
	dialTimeout   = 5 * time.Second
)

// Dial connects to the broker at an address, through the relay at socket.
func Dial(ctx context.Context, socket, address string) (net.Conn, error) {
	conn, err := new(net.Dialer).DialContext(ctx, "unix", socket)
	if err != nil {
		return nil, err
	}

	stop := context.AfterFunc(ctx, func() { _ = conn.Close() })
	defer stop()

	_, _ = io.WriteString(conn, address+"\n") // After an error, the read fails too.

	problem, err := readLine(conn)
	if err == nil && problem != "" {
		err = errors.New(problem)
	}

	if err != nil {
		_ = conn.Close() // The first error counts.
		return nil, i18n.Errorf("connect to %s through the relay: %w", address, err)
	}

	return conn, nil
}

// addressesSuffix ends the names of the files that AddressFile describes.
const addressesSuffix = ".addresses"

// AddressFile returns the file in Folder that allows the relay to connect to the broker of a machine.
func AddressFile(machine string, addresses []string) (name, text string) {
	sum := sha256.Sum256([]byte(machine))
	return hex.EncodeToString(sum[:8]) + addressesSuffix, strings.Join(addresses, "\n") + "\n"
}

// isAllowed reports whether one of the files of AddressFile lists an address.
func isAllowed(folder fs.FS, address string) bool {
	names, _ := fs.Glob(folder, "*"+addressesSuffix) // The pattern is valid.

	return slices.ContainsFunc(names, func(name string) bool {
		text, _ := fs.ReadFile(folder, name) // An unreadable file allows nothing.
		return slices.Contains(strings.Fields(string(text)), address)
	})
}

// Serve relays the connections at socket until the context ends. It connects only to the addresses that the files beside
// the socket list at that moment, so a new machine does not interrupt the others.
func Serve(ctx context.Context, socket string) error {
	_ = os.Remove(socket) // A relay that was killed leaves it behind.

	listener, err := new(net.ListenConfig).Listen(ctx, "unix", socket)
	if err != nil {
		return err
	}
	defer listener.Close()

	if err := os.Chmod(socket, 0o600); err != nil {
		return err
	}

	stop := context.AfterFunc(ctx, func() { _ = listener.Close() })
	defer stop()

	for {
		conn, err := listener.Accept()
		if ctx.Err() != nil {
			return nil
		} else if err != nil {
			return err
		}

		go relay(ctx, conn, os.DirFS(filepath.Dir(socket)))
	}
}

// relay connects a client to the address that it asks for, and copies until either side closes its connection.
func relay(ctx context.Context, client net.Conn, folder fs.FS) {
	defer client.Close()

	_ = client.SetReadDeadline(time.Now().Add(dialTimeout)) // The connection is open.
	address, err := readLine(client)
	if err != nil {
		return
	}

	if !isAllowed(folder, address) {
		_, _ = io.WriteString(client, "it only connects to the broker\n")
		return
	}

	broker, err := (&net.Dialer{Timeout: dialTimeout}).DialContext(ctx, "tcp", address)
	if err != nil {
		_, _ = io.WriteString(client, err.Error()+"\n")
		return
	}
	defer broker.Close()

	_ = client.SetReadDeadline(time.Time{})
	_, _ = io.WriteString(client, "\n") // After an error, the copies end at once.

	go func() {
		_, _ = io.Copy(broker, client)
		_ = broker.Close()
	}()

	_, _ = io.Copy(client, broker)
}

// readLine reads a line without reading anything after it.
func readLine(from io.Reader) (string, error) {
	var line []byte
	for next := make([]byte, 1); len(line) < maxLineLength; line = append(line, next[0]) {
		if _, err := io.ReadFull(from, next); err != nil {
			return "", err
		}

		if next[0] == '\n' {
			return string(line), nil
		}
	}

	return "", io.ErrShortBuffer
}
