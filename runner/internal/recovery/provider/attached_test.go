package provider_test

import (
	"maps"
	"testing"

	"github.com/captf/captf-runner/runner/internal/recovery/provider"
)

func TestIDOfAMachineOrAnAttachmentNeedsEachPart(t *testing.T) {
	const link = "https://www.googleapis.com/compute/v1/projects/p/zones/z"
	for kind, tt := range map[string]struct {
		planned provider.Attributes
		want    string
	}{
		"azurerm_network_interface_security_group_association": {
			provider.Attributes{"network_interface_id": "/nic", "network_security_group_id": "/g"}, "/nic|/g",
		},
		"azurerm_network_interface_application_security_group_association": {
			provider.Attributes{"network_interface_id": "/nic", "application_security_group_id": "/g"}, "/nic|/g",
		},
		"azurerm_network_interface_backend_address_pool_association": {
			provider.Attributes{"network_interface_id": "/nic", "ip_configuration_name": "a", "backend_address_pool_id": "/p"}, "/nic/ipConfigurations/a|/p",
		},
		"azurerm_linux_virtual_machine": {
			provider.Attributes{"network_interface_ids.0": "/subscriptions/s/resourceGroups/net/nic", "resource_group_name": "own", "name": "n"},
			"/subscriptions/s/resourceGroups/own/providers/Microsoft.Compute/virtualMachines/n",
		},
		"google_secret_manager_secret_iam_member": {
			provider.Attributes{"id": "projects/p/secrets/s/roles/r/user:u", "role": "roles/r", "member": "user:u"}, "projects/p/secrets/s roles/r user:u",
		},
		"google_compute_instance": {provider.Attributes{"project": "p", "zone": "z", "name": "n"}, "projects/p/zones/z/instances/n"},
		"google_compute_instance_group_membership": {
			provider.Attributes{"project": "p", "zone": link, "instance_group": link + "/instanceGroups/g", "instance": link + "/instances/n"},
			"p/z/g/" + link + "/instances/n",
		},
	} {
		if got, other := provider.ImportID(kind, tt.planned), provider.ImportID(kind+"_other", tt.planned); got != tt.want || other != "" {
			t.Errorf("%s: got %q, and %q for another type", kind, got, other)
		}
		for unknown := range tt.planned {
			rest := maps.Clone(tt.planned)
			delete(rest, unknown)
			if got := provider.ImportID(kind, rest); got != "" {
				t.Errorf("%s without %s: got %q", kind, unknown, got)
			}
		}
	}
}

func TestOnlyA404SaysThatAnAzureMachineIsMissing(t *testing.T) {
	for end, want := range map[string]bool{
		`"node"): unexpected status 404 (404 Not Found)`:   true,
		`"node"): unexpected status 403 (403 Forbidden)`:   false,
		`"node-2"): unexpected status 404 (404 Not Found)`: false,
	} {
		message := "retrieving Virtual Machine (Subscription: \"s\"\nResource Group Name: \"g\"\nVirtual Machine Name: " + end
		if provider.SaysMissing("azurerm_linux_virtual_machine", provider.Attributes{"name": "node"}, message) != want {
			t.Errorf("%s: want %t", end, want)
		}
	}
}

func TestOnlyAnEqualSecretVersionGetsItsSpellingBack(t *testing.T) {
	planned := provider.Attributes{"secret": "projects/p/secrets/s", "secret_data": "b3Vycw==", "is_secret_data_base64": "true"}
	for read, want := range map[[2]string]int{{"s", "ours"}: 3, {"s", "theirs"}: 0, {"other", "ours"}: 0} {
		imported := provider.Attributes{"secret": "projects/1/secrets/" + read[0], "secret_data": read[1]}
		if got := provider.Shortened(provider.SecretVersion, imported, planned); len(got) != want {
			t.Errorf("%s: got %q", read, got)
		}
	}
}

func TestSecretVersionThatIsNoTextIsNotCompared(t *testing.T) {
	const gzipped, garbled = "H4sIAAAAAAAAAwMAAAAAAAAAAAA=", "\x1f\ufffd\b"
	planned := provider.Attributes{"secret": "projects/p/secrets/s", "secret_data": gzipped, "is_secret_data_base64": "true"}
	for read, want := range map[[2]string]int{{"s", garbled}: 3, {"s", ""}: 0, {"other", garbled}: 0} {
		imported := provider.Attributes{"secret": "projects/1/secrets/" + read[0], "secret_data": read[1]}
		if got := provider.Shortened(provider.SecretVersion, imported, planned); len(got) != want {
			t.Errorf("%q: got %q", read, got)
		}
	}
}
