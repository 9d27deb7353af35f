// Command shop serves one page.
package main

import (
	"fmt"
	"log"
	"net/http"
	"os"
)

func main() {
	http.HandleFunc("/", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, "VERSION") })
	log.Fatal(http.ListenAndServe(":"+os.Getenv("PORT"), nil))
}
