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
	statusInError: func(id, message string) Attributes { // it refuses to read a server that is being built
		if strings.Contains(message, "Invalid power_state for instance "+id+": BUILD") {
			return Attributes{"power_state": "build"}
		}
		return nil
	},
}

// openstackReader reads the lines that only a create writes, once the cloud has accepted it. The provider's dumps of
// HTTP do not show which answer belongs to which request.
type openstackReader struct{ *sink }

// openstackLine allows for the time and the level that some versions of the provider and the runtimes leave in a message.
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
