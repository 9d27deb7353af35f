//go:build linux

package clustertest

import (
	"context"
	"encoding/json"
	"net"
	"net/netip"
	"strings"

	"golang.org/x/net/dns/dnsmessage"
)

// startDNSServer starts a server that stands in for the DNS of the cluster until the bed is closed. dnsmasq forwards
// the queries for SERVICE.NAMESPACE.svc.cluster.local to it.
func (k *Kubernetes) startDNSServer(ctx context.Context) error {
	socket, err := openInNamespace(k.namespaceFile, func() (net.PacketConn, error) {
		return net.ListenPacket("udp", Gateway+":5300")
	})
	if err != nil {
		return err
	}

	k.closers = append(k.closers, socket.Close)

	go func() {
		for packet := make([]byte, 1500); ; {
			n, from, err := socket.ReadFrom(packet)
			if err != nil {
				return // The socket is closed.
			}

			var m dnsmessage.Message
			if m.Unpack(packet[:n]) == nil && len(m.Questions) == 1 {
				// Packing cannot fail, because the names come from a message that was unpacked.
				answer, _ := k.answerQuery(context.WithoutCancel(ctx), m.ID, m.Questions[0]).Pack()
				_, _ = socket.WriteTo(answer, from) // After an error, the client asks again.
			}
		}
	}()

	return nil
}

// answerQuery returns a DNS response with the ready endpoints of a headless Service. If no endpoint is ready, the
// response says that the name does not exist (Kubernetes DNS-Based Service Discovery, 2.4.1).
func (k *Kubernetes) answerQuery(ctx context.Context, id uint16, q dnsmessage.Question) *dnsmessage.Message {
	m := &dnsmessage.Message{Questions: []dnsmessage.Question{q}, Header: dnsmessage.Header{
		ID:                 id,
		Response:           true,
		Authoritative:      true,
		RecursionAvailable: true,
		RCode:              dnsmessage.RCodeNameError,
	}}

	service, namespace, _ := strings.Cut(strings.TrimSuffix(strings.ToLower(q.Name.String()), ".svc.cluster.local."),
		".")
	text, err := k.Request(ctx, "GET", "/apis/discovery.k8s.io/v1/namespaces/"+namespace+
		"/endpointslices?labelSelector=service.kubernetes.io/headless,kubernetes.io/service-name="+service, "")

	var found struct {
		Items []struct {
			Endpoints []struct {
				Addresses  []netip.Addr
				Conditions struct{ Ready bool }
			}
		}
	}
	if err != nil || json.Unmarshal(text, &found) != nil {
		return m
	}

	for _, slice := range found.Items {
		for _, e := range slice.Endpoints {
			if !e.Conditions.Ready {
				continue
			}

			m.RCode = dnsmessage.RCodeSuccess

			if q.Type == dnsmessage.TypeA {
				m.Answers = append(m.Answers, dnsmessage.Resource{
					Header: dnsmessage.ResourceHeader{Name: q.Name, Class: q.Class},
					Body:   &dnsmessage.AResource{A: e.Addresses[0].As4()},
				})
			}
		}
	}

	return m
}
