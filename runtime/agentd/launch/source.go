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

// userDataReader reads user data from the location in the setting "parameters" (MS-43, TG-41).
type userDataReader struct {
	location     string
	metadataURL  string // the address of the metadata service, without a slash at the end
	azureDir     string // the folder of Azure's guest agent
	vmwareDir    string // the folder of temporary files
	configDrive  string // the device of the config drive
	client       *http.Client
	directClient *http.Client // for metadata services, which no proxy reaches
	// Remote sources may not be ready yet. They are read up to tries times, with pauses in between.
	tries int
	pause time.Duration
}

func newUserDataReader(v values) *userDataReader {
	return &userDataReader{
		location:     v["parameters"],
		metadataURL:  strings.TrimSuffix(v["metadata"], "/"),
		azureDir:     "/var/lib/waagent",
		vmwareDir:    os.TempDir(),
		configDrive:  "/dev/disk/by-label/config-2",
		tries:        30,
		pause:        2 * time.Second,
		client:       &http.Client{Timeout: 10 * time.Second},
		directClient: &http.Client{Timeout: 10 * time.Second, Transport: &http.Transport{DisableKeepAlives: true}},
	}
}

// machineData is the user data of the machine, with its address.
type machineData struct {
	text    string
	address string // address of the machine, if the cloud provides it
}

// resetParameter is the value of "parameters" that resets the agent (TG-41).
const resetParameter = "@reset@"

// read reads the user data. It reads a file once, and tries remote sources again until they answer.
func (s *userDataReader) read(ctx context.Context) (t machineData, err error) {
	var once userDataSource
	tries := s.tries
	switch from := s.location; {
	case from == "":
		return machineData{}, nil
	case from == "@iaas-ec2":
		once = s.readMetadataService
	case from == "@iaas-openstack":
		once = withFallback(s.readMetadataService, s.readConfigDrive)
	case from == "@iaas-azure":
		once = withFallback(s.readAzureGuestFiles, s.readAzureMetadata)
	case from == "@iaas-vmware":
		once = withFallback(s.readVMwareFile, s.readGuestInfo)
	case strings.HasPrefix(from, "http://"), strings.HasPrefix(from, "https://"):
		once = func(ctx context.Context) (machineData, error) {
			text, err := fetch(ctx, s.client, http.MethodGet, from, nil)
			return machineData{text: text}, err
		}
	case strings.HasPrefix(from, "@"):
		return machineData{}, fmt.Errorf("read user data: unknown location %q", from)
	default:
		once = func(context.Context) (machineData, error) { return s.readFile(from) }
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
			return t, fmt.Errorf("read user data from %s: %w", s.location, err)
		}

		_ = retry.Sleep(ctx, s.pause)
	}
}

// readFile reads a file given by a path or a file: address.
func (s *userDataReader) readFile(name string) (machineData, error) {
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

	text, err := readLimited(f)
	return machineData{text: text}, err
}

// readLimited reads user data, and returns an error if they exceed userdata.MaxBytes.
func readLimited(r io.Reader) (string, error) {
	text, err := io.ReadAll(io.LimitReader(r, userdata.MaxBytes+1))
	if err == nil && len(text) > userdata.MaxBytes {
		err = fmt.Errorf("the user data has more than %d bytes", userdata.MaxBytes)
	}
	return string(text), err
}

// fetch returns the body of the answer to a request.
func fetch(ctx context.Context, client *http.Client, method, address string, header http.Header) (string, error) {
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

	return readLimited(answer.Body)
}
