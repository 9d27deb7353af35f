package launch

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/runtime/target/userdata"
)

// source reads user data from the location in the setting "parameters" (MS-43, TG-41).
type source struct {
	from     string
	metadata string // the address of the metadata service, without a slash at the end
	azure    string // the folder of Azure's guest agent
	vmware   string // the folder of temporary files
	drive    string // the device of the config drive
	client   *http.Client
	direct   *http.Client // for metadata services, which no proxy reaches
	// Remote sources may not be ready yet. They are read up to tries times, with pauses in between.
	tries int
	pause time.Duration
}

func newSource(v values) *source {
	return &source{
		from:     v["parameters"],
		metadata: strings.TrimSuffix(v["metadata"], "/"),
		azure:    "/var/lib/waagent",
		vmware:   os.TempDir(),
		drive:    "/dev/disk/by-label/config-2",
		tries:    30,
		pause:    2 * time.Second,
		client:   &http.Client{Timeout: 10 * time.Second},
		direct:   &http.Client{Timeout: 10 * time.Second, Transport: &http.Transport{DisableKeepAlives: true}},
	}
}

// machineData is the user data of the machine, with its address.
type machineData struct {
	text    string
	address string // address of the machine, if the cloud provides it
}

// reset is the value of "parameters" that resets the agent (TG-41).
const reset = "@reset@"

// read reads the user data. It reads a file once, and tries remote sources again until they answer.
func (s *source) read(ctx context.Context) (t machineData, err error) {
	var once userDataSource
	tries := s.tries
	switch from := s.from; {
	case from == "":
		return machineData{}, nil
	case from == "@iaas-ec2":
		once = s.service
	case from == "@iaas-openstack":
		once = either(s.service, s.configDrive)
	case from == "@iaas-azure":
		once = either(s.guest, s.azureService)
	case from == "@iaas-vmware":
		once = either(s.copied, s.guestInfo)
	case strings.HasPrefix(from, "http://"), strings.HasPrefix(from, "https://"):
		once = func(ctx context.Context) (machineData, error) {
			text, err := request(ctx, s.client, http.MethodGet, from, nil)
			return machineData{text: text}, err
		}
	case strings.HasPrefix(from, "@"):
		return machineData{}, fmt.Errorf("read user data: unknown location %q", from)
	default:
		once = func(context.Context) (machineData, error) { return s.file(from) }
		tries = 1
	}

	for n := 1; ; n++ {
		if t, err = once(ctx); err == nil {
			return t, nil
		}

		if ctx.Err() != nil {
			// The error that the connection reports would hide the end of the context.
			err = ctx.Err()
			tries = 0
		}

		if n >= tries {
			return t, fmt.Errorf("read user data from %s: %w", s.from, err)
		}

		_ = retry.Sleep(ctx, s.pause)
	}
}

// file reads a file given by a path or a file: address.
func (s *source) file(name string) (machineData, error) {
	if strings.HasPrefix(name, "file:") {
		u, err := url.Parse(name)
		if err != nil || u.Path == "" || (u.Host != "" && u.Host != "localhost") {
			return machineData{}, fmt.Errorf("%q is not a file of this machine", name)
		}
		name = filepath.FromSlash(u.Path)
	}

	f, err := os.Open(name)
	if err != nil {
		return machineData{}, err
	}
	defer f.Close()

	text, err := limited(f)
	return machineData{text: text}, err
}

// readLimited reads user data, and returns an error if they exceed userdata.MaxBytes.
func limited(r io.Reader) (string, error) {
	text, err := io.ReadAll(io.LimitReader(r, userdata.MaxBytes+1))
	if err == nil && len(text) > userdata.MaxBytes {
		err = fmt.Errorf("the user data has more than %d bytes", userdata.MaxBytes)
	}
	return string(text), err
}

// request returns the body of the answer to a request.
func request(ctx context.Context, client *http.Client, method, address string, header http.Header) (string, error) {
	r, err := http.NewRequestWithContext(ctx, method, address, nil)
	if err != nil {
		return "", err
	}

	for name := range header {
		r.Header.Set(name, header.Get(name))
	}

	answer, err := client.Do(r)
	if err != nil {
		return "", err
	}
	defer answer.Body.Close()

	if answer.StatusCode != http.StatusOK {
		return "", fmt.Errorf("%s answers %s", address, answer.Status)
	}

	return limited(answer.Body)
}
