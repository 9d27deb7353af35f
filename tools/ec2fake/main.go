// Command ec2fake serves a small Amazon EC2 for tests.
//
// It parses every request with the API model that Amazon publishes, and verifies its signature, so the real service
// accepts whatever this program accepts. Instances, volumes, addresses and security groups are kept in memory. The
// program prints its address, and exits when its standard input is closed.
package main

import (
	"flag"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
)

func main() {
	if err := run(); err != nil {
		fmt.Fprintln(os.Stderr, "ec2fake:", err)
		os.Exit(1)
	}
}

// run parses the flags, prints the URL of the fake service, and serves it until the standard input is closed.
func run() error {
	listenAddress := flag.String("listen", "127.0.0.1:0", "the `address` of the service")
	command := flag.String("machine",
		"", "a `command` that runs as the machine of each instance: user data on its standard input,\n"+
			"EC2_INSTANCE and EC2_METADATA in its environment; its first line is the address of the machine")
	hypervisorAddress := flag.String("hypervisor", "",
		"the `URL` of a hypervisor that runs the machines, see e2e/ec2test")
	flag.Parse()

	m, err := loadModel()
	if err != nil {
		return err
	}

	l, err := net.Listen("tcp", *listenAddress)
	if err != nil {
		return err
	}

	address := "http://" + l.Addr().String()
	s := &server{model: m, accounts: map[string]*account{}}
	switch {
	case *hypervisorAddress != "":
		s.launch = hypervisorURL(*hypervisorAddress).launch
	case *command != "":
		s.launch = commandLauncher{command: *command, metadataURL: address + "/metadata/"}.launch
	}

	mux := http.NewServeMux()
	mux.Handle("/", s)
	mux.Handle("/metadata/", http.StripPrefix("/metadata", http.HandlerFunc(s.serveMetadata)))
	mux.HandleFunc("/accounts/{name}", s.serveAccount)
	mux.HandleFunc("POST /instances/{id}", s.serveStateChange)
	fmt.Println(address)
	go func() { _ = http.Serve(l, mux) }() // It stops when the program exits.
	_, err = io.Copy(io.Discard, os.Stdin)
	s.shutdown()

	return err
}

// shutdown makes all accounts drop further requests, terminates their instances, and waits until the machines are
// removed.
func (s *server) shutdown() {
	s.mu.Lock()
	defer s.mu.Unlock()

	for _, a := range s.accounts {
		a.mu.Lock()
		a.Cut = true

		all := a.instances
		for _, i := range all {
			a.terminate(i, "", "")
		}
		a.mu.Unlock()

		for _, i := range all {
			i.machine.wait()
		}
	}
}
