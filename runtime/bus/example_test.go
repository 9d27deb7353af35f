package bus_test

import (
	"fmt"
	"log"

	"github.com/roboconf/workbench/runtime/bus"
)

func ExampleParseURL() {
	settings, err := bus.ParseURL("amqps://user:secret@broker.example/shop")
	if err != nil {
		log.Fatal(err)
	}

	fmt.Println(settings.Addresses, settings.TLS, settings.VHost)
	// Output: [broker.example:5671] true shop
}
