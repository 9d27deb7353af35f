package launch

import (
	"context"
	"encoding/base64"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/roboconf/workbench/runtime/target/userdata"
)

// userDataSource tries once to read the user data.
type userDataSource func(context.Context) (machineData, error)

// withFallback returns a source that reads from second if first fails (TG-41).
func withFallback(first, second userDataSource) userDataSource {
	return func(ctx context.Context) (machineData, error) {
		t, err := first(ctx)
		if err == nil {
			return t, nil
		}

		t, problem := second(ctx)
		if problem != nil {
			return t, fmt.Errorf("%w; %w", err, problem)
		}

		return t, nil
	}
}

// getMetadata returns what the metadata service has at a path.
func (s *userDataReader) getMetadata(ctx context.Context, path string, header http.Header) (string, error) {
	return fetch(ctx, s.directClient, http.MethodGet, s.metadataURL+path, header)
}

// commandOutput runs a program and returns its output.
func commandOutput(ctx context.Context, program string, arguments ...string) (string, error) {
	text, err := exec.CommandContext(ctx, program, arguments...).Output()
	if ended, ok := errors.AsType[*exec.ExitError](err); ok {
		err = fmt.Errorf("%s: %w: %s", program, err, strings.TrimSpace(string(ended.Stderr)))
	}
	return string(text), err
}

// readConfigDrive reads the user data from the disk that OpenStack attaches where machines reach no metadata service
// (documentation of Nova, "Metadata", config drives).
func (s *userDataReader) readConfigDrive(ctx context.Context) (machineData, error) {
	if _, err := os.Stat(s.configDrive); err != nil {
		return machineData{}, err
	}

	dir, err := os.MkdirTemp("", "roboconf-drive-")
	if err != nil {
		return machineData{}, err
	}
	defer os.Remove(dir)

	if _, err := commandOutput(ctx, "mount", "-o", "ro", s.configDrive, dir); err != nil {
		return machineData{}, err
	}

	t, err := s.readFile(filepath.Join(dir, "openstack", "latest", "user_data"))
	_, _ = commandOutput(context.WithoutCancel(ctx), "umount", dir) // a disk that stays mounted does no harm
	return machineData{text: decodeIfBase64(t.text)}, err
}

// readAzureMetadata reads the user data of a machine from the metadata service of Azure. They are empty if the machine
// has none. The service does not have the machine's custom data ("Azure Instance Metadata Service", "Get user data").
func (s *userDataReader) readAzureMetadata(ctx context.Context) (machineData, error) {
	const query = "?api-version=2021-01-01&format=text"
	header := http.Header{"Metadata": {"true"}}
	text, err := s.getMetadata(ctx, "/metadata/instance/compute/userData"+query, header)
	if err == nil && text == "" {
		err = errors.New("the metadata service has no user data")
	}

	if err != nil {
		return machineData{}, err
	}

	// After an error, the address is detected later.
	address, _ := s.getMetadata(ctx,
		"/metadata/instance/network/interface/0/ipv4/ipAddress/0/privateIpAddress"+query, header)
	return machineData{text: decodeIfBase64(text), address: strings.TrimSpace(address)}, nil
}

// readVMwareFile reads the file that a manager writes with the guest tools of VMware.
func (s *userDataReader) readVMwareFile(context.Context) (machineData, error) {
	return s.readFile(filepath.Join(s.vmwareDir, "roboconf.properties"))
}

// readGuestInfo reads the user data from the hypervisor of VMware, with the program of open-vm-tools. That program
// fails for a key without a value.
func (s *userDataReader) readGuestInfo(ctx context.Context) (machineData, error) {
	text, err := commandOutput(ctx, "vmware-rpctool", "info-get guestinfo.roboconf.userdata")
	return machineData{text: decodeIfBase64(text)}, err
}

// readMetadataService reads from the metadata service of EC2 and OpenStack, with a session token if the service issues
// one.
func (s *userDataReader) readMetadataService(ctx context.Context) (machineData, error) {
	header := http.Header{}
	if token, err := fetch(ctx, s.directClient, http.MethodPut, s.metadataURL+"/latest/api/token", http.Header{
		"X-Aws-Ec2-Metadata-Token-Ttl-Seconds": {"300"},
	}); err == nil {
		header.Set("X-Aws-Ec2-Metadata-Token", strings.TrimSpace(token))
	}

	text, err := s.getMetadata(ctx, "/latest/user-data", header)
	if err != nil {
		return machineData{}, err
	}

	t := machineData{text: decodeIfBase64(text)}
	names := []string{"public-ipv4", "local-ipv4"}
	if _, joins, _ := userdata.ParseJoin(t.text); joins { // its manager names the public address if that is wanted
		names = names[1:]
	}

	for _, name := range names {
		if address, err := s.getMetadata(ctx, "/latest/meta-data/"+name, header); err == nil &&
			strings.TrimSpace(address) != "" {
			t.address = strings.TrimSpace(address)
			break
		}
	}

	return t, nil
}

// decodeIfBase64 decodes the base64 that some clouds leave around user data.
func decodeIfBase64(text string) string {
	compact := strings.Join(strings.Fields(text), "")
	if data, err := base64.StdEncoding.DecodeString(compact); err == nil &&
		len(data) > 0 && !strings.Contains(text, "=\n") {
		return string(data)
	}
	return text
}

// readAzureGuestFiles reads the files that the guest agent of Azure writes.
func (s *userDataReader) readAzureGuestFiles(context.Context) (machineData, error) {
	custom, err := findXMLText(filepath.Join(s.azureDir,
		"ovf-env.xml"), func(e xml.StartElement, d *xml.Decoder) (string, bool) {
		if e.Name.Local != "CustomData" {
			return "", false
		}

		return readXMLText(d)
	})
	if err != nil {
		return machineData{}, err
	}

	t := machineData{text: decodeIfBase64(custom)}
	t.address, err = findXMLText(filepath.Join(s.azureDir,
		"SharedConfig.xml"), func(e xml.StartElement, _ *xml.Decoder) (string, bool) {
		for _, a := range e.Attr {
			if e.Name.Local == "Instance" && a.Name.Local == "address" {
				address, _, _ := strings.Cut(a.Value, ":")
				return address, true
			}
		}
		return "", false
	})

	if errors.Is(err, fs.ErrNotExist) {
		err = nil // the address is detected later
	}

	return t, err
}

// readXMLText returns the text of the element that has just begun, without that of its children. DecodeElement does
// the same, but would add its reflection to the agent.
func readXMLText(d *xml.Decoder) (string, bool) {
	var text strings.Builder
	for {
		token, err := d.Token()
		if err != nil {
			return "", false
		}

		switch token := token.(type) {
		case xml.CharData:
			text.Write(token)
		case xml.StartElement:
			if d.Skip() != nil {
				return "", false
			}
		case xml.EndElement:
			return text.String(), true
		}
	}
}

// findXMLText returns the text that match extracts from the first element of an XML file that it accepts.
func findXMLText(path string, match func(xml.StartElement, *xml.Decoder) (string, bool)) (string, error) {
	f, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer f.Close()

	d := xml.NewDecoder(io.LimitReader(f, 1<<20))
	for {
		token, err := d.Token()
		if errors.Is(err, io.EOF) {
			return "", fmt.Errorf("%s: element not found", path)
		}
		if err != nil {
			return "", fmt.Errorf("read %s: %w", path, err)
		}

		if e, ok := token.(xml.StartElement); ok {
			if text, found := match(e, d); found {
				return text, nil
			}
		}
	}
}
