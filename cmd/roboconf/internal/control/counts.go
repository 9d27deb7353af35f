package control

import (
	"slices"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/cmd/roboconf/internal/names"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
)

// count is the number of replicas that the user wants of a service.
type count struct {
	Service string `json:"service"`
	From    int    `json:"from"` // the number in the files
	To      int    `json:"to"`

	newBalancer string // the load balancer that the service gets with this count, if any
}

// parseCounts reads the arguments of roboconf scale: SERVICE=N or SERVICE N, any number of times. It also accepts the
// forms "count SERVICE=N", "count N" and "show" of flyctl. It returns no counts if the user wants to see them. files
// has the services of the model.
func parseCounts(files api.Status, args []string) ([]count, error) {
	args = withoutSubcommand(files, args)

	var list []count
	for len(args) > 0 {
		word, number, joined := strings.Cut(args[0], "=")
		args = args[1:]
		if !joined && len(args) > 0 && !strings.Contains(args[0], "=") {
			number, args = args[0], args[1:]
		}

		c, err := parseCount(files, word, number)
		if err != nil {
			return nil, err
		}

		if slices.ContainsFunc(list, func(other count) bool { return other.Service == c.Service }) {
			return nil, i18n.Errorf("%s is named twice", c.Service)
		}

		list = append(list, c)
	}

	return list, nil
}

// withoutSubcommand removes a leading "count" or "show", unless a service has that name.
func withoutSubcommand(files api.Status, args []string) []string {
	if len(args) == 0 || (args[0] != "count" && args[0] != "show") {
		return args
	}

	if _, isService := names.Service(files, args[0]); isService {
		return args
	}

	if _, hasWeb := names.Service(files, "web"); hasWeb && args[0] == "count" && len(args) == 2 && isNumber(args[1]) {
		return []string{"web", args[1]}
	}

	return args[1:]
}

func isNumber(word string) bool {
	_, err := strconv.Atoi(word)
	return err == nil
}

func parseCount(files api.Status, word, number string) (count, error) {
	if word == "" || isNumber(word) {
		return count{}, i18n.Errorf("name the service to scale, as in: roboconf scale web=3")
	}

	found, err := names.Services(files, []string{word})
	if err != nil {
		return count{}, err
	}

	service, _ := names.Service(files, found[0].Name) // it has just been found
	if len(found) > 1 || len(found[0].Replicas) != len(service.Replicas) {
		return count{}, i18n.Errorf("%s is not the name of a service; did you mean %s?", word, service.Name)
	}

	if number == "" {
		return count{}, i18n.Errorf("give the number of replicas, as in: roboconf scale %s=3", service.Name)
	}

	// A sign is refused, because other tools read +1 as "one more".
	to, err := strconv.ParseUint(number, 10, 16)
	if err != nil {
		return count{}, i18n.Errorf("%q is not a number of replicas; use a whole number, as in %s=3",
			number, service.Name)
	}

	return count{Service: service.Name, From: len(service.Replicas), To: int(to)}, nil
}
