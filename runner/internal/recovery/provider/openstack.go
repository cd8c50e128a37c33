package provider

import (
	"strings"

	"github.com/captf/captf-runner/internal/text/lazyregexp"
)

const (
	openstackServer = "openstack_compute_instance_v2"
	openstackPort   = "openstack_networking_port_v2"
)

var openstack = Provider{
	name:      "openstack",
	newReader: func(s *sink) reader { return openstackReader{s} },
	onlyTypes: []string{openstackServer, openstackPort},
	sure:      isSameType,
	keys:      []string{"id"},
	likelyIDs: []string{"id"},

	statuses: map[string]statusRule{
		openstackServer: {attributes: []statusField{{"power_state", "build", "active", "error", ""}}},
	},
	// The provider fails to read a server that is still being built, so the status is taken from that error.
	statusInError: func(id, message string) Attributes {
		if strings.Contains(message, "Invalid power_state for instance "+id+": BUILD") {
			return Attributes{"power_state": "build"}
		}
		return nil
	},
}

// openstackReader finds receipts in the log lines that the provider writes only after the cloud has accepted a create.
// It cannot use the provider's HTTP dumps, which do not show which response belongs to which request.
type openstackReader struct{ *sink }

// openstackLine matches the start of a message, where some versions of the provider and of the runtimes leave a time
// and a log level.
const openstackLine = `^(?:[\d/]{10} [\d:]{8} )?(?:\[[A-Z]+\] )?`

var (
	openstackServerMade = lazyregexp.New(openstackLine + `Instance ID: ([\w-]+)(?:$|: )`)
	openstackPortMade   = lazyregexp.New(openstackLine + `Waiting for ` + openstackPort + ` ([\w-]+) to become available\.`)
)

func (o openstackReader) read(message string) {
	if m := openstackServerMade().FindStringSubmatch(message); m != nil {
		o.made(openstackServer, m[1])
	}
	if m := openstackPortMade().FindStringSubmatch(message); m != nil {
		o.made(openstackPort, m[1])
	}
}

func (o openstackReader) made(kind, id string) {
	o.understood = true
	o.accept(id, kind, Attributes{"id": strings.Clone(id)})
}
