package provider_test

import (
	"strings"
	"testing"

	"github.com/captf/captf-runner/runner/internal/recovery/provider"
)

const openstackServer = "openstack_compute_instance_v2"

func TestOnlyTheCreatesOfAServerAndAPortAreReceipts(t *testing.T) {
	const start = "2027-01-01T15:00:00.000Z [INFO]  provider.terraform-provider-openstack_v3.4.0: "
	got := read(recorded(t, "openstack.log") + strings.Join([]string{
		start + "2027/01/01 15:00:00 [INFO] Instance ID: newer: timestamp=2027-01-01T15:00:00.000Z",
		start + `  "description": "Instance ID: quoted: by a user"`,
		start + "[DEBUG] Waiting for openstack_networking_port_v2 deleted to delete",
		start + "[DEBUG] Waiting for openstack_networking_floatingip_v2 other to become available.\n",
	}, "\n"))
	want := map[string]string{
		"308997e6-1863-40f4-bb66-686fe1de7aea": "openstack_networking_port_v2", "bf296e1f-9937-4910-ae40-806cec70e8ab": openstackServer, "newer": openstackServer,
	}
	for _, r := range got {
		id := r.Identifiers["id"]
		if o := (provider.Attributes{"id": id}); len(r.Identifiers) != 1 || !r.IsOf(want[id], nil) || !r.Singles(o) || r.ImportIDs(want[id], nil)[0] != id {
			t.Errorf("%+v", r)
		}
	}
	if len(got) != len(want) {
		t.Error(got)
	}
}

func TestOtherTypesOfOpenStackMissNoReceipt(t *testing.T) {
	log := provider.NewLog(sink{})
	if !log.Missed(openstackServer) || log.Missed("openstack_networking_network_v2") {
		t.Error("want that only a server lacks its receipt")
	}
}

func TestMachineThatStillStartsIsBusy(t *testing.T) {
	log := provider.NewStatusLog()
	const refusal = "Invalid power_state for instance one: BUILD"
	for name, status := range map[string]provider.Status{
		"an instance":             log.Status("oci_core_instance", provider.Attributes{"state": "PROVISIONING"}),
		"a server":                log.Status(openstackServer, provider.Attributes{"power_state": "build"}),
		"one that cannot be read": log.StatusOfUnread(openstackServer, "one", refusal),
	} {
		if status.Phase != provider.Busy {
			t.Errorf("%s: %+v", name, status)
		}
	}
	if status := log.StatusOfUnread(openstackServer, "two", refusal); status.Phase != provider.Unread {
		t.Errorf("another server: %+v", status)
	}
}
