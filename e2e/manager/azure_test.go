//go:build matrix

package manager

import (
	"encoding/base64"
	"encoding/pem"
	"net/http"
	"net/http/httptest"
	"net/url"
	"path"
	"path/filepath"
	"slices"
	"testing"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/tools"
)

const (
	azureInterface        = "azurerm_network_interface"
	azureSecurityGroup    = "azurerm_network_interface_security_group_association"
	azureApplicationGroup = "azurerm_network_interface_application_security_group_association"
	azurePool             = "azurerm_network_interface_backend_address_pool_association"
	azureDisk             = "disk" // it comes with the machine
	azureMachine          = "azurerm_linux_virtual_machine"

	azureAccount    = "00000000-0000-0000-0000-000000000001"
	azureGroups     = "/subscriptions/" + azureAccount + "/resourceGroups/"
	azureInterfaces = azureGroups + "network/providers/Microsoft.Network/networkInterfaces/"
	azureCompute    = azureGroups + "nodes/providers/Microsoft.Compute/"
	azureMachines   = azureCompute + "virtualMachines/"
)

// startAzure starts a cloud in which an association is a part of its interface, and which returns no custom data.
func startAzure(t *testing.T) *cloud {
	s := newStandIn(t)
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Retry-After", "1")
		if r.Method == http.MethodPut || r.Method == http.MethodDelete {
			w.Header().Set("Azure-AsyncOperation", "https://"+r.Host+"/operation?of="+url.QueryEscape(r.Method+r.URL.Path))
		}
		s.ServeHTTP(w, r)
	}))
	t.Cleanup(func() { server.CloseClientConnections(); server.Close() })
	authority := filepath.Join(t.TempDir(), "ca.pem")
	harness.Overwrite(t, authority, string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})))

	s.always("GET /metadata/endpoints", fields{
		"name": "StandIn", "resourceManager": server.URL, "microsoftGraphResourceId": server.URL,
		"suffixes":       fields{"storage": "storage.test", "keyVaultDns": "vault.test"},
		"authentication": fields{"loginEndpoint": server.URL, "audiences": []string{server.URL}, "tenant": "common", "identityProvider": "AAD"},
	})
	claims := base64.RawURLEncoding.EncodeToString([]byte(`{"oid": "1", "tid": "1", "appid": "1"}`))
	s.always("POST /"+azureAccount+"/oauth2/v2.0/token", fields{"access_token": "e30." + claims + ".e30", "token_type": "Bearer", "expires_in": 3600})
	s.serveAzureNetwork()
	s.serveAzureCompute()
	outputs := map[string]string{"network": azureGroups + "network/providers/Microsoft.Network", "group": azureGroups + "nodes"}
	return s.cloud(tools.Clouds(t), outputs, "SSL_CERT_FILE="+authority, "SSL_CERT_DIR="+filepath.Dir(authority),
		"ARM_METADATA_HOSTNAME="+server.Listener.Addr().String(), "ARM_PROVIDER_ENHANCED_VALIDATION=false",
		"ARM_SUBSCRIPTION_ID="+azureAccount, "ARM_TENANT_ID="+azureAccount, "ARM_CLIENT_ID="+azureAccount, "ARM_CLIENT_SECRET=made-up-secret")
}

// partsOf returns the types of the resources that an interface stands for.
func partsOf(nic fields) []string {
	parts, address := []string{azureInterface}, nic.object("properties").first("ipConfigurations").object("properties")
	for kind, other := range map[string]fields{
		azureSecurityGroup:    nic.object("properties").object("networkSecurityGroup"),
		azureApplicationGroup: address.first("applicationSecurityGroups"),
		azurePool:             address.first("loadBalancerBackendAddressPools"),
	} {
		if other != nil {
			parts = append(parts, kind)
		}
	}
	return parts
}

func (s *standIn) serveAzureNetwork() {
	const name = machineName + "-nic"
	shown := func(o, _ fields) (int, any) {
		return http.StatusOK, o.with(fields{"id": azureInterfaces + name, "name": name})
	}
	newPart := func(body fields) string {
		parts := slices.DeleteFunc(partsOf(body), func(kind string) bool { return len(s.all(kind)) > 0 })
		return append(parts, "")[0]
	}
	s.onEach("PUT "+azureInterfaces+name, newPart, func(_ *http.Request, body fields) (int, any) {
		body.object("properties")["provisioningState"] = "Succeeded"
		address := body.object("properties").first("ipConfigurations")
		address["id"] = azureInterfaces + name + "/ipConfigurations/first"
		address.object("properties")["privateIPAddress"] = "10.0.0.5"
		s.remove(azureSecurityGroup, azureApplicationGroup, azurePool)
		for _, kind := range partsOf(body) {
			s.add(kind, name, body)
		}
		return shown(body, nil)
	})
	s.on("GET "+azureInterfaces+"{id}", "", s.about(azureInterface, shown))
	s.on("DELETE "+azureInterfaces+name, "", func(*http.Request, fields) (int, any) {
		if len(s.all(azureMachine)) > 0 {
			return http.StatusBadRequest, fields{"error": fields{"code": "NicInUse", "message": "A machine uses the interface."}}
		}
		s.remove(azureInterface, azureSecurityGroup, azureApplicationGroup, azurePool)
		return http.StatusAccepted, fields{}
	})
}

func (s *standIn) serveAzureCompute() {
	const id, disk = azureMachines + machineName, azureCompute + "disks/" + machineName + "-os"
	isBooting := func() bool { return s.isBooting(fields{"id": machineName}) }
	shown := func(o fields) fields {
		o.object("properties")["provisioningState"] = map[bool]string{true: "Creating", false: "Succeeded"}[isBooting()]
		return o.with(fields{"id": id, "name": machineName, "type": "Microsoft.Compute/virtualMachines"})
	}
	s.on("GET /operation", "", func(r *http.Request, _ fields) (int, any) {
		isRunning := r.FormValue("of") == http.MethodPut+id && isBooting()
		return http.StatusOK, fields{"status": map[bool]string{true: "InProgress", false: "Succeeded"}[isRunning]}
	})
	view := fields{"statuses": []fields{{"code": "PowerState/running"}}}
	s.on("PUT "+id, launch, func(_ *http.Request, body fields) (int, any) {
		properties := body.object("properties")
		delete(properties.object("osProfile"), "customData")
		properties.object("storageProfile").object("osDisk").object("managedDisk")["id"] = disk
		delete(properties, "additionalCapabilities") // it is empty, and every plan would show it as drift
		properties["vmId"], properties["instanceView"] = azureAccount, view
		s.add(azureDisk, path.Base(disk), fields{"sku": fields{"name": "Premium_LRS"}, "properties": fields{"diskSizeGB": 128}})
		return http.StatusCreated, shown(s.add(azureMachine, machineName, body))
	})
	s.on("GET "+azureMachines+"{id}", "", s.about(azureMachine, func(o, _ fields) (int, any) { return http.StatusOK, shown(o) }))
	s.always("GET "+id+"/instanceView", view)
	s.on("GET /subscriptions/"+azureAccount+"/resources", "", func(*http.Request, fields) (int, any) {
		listed := []fields{}
		for _, o := range s.all(azureMachine) {
			listed = append(listed, shown(o))
		}
		return http.StatusOK, fields{"value": listed}
	})
	accepted := func(*http.Request, fields) (int, any) { return http.StatusAccepted, fields{} }
	s.on("POST "+id+"/{action}", stop, accepted)
	s.on("DELETE "+azureMachines+"{id}", terminate, s.about(azureMachine, func(_, _ fields) (int, any) { return accepted(nil, nil) }))
	s.on(azureCompute+"disks/{id}", "", s.about(azureDisk, asItIs))
}
