//go:build linux

// Command server is the web server of the test project that runs on an empty image.
//
// Its page says how it was started.
package main

import (
	"fmt"
	"log"
	"net/http"
	"os"
	"os/signal"
	"strings"
	"syscall"
)

const eventsFile = "/data/starts"

func main() {
	if os.Args[1] == "health" {
		if _, err := http.Get("http://127.0.0.1:8080/"); err != nil {
			log.Fatal(err)
		}
		return
	}

	version, err := os.ReadFile("version")
	if err != nil || string(version) == "broken\n" {
		log.Fatal("this version cannot start")
	}

	recordEvent("start")
	stop := make(chan os.Signal, 1)
	signal.Notify(stop, syscall.SIGUSR1)
	go func() {
		<-stop
		recordEvent("stop")
		os.Exit(0)
	}()

	for _, line := range []string{"first line", "second line"} { // nginx writes its logs in the same way.
		if err := os.WriteFile("/dev/stdout", []byte(line+"\n"), 0); err != nil {
			log.Fatal(err)
		}
	}

	log.Fatal(http.ListenAndServe(":8080", http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		dir, _ := os.Getwd()
		notes, _ := os.ReadFile(eventsFile)
		fmt.Fprintf(w, "%s as %d:%d in %s with %s, %s:%s",
			strings.TrimSpace(string(version)), os.Getuid(), os.Getgid(), dir,
			os.Args[1], os.Getenv("GREETING"), notes)
	})))
}

// recordEvent appends a word to eventsFile, which is on the volume of the image.
func recordEvent(word string) {
	before, _ := os.ReadFile(eventsFile) // The file is missing at the first start.
	if err := os.WriteFile(eventsFile, append(before, " "+word...), 0o644); err != nil {
		log.Fatal(err)
	}
}
